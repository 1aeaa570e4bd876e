---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: ipreservations.muster.sh
spec:
  group: muster.sh
  names:
    categories:
    - muster
    kind: IPReservation
    listKind: IPReservationList
    plural: ipreservations
    singular: ipreservation
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.pool
      name: Pool
      type: string
    - jsonPath: .spec.lightVM.namespace
      name: Namespace
      type: string
    - jsonPath: .spec.lightVM.name
      name: LightVM
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          IPReservation reserves an IP address for a LightVM. The object is named after the address, so an address cannot be
          reserved twice. It is created before the VM's first pod and deleted after the VM's last pod.

          IPReservations are internal to Muster. Do not create or edit them.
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
            description: Spec identifies the owner and the network of the reserved
              address.
            properties:
              gateway:
                description: Gateway is the pool's gateway at the time of the VM's
                  last start.
                type: string
              lightVM:
                description: LightVM refers to the VM that the address is reserved
                  for.
                properties:
                  name:
                    description: Name is the name of the LightVM.
                    type: string
                  namespace:
                    description: Namespace is the namespace of the LightVM.
                    type: string
                  uid:
                    description: UID distinguishes the LightVM from a later LightVM
                      with the same name.
                    type: string
                required:
                - name
                - namespace
                - uid
                type: object
              pool:
                description: Pool is the name of the IPPool that the address belongs
                  to.
                type: string
              subnet:
                description: Subnet is the pool's subnet at the time of the VM's last
                  start.
                type: string
            required:
            - gateway
            - lightVM
            - pool
            - subnet
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources: {}
