---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: flavors.muster.sh
spec:
  group: muster.sh
  names:
    categories:
    - muster
    kind: Flavor
    listKind: FlavorList
    plural: flavors
    singular: flavor
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.nodeLabels
      name: Node labels
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          Flavor names a set of nodes, such as the nodes with one GPU model or the spot nodes. Queues can have quotas for each
          flavor, and jobs can list the flavors that they accept.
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
            description: Spec selects the nodes of the flavor.
            properties:
              nodeLabels:
                additionalProperties:
                  type: string
                description: |-
                  NodeLabels holds the labels that a node must have. A node that matches several flavors belongs to the flavor with the
                  most labels, and then to the first name in alphabetical order. A flavor without labels has all remaining nodes.
                maxProperties: 16
                type: object
            type: object
        type: object
    served: true
    storage: true
    subresources: {}
