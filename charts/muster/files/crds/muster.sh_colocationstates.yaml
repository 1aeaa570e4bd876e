---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: colocationstates.muster.sh
spec:
  group: muster.sh
  names:
    categories:
    - muster
    kind: ColocationState
    listKind: ColocationStateList
    plural: colocationstates
    singular: colocationstate
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .lentMilliCPU
      name: Lent mCPU
      type: integer
    - jsonPath: .lentMemoryMiB
      name: Lent MiB
      type: integer
    - jsonPath: .throttled
      name: Throttled
      type: string
    - jsonPath: .expiresAt
      name: Expires
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          ColocationState reports the workload classes and the lent capacity of the node with the same name. muster-node writes
          the object, and it is deleted with the node.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          evictions:
            description: Evictions lists the pods on lent capacity that the node asks
              the scheduler to evict.
            items:
              description: LentEviction is a request to evict a pod from lent capacity.
              properties:
                resource:
                  description: 'Resource is the resource that the node''s services
                    need: cpu or memory.'
                  enum:
                  - cpu
                  - memory
                  type: string
                uid:
                  description: UID identifies the pod.
                  type: string
              required:
              - resource
              - uid
              type: object
            type: array
            x-kubernetes-list-type: atomic
          expiresAt:
            description: ExpiresAt is the time after which this report has no effect.
              A running agent renews the report before that time.
            format: date-time
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          lentMemoryMiB:
            description: LentMemoryMiB is the memory that the node lends, in MiB.
              It includes the part that pods already use.
            format: int32
            minimum: 0
            type: integer
          lentMilliCPU:
            description: LentMilliCPU is the CPU that the node lends, in thousandths
              of a core. It includes the part that pods already use.
            format: int32
            minimum: 0
            type: integer
          metadata:
            type: object
          pods:
            additionalProperties:
              format: int32
              type: integer
            description: Pods is the number of running pods in each workload class.
            type: object
          problems:
            description: Problems lists the settings that have no effect or only a
              partial effect on this node.
            items:
              description: ColocationProblem is a setting that a node cannot apply.
              properties:
                message:
                  description: Message gives the cause and the fix.
                  type: string
                setting:
                  description: Setting is the name of a cgroup file, such as memory.low,
                    or one of nri, psi and diskQuota.
                  type: string
              required:
              - message
              - setting
              type: object
            type: array
            x-kubernetes-list-type: atomic
          throttled:
            description: 'Throttled lists the resources for which batch pods are throttled
              now: cpu, memory or both.'
            items:
              description: ResourceName is the name identifying various resources
                in a ResourceList.
              type: string
            type: array
            x-kubernetes-list-type: set
        required:
        - expiresAt
        - lentMemoryMiB
        - lentMilliCPU
        type: object
    served: true
    storage: true
    subresources: {}
