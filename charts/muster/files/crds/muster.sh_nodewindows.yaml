---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: nodewindows.muster.sh
spec:
  group: muster.sh
  names:
    categories:
    - muster
    kind: NodeWindow
    listKind: NodeWindowList
    plural: nodewindows
    singular: nodewindow
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.state
      name: State
      type: string
    - jsonPath: .status.start
      name: Start
      type: string
    - jsonPath: .status.end
      name: End
      type: string
    - jsonPath: .status.nodes
      name: Nodes
      type: integer
    - jsonPath: .status.workloads
      name: Workloads
      type: integer
    - jsonPath: .status.conflicts[0]
      name: Conflict
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          NodeWindow takes nodes out of general use for a period: for maintenance, or as an advance reservation for some queues. The
          scheduler keeps the nodes busy until the window begins, and then evicts the preemptible jobs of all other queues.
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
            description: Spec selects the nodes, the times and the queues.
            properties:
              duration:
                description: Duration is the length of the window, such as 4h or 2d.
                  Without it, the window lasts until it is deleted.
                maxLength: 32
                type: string
              leadTime:
                description: |-
                  LeadTime is how long before the start the nodes stop taking workloads whose runtime is unknown. Defaults to 24h, or to half
                  of the time since the previous occurrence if that is shorter.
                maxLength: 32
                type: string
              nodeSelector:
                description: NodeSelector selects the nodes by their labels. An empty
                  selector selects all nodes.
                properties:
                  matchExpressions:
                    description: matchExpressions is a list of label selector requirements.
                      The requirements are ANDed.
                    items:
                      description: |-
                        A label selector requirement is a selector that contains values, a key, and an operator that
                        relates the key and values.
                      properties:
                        key:
                          description: key is the label key that the selector applies
                            to.
                          type: string
                        operator:
                          description: |-
                            operator represents a key's relationship to a set of values.
                            Valid operators are In, NotIn, Exists and DoesNotExist.
                          type: string
                        values:
                          description: |-
                            values is an array of string values. If the operator is In or NotIn,
                            the values array must be non-empty. If the operator is Exists or DoesNotExist,
                            the values array must be empty. This array is replaced during a strategic
                            merge patch.
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - key
                      - operator
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                  matchLabels:
                    additionalProperties:
                      type: string
                    description: |-
                      matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                      map is equivalent to an element of matchExpressions, whose key field is "key", the
                      operator is "In", and the values array contains only "value". The requirements are ANDed.
                    type: object
                type: object
                x-kubernetes-map-type: atomic
              nodes:
                description: Nodes lists the names of the nodes.
                items:
                  type: string
                maxItems: 5000
                minItems: 1
                type: array
              queues:
                description: Queues lists the queues that may use the nodes during
                  the window, with their descendants. It is empty for maintenance.
                items:
                  type: string
                maxItems: 64
                type: array
              schedule:
                description: Schedule is a cron expression for the starts of a recurring
                  window, such as "0 6 * * SAT".
                maxLength: 256
                type: string
              start:
                description: Start is the time at which a single window begins, such
                  as 2030-01-31T08:00:00Z.
                format: date-time
                type: string
              timeZone:
                description: TimeZone is the time zone of the schedule, such as Europe/Paris.
                  Defaults to UTC.
                maxLength: 64
                type: string
            type: object
            x-kubernetes-validations:
            - message: set either nodes or nodeSelector
              rule: has(self.nodes) != has(self.nodeSelector)
            - message: set either start or schedule
              rule: has(self.start) != has(self.schedule)
            - message: a schedule needs a duration
              rule: '!has(self.schedule) || has(self.duration)'
          status:
            description: Status describes the current or next occurrence of the window.
            properties:
              conflicts:
                description: |-
                  Conflicts describes the first few problems that need an administrator: invalid settings, workloads that will stay on the
                  nodes, and overlapping windows.
                items:
                  type: string
                type: array
              end:
                description: End is the time at which the occurrence ends. It is omitted
                  if the window has no duration.
                format: date-time
                type: string
              nodes:
                description: Nodes is the number of selected nodes that exist.
                format: int32
                type: integer
              start:
                description: Start is the time at which the occurrence begins.
                format: date-time
                type: string
              state:
                description: State is Upcoming, Active, Ended or Invalid. An invalid
                  window has no effect.
                type: string
              workloads:
                description: Workloads is the number of workloads on the nodes that
                  belong to queues which the window does not list.
                format: int32
                type: integer
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
