---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: notebooks.muster.sh
spec:
  group: muster.sh
  names:
    categories:
    - muster
    kind: Notebook
    listKind: NotebookList
    plural: notebooks
    singular: notebook
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .spec.profile
      name: Profile
      type: string
    - jsonPath: .status.stopsAt
      name: Stops
      type: string
    - jsonPath: .status.message
      name: Message
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          Notebook is a single-user server for working in a browser: JupyterLab, VS Code or RStudio. A running Notebook has one
          pod, which is queued and charged like any other workload. Its home volume is kept when the pod or the Notebook is
          deleted.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: |-
              Spec is the desired state of the Notebook. Changes to the settings of a running Notebook take effect at its next
              start.
            properties:
              env:
                description: Env lists the server's environment variables.
                items:
                  description: EnvVar represents an environment variable present in
                    a Container.
                  properties:
                    name:
                      description: |-
                        Name of the environment variable.
                        May consist of any printable ASCII characters except '='.
                      type: string
                    value:
                      description: |-
                        Variable references $(VAR_NAME) are expanded
                        using the previously defined environment variables in the container and
                        any service environment variables. If a variable cannot be resolved,
                        the reference in the input string will be unchanged. Double $$ are reduced
                        to a single $, which allows for escaping the $(VAR_NAME) syntax: i.e.
                        "$$(VAR_NAME)" will produce the string literal "$(VAR_NAME)".
                        Escaped references will never be expanded, regardless of whether the variable
                        exists or not.
                        Defaults to "".
                      type: string
                    valueFrom:
                      description: Source for the environment variable's value. Cannot
                        be used if value is not empty.
                      properties:
                        configMapKeyRef:
                          description: Selects a key of a ConfigMap.
                          properties:
                            key:
                              description: |-
                                The key to select from the ConfigMap's Data field.
                                Keys in the BinaryData field are not currently propagated to container env vars.
                              type: string
                            name:
                              default: ""
                              description: |-
                                Name of the referent.
                                This field is effectively required, but due to backwards compatibility is
                                allowed to be empty. Instances of this type with an empty value here are
                                almost certainly wrong.
                                More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                              type: string
                            optional:
                              description: Specify whether the ConfigMap or its key
                                must be defined
                              type: boolean
                          required:
                          - key
                          type: object
                          x-kubernetes-map-type: atomic
                        fieldRef:
                          description: |-
                            Selects a field of the pod: supports metadata.name, metadata.namespace, `metadata.labels['<KEY>']`, `metadata.annotations['<KEY>']`,
                            spec.nodeName, spec.serviceAccountName, status.hostIP, status.podIP, status.podIPs.
                          properties:
                            apiVersion:
                              description: Version of the schema the FieldPath is
                                written in terms of, defaults to "v1".
                              type: string
                            fieldPath:
                              description: Path of the field to select in the specified
                                API version.
                              type: string
                          required:
                          - fieldPath
                          type: object
                          x-kubernetes-map-type: atomic
                        fileKeyRef:
                          description: |-
                            FileKeyRef selects a key of the env file.
                            Requires the EnvFiles feature gate to be enabled.
                          properties:
                            key:
                              description: |-
                                The key within the env file. An invalid key will prevent the pod from starting.
                                The keys defined within a source may consist of any printable ASCII characters except '='.
                                During Alpha stage of the EnvFiles feature gate, the key size is limited to 128 characters.
                              type: string
                            optional:
                              default: false
                              description: |-
                                Specify whether the file or its key must be defined. If the file or key
                                does not exist, then the env var is not published.
                                If optional is set to true and the specified key does not exist,
                                the environment variable will not be set in the Pod's containers.

                                If optional is set to false and the specified key does not exist,
                                an error will be returned during Pod creation.
                              type: boolean
                            path:
                              description: |-
                                The path within the volume from which to select the file.
                                Must be relative and may not contain the '..' path or start with '..'.
                              type: string
                            volumeName:
                              description: The name of the volume mount containing
                                the env file.
                              type: string
                          required:
                          - key
                          - path
                          - volumeName
                          type: object
                          x-kubernetes-map-type: atomic
                        resourceFieldRef:
                          description: |-
                            Selects a resource of the container: only resources limits and requests
                            (limits.cpu, limits.memory, limits.ephemeral-storage, requests.cpu, requests.memory and requests.ephemeral-storage) are currently supported.
                          properties:
                            containerName:
                              description: 'Container name: required for volumes,
                                optional for env vars'
                              type: string
                            divisor:
                              anyOf:
                              - type: integer
                              - type: string
                              description: Specifies the output format of the exposed
                                resources, defaults to "1"
                              pattern: ^(?<use_a_quantity_such_as_500m_or_16Gi>[+-]?([0-9]+([.][0-9]*)?|[.][0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]{1,2})?)$
                              x-kubernetes-int-or-string: true
                            resource:
                              description: 'Required: resource to select'
                              type: string
                          required:
                          - resource
                          type: object
                          x-kubernetes-map-type: atomic
                        secretKeyRef:
                          description: Selects a key of a secret in the pod's namespace
                          properties:
                            key:
                              description: The key of the secret to select from.  Must
                                be a valid secret key.
                              type: string
                            name:
                              default: ""
                              description: |-
                                Name of the referent.
                                This field is effectively required, but due to backwards compatibility is
                                allowed to be empty. Instances of this type with an empty value here are
                                almost certainly wrong.
                                More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                              type: string
                            optional:
                              description: Specify whether the Secret or its key must
                                be defined
                              type: boolean
                          required:
                          - key
                          type: object
                          x-kubernetes-map-type: atomic
                      type: object
                  required:
                  - name
                  type: object
                type: array
              envFrom:
                description: |-
                  EnvFrom lists Secrets and ConfigMaps whose keys all become environment variables. They are added after the
                  profile's sources. A later source overrides an earlier source, and env overrides all sources.
                items:
                  description: EnvFromSource represents the source of a set of ConfigMaps
                    or Secrets
                  properties:
                    configMapRef:
                      description: The ConfigMap to select from
                      properties:
                        name:
                          default: ""
                          description: |-
                            Name of the referent.
                            This field is effectively required, but due to backwards compatibility is
                            allowed to be empty. Instances of this type with an empty value here are
                            almost certainly wrong.
                            More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                          type: string
                        optional:
                          description: Specify whether the ConfigMap must be defined
                          type: boolean
                      type: object
                      x-kubernetes-map-type: atomic
                    prefix:
                      description: |-
                        Optional text to prepend to the name of each environment variable.
                        May consist of any printable ASCII characters except '='.
                      type: string
                    secretRef:
                      description: The Secret to select from
                      properties:
                        name:
                          default: ""
                          description: |-
                            Name of the referent.
                            This field is effectively required, but due to backwards compatibility is
                            allowed to be empty. Instances of this type with an empty value here are
                            almost certainly wrong.
                            More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                          type: string
                        optional:
                          description: Specify whether the Secret must be defined
                          type: boolean
                      type: object
                      x-kubernetes-map-type: atomic
                  type: object
                type: array
              gpuMemory:
                description: |-
                  GPUMemory is the memory that the Notebook may use on each of its GPUs, such as 10Gi. Other pods can share these
                  GPUs. The number of GPUs is nvidia.com/gpu in resources, or 1. By default, a Notebook gets whole GPUs.
                maxLength: 64
                type: string
              home:
                description: Home configures the volume for the user's home directory.
                properties:
                  claimName:
                    description: |-
                      ClaimName is the name of the PersistentVolumeClaim to use. Defaults to "<Notebook name>-home", which is created
                      if it does not exist.
                    maxLength: 253
                    type: string
                  ephemeral:
                    description: Ephemeral runs the Notebook without a persistent
                      volume. The home directory is lost when the Notebook stops.
                    type: boolean
                  path:
                    description: Path is the path of the home directory in the image.
                      Defaults to /home/notebook, which is then set as $HOME.
                    pattern: ^/.+
                    type: string
                  size:
                    description: Size is the size of the volume at creation, such
                      as 10Gi. Defaults to 10Gi.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: 'invalid size: use a value such as 500Mi or 10Gi'
                      rule: self.matches('^[0-9]+([.][0-9]+)?(Ki|Mi|Gi|Ti|Pi|k|M|G|T|P)?$')
                  storageClassName:
                    description: StorageClassName is the StorageClass of the volume.
                      Defaults to the cluster's default class.
                    type: string
                type: object
              idleTimeout:
                description: |-
                  IdleTimeout is the idle time after which the Notebook is stopped, such as 2h. "0s" disables the timeout. Busy
                  kernels, terminal commands and processes that use CPU count as activity, but an open browser tab does not.
                  Defaults to notebooks.idleTimeout in the configuration of muster-operators.
                maxLength: 64
                type: string
                x-kubernetes-validations:
                - message: 'invalid duration: use a value such as 90s, 5m or 24h,
                    with at most 6 digits; the largest unit is h'
                  rule: self.matches('^[+]?(0|(([0-9]{1,6}[.]?|[0-9]{0,6}[.][0-9]+)(ns|us|µs|ms|s|m|h)|[0-9]{7,9}(ns|us|µs|ms|s))+)$')
                    && duration(self) >= duration('0s')
              image:
                description: |-
                  Image is the container image of the server. Its PATH must contain jupyter (with JupyterLab), code-server or
                  rserver.
                type: string
              imagePullSecrets:
                description: |-
                  ImagePullSecrets names Secrets in the Notebook's namespace with credentials for private registries.
                  They apply to the server's image, Muster's image and Spark executors, and are added to the profile's Secrets.
                  Defaults to the image pull secrets of the pod's service account.
                items:
                  description: |-
                    LocalObjectReference contains enough information to let you locate the
                    referenced object inside the same namespace.
                  properties:
                    name:
                      default: ""
                      description: |-
                        Name of the referent.
                        This field is effectively required, but due to backwards compatibility is
                        allowed to be empty. Instances of this type with an empty value here are
                        almost certainly wrong.
                        More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                      type: string
                  type: object
                  x-kubernetes-map-type: atomic
                type: array
              nodeSelector:
                additionalProperties:
                  type: string
                description: NodeSelector restricts the Notebook to nodes that have
                  these labels.
                type: object
              priorityClassName:
                description: PriorityClassName is the name of the PriorityClass of
                  the Notebook's pod.
                type: string
              profile:
                description: |-
                  Profile is the name of a preset that the administrator defined. The profile provides defaults for the fields that
                  are not set in this spec.
                maxLength: 63
                type: string
              queue:
                description: Queue is the name of the queue that this Notebook is
                  charged to. Defaults to the namespace's queue.
                maxLength: 63
                type: string
              resources:
                description: |-
                  Resources sets the resource requests and limits of the server's container, such as {requests: {cpu: 2, memory:
                  8Gi}}.
                properties:
                  claims:
                    description: |-
                      Claims lists the names of resources, defined in spec.resourceClaims,
                      that are used by this container.

                      This field depends on the
                      DynamicResourceAllocation feature gate.

                      This field is immutable. It can only be set for containers.
                    items:
                      description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                      properties:
                        name:
                          description: |-
                            Name must match the name of one entry in pod.spec.resourceClaims of
                            the Pod where this field is used. It makes that resource available
                            inside a container.
                          type: string
                        request:
                          description: |-
                            Request is the name chosen for a request in the referenced claim.
                            If empty, everything from the claim is made available, otherwise
                            only the result of this request.
                          type: string
                      required:
                      - name
                      type: object
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  limits:
                    additionalProperties:
                      anyOf:
                      - type: integer
                      - type: string
                      pattern: ^(?<use_a_quantity_such_as_500m_or_16Gi>[+-]?([0-9]+([.][0-9]*)?|[.][0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]{1,2})?)$
                      x-kubernetes-int-or-string: true
                    description: |-
                      Limits describes the maximum amount of compute resources allowed.
                      More info: https://kubernetes.io/docs/concepts/configuration/manage-resources-containers/
                    type: object
                  requests:
                    additionalProperties:
                      anyOf:
                      - type: integer
                      - type: string
                      pattern: ^(?<use_a_quantity_such_as_500m_or_16Gi>[+-]?([0-9]+([.][0-9]*)?|[.][0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]{1,2})?)$
                      x-kubernetes-int-or-string: true
                    description: |-
                      Requests describes the minimum amount of compute resources required.
                      If Requests is omitted for a container, it defaults to Limits if that is explicitly specified,
                      otherwise to an implementation-defined value. Requests cannot exceed Limits.
                      More info: https://kubernetes.io/docs/concepts/configuration/manage-resources-containers/
                    type: object
                type: object
              securityContext:
                description: |-
                  SecurityContext is the pod-level security context. Defaults to fsGroup 100 and the RuntimeDefault seccomp
                  profile.
                properties:
                  appArmorProfile:
                    description: |-
                      appArmorProfile is the AppArmor options to use by the containers in this pod.
                      Note that this field cannot be set when spec.os.name is windows.
                    properties:
                      localhostProfile:
                        description: |-
                          localhostProfile indicates a profile loaded on the node that should be used.
                          The profile must be preconfigured on the node to work.
                          Must match the loaded name of the profile.
                          Must be set if and only if type is "Localhost".
                        type: string
                      type:
                        description: |-
                          type indicates which kind of AppArmor profile will be applied.
                          Valid options are:
                            Localhost - a profile pre-loaded on the node.
                            RuntimeDefault - the container runtime's default profile.
                            Unconfined - no AppArmor enforcement.
                        type: string
                    required:
                    - type
                    type: object
                  fsGroup:
                    description: |-
                      A special supplemental group that applies to all containers in a pod.
                      Some volume types allow the Kubelet to change the ownership of that volume
                      to be owned by the pod:

                      1. The owning GID will be the FSGroup
                      2. The setgid bit is set (new files created in the volume will be owned by FSGroup)
                      3. The permission bits are OR'd with rw-rw----

                      If unset, the Kubelet will not modify the ownership and permissions of any volume.
                      Note that this field cannot be set when spec.os.name is windows.
                    format: int64
                    type: integer
                  fsGroupChangePolicy:
                    description: |-
                      fsGroupChangePolicy defines behavior of changing ownership and permission of the volume
                      before being exposed inside Pod. This field will only apply to
                      volume types which support fsGroup based ownership(and permissions).
                      It will have no effect on ephemeral volume types such as: secret, configmaps
                      and emptydir.
                      Valid values are "OnRootMismatch" and "Always". If not specified, "Always" is used.
                      Note that this field cannot be set when spec.os.name is windows.
                    type: string
                  runAsGroup:
                    description: |-
                      The GID to run the entrypoint of the container process.
                      Uses runtime default if unset.
                      May also be set in SecurityContext.  If set in both SecurityContext and
                      PodSecurityContext, the value specified in SecurityContext takes precedence
                      for that container.
                      Note that this field cannot be set when spec.os.name is windows.
                    format: int64
                    type: integer
                  runAsNonRoot:
                    description: |-
                      Indicates that the container must run as a non-root user.
                      If true, the Kubelet will validate the image at runtime to ensure that it
                      does not run as UID 0 (root) and fail to start the container if it does.
                      If unset or false, no such validation will be performed.
                      May also be set in SecurityContext.  If set in both SecurityContext and
                      PodSecurityContext, the value specified in SecurityContext takes precedence.
                    type: boolean
                  runAsUser:
                    description: |-
                      The UID to run the entrypoint of the container process.
                      Defaults to user specified in image metadata if unspecified.
                      May also be set in SecurityContext.  If set in both SecurityContext and
                      PodSecurityContext, the value specified in SecurityContext takes precedence
                      for that container.
                      Note that this field cannot be set when spec.os.name is windows.
                    format: int64
                    type: integer
                  seLinuxChangePolicy:
                    description: |-
                      seLinuxChangePolicy defines how the container's SELinux label is applied to all volumes used by the Pod.
                      It has no effect on nodes that do not support SELinux or to volumes does not support SELinux.
                      Valid values are "MountOption" and "Recursive".

                      "Recursive" means relabeling of all files on all Pod volumes by the container runtime.
                      This may be slow for large volumes, but allows mixing privileged and unprivileged Pods sharing the same volume on the same node.

                      "MountOption" mounts all eligible Pod volumes with `-o context` mount option.
                      This requires all Pods that share the same volume to use the same SELinux label.
                      It is not possible to share the same volume among privileged and unprivileged Pods.
                      Eligible volumes are in-tree FibreChannel and iSCSI volumes, and all CSI volumes
                      whose CSI driver announces SELinux support by setting spec.seLinuxMount: true in their
                      CSIDriver instance. Other volumes are always re-labelled recursively.

                      If not specified, "MountOption" is used.

                      This field affects only Pods that have SELinux label set, either in PodSecurityContext or in SecurityContext of all containers.

                      All Pods that use the same volume should use the same seLinuxChangePolicy, otherwise some pods can get stuck in ContainerCreating state.
                      Note that this field cannot be set when spec.os.name is windows.
                    type: string
                  seLinuxOptions:
                    description: |-
                      The SELinux context to be applied to all containers.
                      If unspecified, the container runtime will allocate a random SELinux context for each
                      container.  May also be set in SecurityContext.  If set in
                      both SecurityContext and PodSecurityContext, the value specified in SecurityContext
                      takes precedence for that container.
                      Note that this field cannot be set when spec.os.name is windows.
                    properties:
                      level:
                        description: Level is SELinux level label that applies to
                          the container.
                        type: string
                      role:
                        description: Role is a SELinux role label that applies to
                          the container.
                        type: string
                      type:
                        description: Type is a SELinux type label that applies to
                          the container.
                        type: string
                      user:
                        description: User is a SELinux user label that applies to
                          the container.
                        type: string
                    type: object
                  seccompProfile:
                    description: |-
                      The seccomp options to use by the containers in this pod.
                      Note that this field cannot be set when spec.os.name is windows.
                    properties:
                      localhostProfile:
                        description: |-
                          localhostProfile indicates a profile defined in a file on the node should be used.
                          The profile must be preconfigured on the node to work.
                          Must be a descending path, relative to the kubelet's configured seccomp profile location.
                          Must be set if type is "Localhost". Must NOT be set for any other type.
                        type: string
                      type:
                        description: |-
                          type indicates which kind of seccomp profile will be applied.
                          Valid options are:

                          Localhost - a profile defined in a file on the node should be used.
                          RuntimeDefault - the container runtime default profile should be used.
                          Unconfined - no profile should be applied.
                        type: string
                    required:
                    - type
                    type: object
                  supplementalGroups:
                    description: |-
                      A list of groups applied to the first process run in each container, in
                      addition to the container's primary GID and fsGroup (if specified).  If
                      the SupplementalGroupsPolicy feature is enabled, the
                      supplementalGroupsPolicy field determines whether these are in addition
                      to or instead of any group memberships defined in the container image.
                      If unspecified, no additional groups are added, though group memberships
                      defined in the container image may still be used, depending on the
                      supplementalGroupsPolicy field.
                      Note that this field cannot be set when spec.os.name is windows.
                    items:
                      format: int64
                      type: integer
                    type: array
                    x-kubernetes-list-type: atomic
                  supplementalGroupsPolicy:
                    description: |-
                      Defines how supplemental groups of the first container processes are calculated.
                      Valid values are "Merge" and "Strict". If not specified, "Merge" is used.
                      (Alpha) Using the field requires the SupplementalGroupsPolicy feature gate to be enabled
                      and the container runtime must implement support for this feature.
                      Note that this field cannot be set when spec.os.name is windows.
                    type: string
                  sysctls:
                    description: |-
                      Sysctls hold a list of namespaced sysctls used for the pod. Pods with unsupported
                      sysctls (by the container runtime) might fail to launch.
                      Note that this field cannot be set when spec.os.name is windows.
                    items:
                      description: Sysctl defines a kernel parameter to be set
                      properties:
                        name:
                          description: Name of a property to set
                          type: string
                        value:
                          description: Value of a property to set
                          type: string
                      required:
                      - name
                      - value
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                  windowsOptions:
                    description: |-
                      The Windows specific settings applied to all containers.
                      If unspecified, the options within a container's SecurityContext will be used.
                      If set in both SecurityContext and PodSecurityContext, the value specified in SecurityContext takes precedence.
                      Note that this field cannot be set when spec.os.name is linux.
                    properties:
                      gmsaCredentialSpec:
                        description: |-
                          GMSACredentialSpec is where the GMSA admission webhook
                          (https://github.com/kubernetes-sigs/windows-gmsa) inlines the contents of the
                          GMSA credential spec named by the GMSACredentialSpecName field.
                        type: string
                      gmsaCredentialSpecName:
                        description: GMSACredentialSpecName is the name of the GMSA
                          credential spec to use.
                        type: string
                      hostProcess:
                        description: |-
                          HostProcess determines if a container should be run as a 'Host Process' container.
                          All of a Pod's containers must have the same effective HostProcess value
                          (it is not allowed to have a mix of HostProcess containers and non-HostProcess containers).
                          In addition, if HostProcess is true then HostNetwork must also be set to true.
                        type: boolean
                      runAsUserName:
                        description: |-
                          The UserName in Windows to run the entrypoint of the container process.
                          Defaults to the user specified in image metadata if unspecified.
                          May also be set in PodSecurityContext. If set in both SecurityContext and
                          PodSecurityContext, the value specified in SecurityContext takes precedence.
                        type: string
                    type: object
                type: object
              server:
                description: Server is the kind of server to run. Defaults to jupyterlab.
                enum:
                - jupyterlab
                - code-server
                - rstudio
                type: string
              serviceAccountName:
                description: |-
                  ServiceAccountName is the name of the pod's service account. If it is empty, the pod gets no service account
                  token unless Spark is enabled.
                type: string
              sharedMemorySize:
                description: |-
                  SharedMemorySize is the size of /dev/shm, such as 2Gi. Files in /dev/shm count against the memory limit. Defaults
                  to the container runtime's size, which is usually 64Mi.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: 'invalid size: use a value such as 512Mi or 2Gi'
                  rule: self.matches('^[0-9]+([.][0-9]+)?(Ki|Mi|Gi|Ti|Pi|k|M|G|T|P)?$')
              spark:
                description: |-
                  Spark configures Spark client mode, so that SparkSession.builder.getOrCreate() starts executors in the cluster.
                  The image must contain pyspark and Java.
                properties:
                  conf:
                    additionalProperties:
                      type: string
                    description: Conf contains additional Spark properties, such as
                      spark.executor.memory.
                    type: object
                  executors:
                    description: |-
                      Executors is the number of executors in a session. They start together as a gang. If the field is unset, Spark
                      starts its default of 2 executors individually.
                    format: int32
                    maximum: 100000
                    minimum: 1
                    type: integer
                  image:
                    description: |-
                      Image is the executor image. It must have the same Spark and Python versions as the Notebook. Defaults to the
                      Notebook's image, which must then be able to start executors, as the official Spark images do.
                    type: string
                type: object
              stopped:
                description: |-
                  Stopped stops the Notebook and releases its capacity. The home volume is kept. Muster also sets this field when
                  the Notebook has been idle for its idleTimeout or its server cannot start. Set it to false to start the Notebook
                  again.
                type: boolean
              tolerations:
                description: Tolerations allow the Notebook to run on nodes with matching
                  taints.
                items:
                  description: |-
                    The pod this Toleration is attached to tolerates any taint that matches
                    the triple <key,value,effect> using the matching operator <operator>.
                  properties:
                    effect:
                      description: |-
                        Effect indicates the taint effect to match. Empty means match all taint effects.
                        When specified, allowed values are NoSchedule, PreferNoSchedule and NoExecute.
                      type: string
                    key:
                      description: |-
                        Key is the taint key that the toleration applies to. Empty means match all taint keys.
                        If the key is empty, operator must be Exists; this combination means to match all values and all keys.
                      type: string
                    operator:
                      description: |-
                        Operator represents a key's relationship to the value.
                        Valid operators are Exists, Equal, Lt, and Gt. Defaults to Equal.
                        Exists is equivalent to wildcard for value, so that a pod can
                        tolerate all taints of a particular category.
                        Lt and Gt perform numeric comparisons (requires feature gate TaintTolerationComparisonOperators).
                      type: string
                    tolerationSeconds:
                      description: |-
                        TolerationSeconds represents the period of time the toleration (which must be
                        of effect NoExecute, otherwise this field is ignored) tolerates the taint. By default,
                        it is not set, which means tolerate the taint forever (do not evict). Zero and
                        negative values will be treated as 0 (evict immediately) by the system.
                      format: int64
                      type: integer
                    value:
                      description: |-
                        Value is the taint value the toleration matches to.
                        If the operator is Exists, the value should be empty, otherwise just a regular string.
                      type: string
                  type: object
                type: array
              volumes:
                description: |-
                  Volumes lists additional volumes to mount, such as a team's data. They are added to the profile's volumes, and
                  replace a volume of the profile that has the same mountPath.
                items:
                  description: |-
                    NotebookVolume is a volume in a Notebook. It has exactly one source, which is in the Notebook's namespace. Other
                    volume types, such as hostPath, are not supported.
                  properties:
                    claimName:
                      description: ClaimName is the name of an existing PersistentVolumeClaim
                        to mount.
                      maxLength: 253
                      type: string
                    configMapName:
                      description: ConfigMapName is the name of a ConfigMap to mount.
                        Each key becomes a file.
                      maxLength: 253
                      type: string
                    ephemeral:
                      description: Ephemeral mounts an empty directory on the node's
                        disk. Its files are lost when the Notebook stops.
                      type: boolean
                    mountPath:
                      description: |-
                        MountPath is the absolute path of the volume in the Notebook. JupyterLab's file browser shows only paths below
                        the home directory, such as /home/notebook/data.
                      maxLength: 1024
                      pattern: ^/.+
                      type: string
                    readOnly:
                      description: ReadOnly mounts the volume read-only. ConfigMaps
                        and Secrets are always read-only.
                      type: boolean
                    secretName:
                      description: SecretName is the name of a Secret to mount. Each
                        key becomes a file.
                      maxLength: 253
                      type: string
                    subPath:
                      description: SubPath is the relative path of a directory or
                        file in the volume to mount. Defaults to the whole volume.
                      maxLength: 1024
                      type: string
                  required:
                  - mountPath
                  type: object
                  x-kubernetes-validations:
                  - message: set exactly one of claimName, configMapName, secretName
                      and ephemeral
                    rule: '[has(self.claimName), has(self.configMapName), has(self.secretName),
                      has(self.ephemeral) && self.ephemeral].exists_one(set, set)'
                maxItems: 32
                type: array
                x-kubernetes-list-map-keys:
                - mountPath
                x-kubernetes-list-type: map
            type: object
          status:
            description: Status is the observed state of the Notebook.
            properties:
              claimName:
                description: ClaimName is the name of the PersistentVolumeClaim for
                  the home directory.
                type: string
              estimatedStart:
                description: EstimatedStart is the latest time at which the Notebook
                  is expected to start, if the scheduler has an estimate.
                format: date-time
                type: string
              idleSince:
                description: IdleSince is the time when the Notebook became idle.
                format: date-time
                type: string
              lastRestart:
                description: LastRestart describes the last automatic restart. It
                  is cleared when the Notebook stops.
                properties:
                  at:
                    description: At is the time when Muster detected the failure.
                    format: date-time
                    type: string
                  earlyFailures:
                    description: EarlyFailures is the number of consecutive times
                      that the server failed within 5 minutes of its start.
                    format: int32
                    type: integer
                  message:
                    description: Message is a human-readable explanation of the failure.
                    type: string
                  podUID:
                    description: PodUID is the UID of the pod that failed.
                    type: string
                  reason:
                    description: Reason is a machine-readable code for the failure,
                      such as OutOfMemory.
                    type: string
                required:
                - at
                type: object
              message:
                description: |-
                  Message is a human-readable explanation of why the Notebook is waiting or stopped, or of a problem of a running
                  Notebook, with a suggested fix.
                type: string
              phase:
                description: Phase is Waiting, Starting, Running, Stopping, Stopped
                  or Failed.
                type: string
              reason:
                description: |-
                  Reason is a machine-readable code that explains why the Notebook is waiting or stopped. A running Notebook has
                  the reason HomeFull or OutOfMemory if it has one of these problems.
                type: string
              startedAt:
                description: StartedAt is the time when the Notebook became ready
                  for use.
                format: date-time
                type: string
              stopsAt:
                description: StopsAt is the time when the Notebook will be stopped
                  if it stays idle.
                format: date-time
                type: string
            type: object
        type: object
        x-kubernetes-validations:
        - message: the name of a Notebook must have at most 52 lowercase letters,
            digits and dashes, and must not start or end with a dash
          rule: self.metadata.name.matches('^[a-z0-9]([-a-z0-9]{0,50}[a-z0-9])?$')
    served: true
    storage: true
    subresources:
      status: {}
