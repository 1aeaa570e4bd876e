---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: imagepulls.muster.sh
spec:
  group: muster.sh
  names:
    categories:
    - muster
    kind: ImagePull
    listKind: ImagePullList
    plural: imagepulls
    singular: imagepull
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .metadata.ownerReferences[0].name
      name: For
      type: string
    - jsonPath: .spec.queue
      name: Queue
      type: string
    - jsonPath: .status.nodes
      name: Nodes
      type: integer
    - jsonPath: .status.pulled
      name: Pulled
      type: integer
    - jsonPath: .status.pulling
      name: Pulling
      type: integer
    - jsonPath: .status.problem
      name: Problem
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          ImagePull requests that the planned nodes of a gang pull its images before its pods are bound. The scheduler writes
          the spec. muster-operators creates the pods that make the kubelets pull, and writes the status.

          ImagePulls are internal to Muster. Do not create or edit them, and do not grant tenants permission to write them.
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
            description: Spec lists the images and the nodes that need them.
            properties:
              expectedPods:
                description: ExpectedPods is the number of pods that the gang has
                  yet to create. Pre-pull pods leave enough ResourceQuota for them.
                format: int32
                type: integer
              gang:
                description: Gang is the scheduler's ID for the gang, in the form
                  kind/namespace/name.
                type: string
              groups:
                description: |-
                  Groups has an entry for each combination of images and credentials among the gang's pods. It is empty if the gang
                  needs no further pulls, and the object remains only until the running pulls have finished.
                items:
                  description: ImagePullGroup is a set of images that nodes pull with
                    the same credentials.
                  properties:
                    imagePullSecrets:
                      description: ImagePullSecrets lists the pull secrets of the
                        gang's pods.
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
                    images:
                      description: Images lists the image references.
                      items:
                        type: string
                      type: array
                    name:
                      description: Name is a digest of the group's images, credentials
                        and tolerations.
                      type: string
                    nodes:
                      description: Nodes lists the names of the nodes that need the
                        images.
                      items:
                        type: string
                      type: array
                    serviceAccountName:
                      description: ServiceAccountName is the service account of the
                        gang's pods.
                      type: string
                    tolerations:
                      description: Tolerations lists the tolerations of the gang's
                        pods.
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
                  required:
                  - images
                  - name
                  - nodes
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              queue:
                description: Queue is the name of the queue whose limit on concurrent
                  pulls applies.
                type: string
            required:
            - gang
            - queue
            type: object
          status:
            description: Status reports the progress of the pulls.
            properties:
              nodes:
                description: Nodes is the number of nodes that need images.
                format: int32
                type: integer
              problem:
                description: Problem describes the first pull that failed or was skipped.
                type: string
              pulled:
                description: Pulled is the number of nodes that have all the images
                  that they need.
                format: int32
                type: integer
              pulling:
                description: Pulling is the number of running pulls, including pulls
                  on nodes that the gang no longer needs.
                format: int32
                type: integer
              pulls:
                description: Pulls has an entry for each group and node for which
                  a pull was considered.
                items:
                  description: NodePull is the state of one group of images on one
                    node.
                  properties:
                    attempts:
                      description: Attempts is the number of attempts to create a
                        pod for the pull.
                      format: int32
                      type: integer
                    group:
                      description: Group is the name of the group of images.
                      type: string
                    message:
                      description: Message is the reason why the pull failed or was
                        skipped.
                      type: string
                    node:
                      description: Node is the name of the node.
                      type: string
                    retryAt:
                      description: RetryAt is the earliest time of the next attempt,
                        if the pull failed or was skipped.
                      format: date-time
                      type: string
                    state:
                      description: State is Pulling, Pulled, Skipped or Failed.
                      type: string
                  required:
                  - group
                  - node
                  - state
                  type: object
                type: array
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
