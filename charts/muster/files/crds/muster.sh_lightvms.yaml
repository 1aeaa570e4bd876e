---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: lightvms.muster.sh
spec:
  group: muster.sh
  names:
    categories:
    - muster
    kind: LightVM
    listKind: LightVMList
    plural: lightvms
    singular: lightvm
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.phase
      name: State
      type: string
    - jsonPath: .status.address
      name: Address
      type: string
    - jsonPath: .status.node
      name: Node
      type: string
    - jsonPath: .status.startedAt
      name: Uptime
      type: date
    - jsonPath: .status.message
      name: Message
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          LightVM is a pod that behaves like a virtual machine: it runs systemd as PID 1, accepts SSH logins and has a
          persistent disk. A running LightVM has one pod, which is queued and charged like any other workload.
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
              Spec is the desired state of the VM. Changes to a running VM take effect at its next start, unless the field's
              description states otherwise.
            properties:
              address:
                description: |-
                  Address requests a fixed IP address that the LightVM keeps until it is deleted. Without this field, the address
                  can change at each start.
                properties:
                  ip:
                    description: IP is a specific address to request, such as 10.20.0.7.
                      Defaults to any free address of the pool.
                    format: ipv4
                    type: string
                  pool:
                    description: Pool is the name of the IPPool to allocate the address
                      from.
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - pool
                type: object
              disk:
                description: Disk configures the volume that stores the VM's files.
                properties:
                  claimName:
                    description: |-
                      ClaimName is the name of the PersistentVolumeClaim to use. Defaults to "<LightVM name>-disk", which is created if
                      it does not exist.
                    maxLength: 253
                    type: string
                  ephemeral:
                    description: Ephemeral runs the VM without a persistent volume.
                      Its files are lost when the VM stops.
                    type: boolean
                  size:
                    description: |-
                      Size is the size of the volume, such as 20Gi. You can increase it if the StorageClass allows volume expansion.
                      Defaults to 10Gi.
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
              disruptionBudget:
                description: |-
                  DisruptionBudget protects the running VM with a PodDisruptionBudget, so that a node drain waits until you stop
                  the VM. Changes are applied to the running VM.
                type: boolean
              expose:
                description: Expose makes ports of the VM reachable from outside the
                  cluster. Changes are applied to the running VM.
                properties:
                  ports:
                    description: Ports lists the VM's ports to expose.
                    items:
                      description: LightVMPort is an exposed port of a VM.
                      properties:
                        nodePort:
                          description: NodePort is the port to open on the nodes.
                            Defaults to a free port.
                          format: int32
                          maximum: 65535
                          minimum: 1
                          type: integer
                        port:
                          description: Port is the port that the VM listens on, such
                            as 22.
                          format: int32
                          maximum: 65535
                          minimum: 1
                          type: integer
                        protocol:
                          description: Protocol is TCP or UDP. Defaults to TCP.
                          enum:
                          - TCP
                          - UDP
                          type: string
                      required:
                      - port
                      type: object
                    maxItems: 100
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                  type:
                    description: |-
                      Type is the type of the Service. NodePort opens a port on every node, and LoadBalancer requests an external
                      address. Defaults to NodePort.
                    enum:
                    - NodePort
                    - LoadBalancer
                    type: string
                required:
                - ports
                type: object
              firstStart:
                description: |-
                  FirstStart is a script that runs once as root on a new disk, after the network is up. Until the script succeeds,
                  every boot runs the current value of this field. The result is in status.firstStart.
                maxLength: 65536
                type: string
              image:
                description: |-
                  Image is the VM's container image. It must contain systemd, and sshd for SSH logins. "make vm-image" builds a
                  suitable image. Defaults to lightVMs.machineImage in the configuration of muster-operators.
                type: string
              imagePullSecrets:
                description: |-
                  ImagePullSecrets names Secrets in the LightVM's namespace with credentials for private registries.
                  They apply to the VM's image and to Muster's image.
                  Defaults to the image pull secrets of the namespace's default service account.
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
              logFiles:
                description: LogFiles lists files in the VM whose lines are available
                  as log sources.
                items:
                  description: LogFile is a file whose lines are available as a log
                    source.
                  properties:
                    name:
                      description: Name is the name of the log source, such as access.
                        The container log-NAME prints the file.
                      maxLength: 40
                      type: string
                      x-kubernetes-validations:
                      - message: 'invalid name: use lowercase letters, digits and
                          dashes, such as access'
                        rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                      - message: 'stdout, stderr and journal are built-in log sources:
                          choose another name'
                        rule: '!(self in [''stdout'', ''stderr'', ''journal''])'
                    path:
                      description: |-
                        Path is the absolute path of the file, such as /var/log/shop/access.log. Wildcards are not supported. The file
                        does not need to exist yet.
                      maxLength: 255
                      type: string
                      x-kubernetes-validations:
                      - message: 'invalid path: use an absolute path in a directory,
                          such as /var/log/shop/access.log, with only letters, digits
                          and -_.@+'
                        rule: self.matches('^(/[-A-Za-z0-9_.@+]+){2,}$') && !self.matches('/[.][.]?(/|$)')
                      - message: 'a log file cannot be in /proc, /sys, /dev or Muster''s
                          directories: choose a directory such as /var/log'
                        rule: '!self.matches(''^/(proc|sys|dev|muster|muster-[^/]*)/'')'
                  required:
                  - name
                  - path
                  type: object
                maxItems: 8
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              logJournal:
                description: |-
                  LogJournal makes the VM's systemd journal available as the log source "journal", to all users who may read pod logs
                  in the namespace. Each log source adds 25m CPU and 32Mi of memory to the pod's requests.
                type: boolean
              nodeSelector:
                additionalProperties:
                  type: string
                description: NodeSelector restricts the VM to nodes that have these
                  labels.
                type: object
              priorityClassName:
                description: PriorityClassName is the name of the PriorityClass of
                  the VM's pod.
                type: string
              queue:
                description: Queue is the name of the queue that this VM is charged
                  to. Defaults to the namespace's queue.
                maxLength: 63
                type: string
              resources:
                description: |-
                  Resources is the size of the VM, such as {limits: {cpu: 2, memory: 2Gi}}. Changes to CPU and memory are applied
                  to the running VM.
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
              sshKeys:
                description: |-
                  SSHKeys is the name of a Secret whose values are SSH public keys, one per line. These keys can log in as root.
                  You can change the keys while the VM is running.
                maxLength: 253
                type: string
              stopped:
                description: |-
                  Stopped stops the VM and releases its capacity. The disk is kept. Muster also sets this field when the VM is
                  powered off from inside or cannot start. Set it to false to start the VM again. A VM that could not start also
                  starts again when you change another field of the spec.
                type: boolean
              tolerations:
                description: Tolerations allow the VM to run on nodes with matching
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
            type: object
          status:
            description: Status is the observed state of the VM.
            properties:
              address:
                description: |-
                  Address is the VM's IP address in the cluster. Without spec.address, it changes after a stop but not after a
                  reboot.
                type: string
              claimName:
                description: ClaimName is the name of the PersistentVolumeClaim for
                  the VM's disk.
                type: string
              cpu:
                description: |-
                  CPU is the number of CPUs that the running VM has: its limit, or its request if it has no limit. It differs from
                  spec.resources until the node has applied a resize.
                type: string
              dataVolume:
                description: |-
                  DataVolume lists the directories that are stored on the disk of a running VM. It is empty if the disk stores the
                  whole file system.
                type: string
              diskSize:
                description: DiskSize is the latest value of spec.disk.size that the
                  VM's PersistentVolumeClaim has accepted.
                maxLength: 32
                type: string
              externalAddress:
                description: ExternalAddress is the address of the VM's load balancer,
                  if spec.expose has the type LoadBalancer.
                type: string
              firstStart:
                description: FirstStart is the result of the script in spec.firstStart
                  at the VM's last boot.
                properties:
                  message:
                    description: Message is a human-readable explanation of the state,
                      with a suggested fix.
                    type: string
                  state:
                    description: State is Running, Succeeded, Failed, Skipped or Unknown.
                    type: string
                type: object
              hostname:
                description: Hostname is the VM's name in the cluster DNS.
                type: string
              image:
                description: Image is the image that the VM last started with.
                type: string
              memory:
                description: |-
                  Memory is the amount of memory that the running VM has: its limit, or its request if it has no limit. It differs
                  from spec.resources until the node has applied a resize.
                type: string
              message:
                description: Message is a human-readable explanation of why the VM
                  is waiting or stopped, with a suggested fix.
                type: string
              node:
                description: Node is the name of the node that runs the VM.
                type: string
              observedGeneration:
                description: ObservedGeneration is the generation of the spec that
                  this status describes.
                format: int64
                type: integer
              phase:
                description: Phase is Waiting, Starting, Running, Stopping, Stopped
                  or Failed.
                type: string
              pinnedImage:
                description: PinnedImage is the image that the VM last ran, with its
                  digest. It is empty if the node reported no digest.
                type: string
              podGeneration:
                description: PodGeneration is the generation of the spec from which
                  the VM's pod was created.
                format: int64
                type: integer
              reason:
                description: Reason is a machine-readable code that explains why the
                  VM is waiting or stopped.
                type: string
              reservedAddress:
                description: ReservedAddress is the fixed IP address that is reserved
                  for the VM, even while the VM is stopped.
                type: string
              startedAt:
                description: StartedAt is the time when the VM last booted.
                format: date-time
                type: string
            type: object
        type: object
        x-kubernetes-validations:
        - message: 'the name of a LightVM is its host name: use at most 52 lowercase
            letters, digits and dashes, start with a letter, and do not end with a
            dash'
          rule: self.metadata.name.matches('^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$')
        - message: 'a disk can''t shrink: set spec.disk.size to at least status.diskSize,
            or create a VM with a smaller disk'
          rule: '!self.?spec.disk.size.hasValue() || !oldSelf.?status.diskSize.hasValue()
            || oldSelf.?spec.disk.size.hasValue() && self.spec.disk.size == oldSelf.spec.disk.size
            || quantity(self.spec.disk.size).compareTo(quantity(oldSelf.status.diskSize))
            >= 0'
    served: true
    storage: true
    subresources:
      status: {}
