---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: reservations.muster.sh
spec:
  group: muster.sh
  names:
    categories:
    - muster
    kind: Reservation
    listKind: ReservationList
    plural: reservations
    singular: reservation
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.gang
      name: Gang
      type: string
    - jsonPath: .spec.owner.name
      name: Owner
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          Reservation records the capacity that is held for gang members whose pods do not exist yet, such as the executors of
          a Spark driver that has just started. The scheduler stores it before binding the first member, so that the capacity
          survives a scheduler restart, and deletes it when the gang ends. The gang's owner object also owns the Reservation. A
          Reservation also records that a gang is being evicted, and how many lost members the gang must replace.

          Reservations are internal to the scheduler. Do not create or edit them. The scheduler validates each Reservation
          against its owner before using it.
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
            description: Spec describes the reserved capacity.
            properties:
              gang:
                description: Gang is the scheduler's ID for the gang, in the form
                  kind/namespace/name.
                maxLength: 512
                minLength: 1
                type: string
              leaving:
                description: |-
                  Leaving indicates that the gang fell below its minimum size and its remaining pods are being evicted. No capacity
                  is held for a leaving gang.
                type: boolean
              lost:
                description: |-
                  Lost is the number of members that the gang has lost from its minimum. The gang is evicted if they are not
                  replaced in time.
                format: int32
                minimum: 0
                type: integer
              owner:
                description: Owner refers to the object that represents the gang,
                  in the Reservation's namespace.
                properties:
                  apiVersion:
                    description: APIVersion is the owner's API version.
                    type: string
                  kind:
                    description: Kind is the owner's kind.
                    type: string
                  name:
                    description: Name is the owner's name.
                    type: string
                  uid:
                    description: UID distinguishes the owner from a later object with
                      the same name.
                    type: string
                required:
                - apiVersion
                - kind
                - name
                - uid
                type: object
              since:
                description: |-
                  Since is the time when the gang's eviction began. For a waiting gang, it is the time since which
                  PodDisruptionBudgets have blocked preemption for the gang.
                format: date-time
                type: string
              slots:
                description: Slots lists the number of members that hold capacity,
                  by role and node.
                items:
                  description: |-
                    ReservedSlots is the capacity for the members of one role on one node. The size of a member is not stored. The
                    scheduler derives it from the owner, so that an edited Reservation cannot claim more than the gang is entitled to.
                  properties:
                    count:
                      description: Count is the number of members.
                      format: int32
                      minimum: 1
                      type: integer
                    node:
                      description: Node is the name of the node on which the capacity
                        is held.
                      type: string
                    role:
                      description: Role is the role of the members, such as executor.
                      type: string
                  required:
                  - count
                  - node
                  - role
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - role
                - node
                x-kubernetes-list-type: map
            required:
            - gang
            - owner
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources: {}
