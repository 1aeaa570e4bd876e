---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: ippools.muster.sh
spec:
  group: muster.sh
  names:
    categories:
    - muster
    kind: IPPool
    listKind: IPPoolList
    plural: ippools
    singular: ippool
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.subnet
      name: Subnet
      type: string
    - jsonPath: .status.used
      name: Used
      type: integer
    - jsonPath: .status.free
      name: Free
      type: integer
    - jsonPath: .status.message
      name: Message
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          IPPool is a range of fixed IP addresses for LightVMs. The node network must deliver the packets for each address to
          the node that runs the VM with that address.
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
            description: Spec defines the addresses of the pool.
            properties:
              first:
                description: First is the lowest address that is assigned to VMs.
                  Defaults to the start of the subnet.
                format: ipv4
                type: string
              gateway:
                description: |-
                  Gateway is the address of the VMs' default gateway. If nodes route packets to pods, as with the ptp CNI plugin,
                  every node uses this address itself, and no other host may use it. Defaults to the first address of the subnet.
                format: ipv4
                type: string
              last:
                description: Last is the highest address that is assigned to VMs.
                  Defaults to the end of the subnet.
                format: ipv4
                type: string
              namespaces:
                description: Namespaces lists the namespaces whose LightVMs can use
                  this pool. Defaults to all namespaces.
                items:
                  maxLength: 63
                  type: string
                maxItems: 1000
                type: array
                x-kubernetes-list-type: set
              subnet:
                description: Subnet is the IPv4 network that is configured inside
                  the VMs, such as 10.20.0.0/16.
                maxLength: 18
                type: string
                x-kubernetes-validations:
                - message: subnet must be an IPv4 network from /8 to /30 that begins
                    with its first address, such as 10.20.0.0/16
                  rule: isCIDR(self) && cidr(self).ip().family() == 4 && cidr(self)
                    == cidr(self).masked() && cidr(self).prefixLength() >= 8 && cidr(self).prefixLength()
                    <= 30
            required:
            - subnet
            type: object
            x-kubernetes-validations:
            - message: gateway must be an address of subnet
              rule: '!has(self.gateway) || !isCIDR(self.subnet) || cidr(self.subnet).containsIP(self.gateway)'
            - message: first must be an address of subnet
              rule: '!has(self.first) || !isCIDR(self.subnet) || cidr(self.subnet).containsIP(self.first)'
            - message: last must be an address of subnet
              rule: '!has(self.last) || !isCIDR(self.subnet) || cidr(self.subnet).containsIP(self.last)'
          status:
            description: Status is the observed usage of the pool.
            properties:
              free:
                description: Free is the number of addresses that are still available.
                format: int32
                type: integer
              message:
                description: Message explains why the pool cannot assign addresses,
                  and how to fix the problem.
                type: string
              used:
                description: Used is the number of addresses that are reserved for
                  LightVMs.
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
