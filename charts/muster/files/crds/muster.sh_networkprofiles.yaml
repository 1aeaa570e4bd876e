---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: networkprofiles.muster.sh
spec:
  group: muster.sh
  names:
    categories:
    - muster
    kind: NetworkProfile
    listKind: NetworkProfileList
    plural: networkprofiles
    singular: networkprofile
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.mode
      name: Mode
      type: string
    - jsonPath: .status.refused[0].reason
      name: Refused
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          NetworkProfile defines the desired settings of network devices on nodes. muster-node compares the devices with the
          profile, and changes them if the mode is Enforce. Each node reports the result in its NetworkState.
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
            description: Spec selects network devices and defines their desired settings.
            properties:
              devices:
                description: Devices selects the network devices that the profile
                  applies to. Other devices are not changed.
                properties:
                  drivers:
                    description: Drivers lists the names of NIC drivers, such as ice.
                    items:
                      type: string
                    maxItems: 64
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                  names:
                    description: |-
                      Names lists interface names or patterns, such as ens*. Patterns match only NICs and tunnels. To select another
                      device, such as a bridge, use its full name.
                    items:
                      type: string
                    maxItems: 64
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                  pciAddresses:
                    description: PCIAddresses lists the PCI addresses of devices,
                      such as 0000:17:00.0.
                    items:
                      type: string
                    maxItems: 256
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                  role:
                    description: |-
                      Role selects either the tunnel devices of an overlay network (Tunnel) or the NICs that carry their traffic
                      (Underlay).
                    enum:
                    - Tunnel
                    - Underlay
                    type: string
                type: object
                x-kubernetes-validations:
                - message: name the devices, by names, drivers, pciAddresses or role
                  rule: has(self.names) || has(self.drivers) || has(self.pciAddresses)
                    || has(self.role)
              mode:
                default: Observe
                description: Mode is Observe or Enforce. Observe only reports differences,
                  and Enforce applies the settings.
                enum:
                - Observe
                - Enforce
                type: string
              nodeSelector:
                additionalProperties:
                  type: string
                description: NodeSelector restricts the profile to nodes that have
                  these labels. An empty selector matches all nodes.
                type: object
              settings:
                description: Settings contains the desired device settings. Omitted
                  settings are not changed.
                minProperties: 1
                properties:
                  channels:
                    description: Channels sets the number of NIC queues that have
                      their own interrupt.
                    minProperties: 1
                    properties:
                      combined:
                        anyOf:
                        - type: integer
                        - type: string
                        description: Combined is the number of channels that both
                          receive and transmit, or "max".
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                        - message: write a number from 1 on, or max; the limit is
                            2147483647
                          rule: 'type(self) == string ? self == ''max'' : self >=
                            1 && self <= 2147483647'
                      rx:
                        anyOf:
                        - type: integer
                        - type: string
                        description: Rx is the number of receive-only channels, or
                          "max".
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                        - message: write a number from 1 on, or max; the limit is
                            2147483647
                          rule: 'type(self) == string ? self == ''max'' : self >=
                            1 && self <= 2147483647'
                      tx:
                        anyOf:
                        - type: integer
                        - type: string
                        description: Tx is the number of transmit-only channels, or
                          "max".
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                        - message: write a number from 1 on, or max; the limit is
                            2147483647
                          rule: 'type(self) == string ? self == ''max'' : self >=
                            1 && self <= 2147483647'
                    type: object
                  coalescing:
                    description: Coalescing sets how long the NIC waits for more packets
                      before it raises an interrupt.
                    minProperties: 1
                    properties:
                      adaptiveRx:
                        description: AdaptiveRx lets the driver adjust the receive
                          interrupt delay. It cannot be true if rxMicroseconds is
                          set.
                        type: boolean
                      adaptiveTx:
                        description: AdaptiveTx lets the driver adjust the transmit
                          interrupt delay. It cannot be true if txMicroseconds is
                          set.
                        type: boolean
                      rxMicroseconds:
                        description: RxMicroseconds is the fixed receive interrupt
                          delay, in microseconds.
                        format: int32
                        maximum: 100000
                        minimum: 0
                        type: integer
                      txMicroseconds:
                        description: TxMicroseconds is the fixed transmit interrupt
                          delay, in microseconds.
                        format: int32
                        maximum: 100000
                        minimum: 0
                        type: integer
                    type: object
                    x-kubernetes-validations:
                    - message: 'with adaptiveRx the driver chooses rxMicroseconds:
                        leave one of them out'
                      rule: '!(has(self.adaptiveRx) && self.adaptiveRx && has(self.rxMicroseconds))'
                    - message: 'with adaptiveTx the driver chooses txMicroseconds:
                        leave one of them out'
                      rule: '!(has(self.adaptiveTx) && self.adaptiveTx && has(self.txMicroseconds))'
                  followPods:
                    description: |-
                      FollowPods pins the interrupts of a device that is assigned to a pod, such as a virtual function, to the
                      container's exclusive CPUs. The previous affinity is restored when the pod is gone.
                    type: boolean
                  measured:
                    description: |-
                      Measured lists tunnel offloads that are turned on or off based on a measurement. muster-node sends data to
                      another node with each setting, and records the results in the NetworkState.
                    items:
                      type: string
                    maxItems: 16
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                  mtu:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      MTU is the MTU in bytes. For a tunnel, "fit" limits the MTU to the largest size that the underlying NIC carries
                      without fragmentation.
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: mtu is from 1280, which IPv6 needs, to 65535, or fit
                      rule: 'type(self) == string ? self == ''fit'' : self >= 1280
                        && self <= 65535'
                  offloads:
                    additionalProperties:
                      type: boolean
                    description: |-
                      Offloads turns offloads on or off. The keys are the names that ethtool -k shows, such as gro or
                      tx-udp_tnl-segmentation.
                    maxProperties: 64
                    minProperties: 1
                    type: object
                  rings:
                    description: Rings sets the sizes of the NIC's ring buffers, in
                      packets.
                    minProperties: 1
                    properties:
                      rx:
                        anyOf:
                        - type: integer
                        - type: string
                        description: Rx is the size of the receive ring in packets,
                          or "max".
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                        - message: write a number from 1 on, or max; the limit is
                            2147483647
                          rule: 'type(self) == string ? self == ''max'' : self >=
                            1 && self <= 2147483647'
                      tx:
                        anyOf:
                        - type: integer
                        - type: string
                        description: Tx is the size of the transmit ring in packets,
                          or "max".
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                        - message: write a number from 1 on, or max; the limit is
                            2147483647
                          rule: 'type(self) == string ? self == ''max'' : self >=
                            1 && self <= 2147483647'
                    type: object
                  rps:
                    description: |-
                      RPS selects the CPUs that process the received packets of each queue: "zone" for the CPUs of the NIC's NUMA zone,
                      "none", or a list such as 0-3,8.
                    maxLength: 1024
                    pattern: ^(zone|none|[0-9]{1,4}(-[0-9]{1,4})?(,[0-9]{1,4}(-[0-9]{1,4})?)*)$
                    type: string
                  rxFlowHash:
                    description: RxFlowHash selects the packet fields that determine
                      the receive queue.
                    minProperties: 1
                    properties:
                      udp4:
                        description: |-
                          UDP4 selects the hashed fields for UDP over IPv4: "sd" (addresses) or "sdfn" (addresses and ports). VXLAN
                          encapsulates all flows between two nodes in such packets.
                        enum:
                        - sd
                        - sdfn
                        type: string
                      udp6:
                        description: 'UDP6 selects the hashed fields for UDP over
                          IPv6: "sd" (addresses) or "sdfn" (addresses and ports).'
                        enum:
                        - sd
                        - sdfn
                        type: string
                    type: object
                  virtualFunctions:
                    description: VirtualFunctions configures the SR-IOV virtual functions
                      of the port.
                    properties:
                      driver:
                        description: |-
                          Driver is the driver to bind the virtual functions to: "vfio-pci" for applications that bypass the kernel, such
                          as DPDK applications, or "kernel" for the default kernel driver.
                        enum:
                        - vfio-pci
                        - kernel
                        type: string
                      evictPods:
                        description: |-
                          EvictPods evicts the pods that use a virtual function of the port before the port is changed. If false, the
                          change waits until these pods have ended.
                        type: boolean
                      number:
                        anyOf:
                        - type: integer
                        - type: string
                        description: Number is the number of virtual functions, or
                          "max". Changing it recreates all virtual functions of the
                          port.
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                        - message: write a number from 0 on, or max; the limit is
                            2147483647
                          rule: 'type(self) == string ? self == ''max'' : self >=
                            0 && self <= 2147483647'
                    type: object
                    x-kubernetes-validations:
                    - message: set number, driver or both
                      rule: has(self.number) || has(self.driver)
                  xps:
                    description: |-
                      XPS selects the transmit queue by the sending CPU. "spread" divides the CPUs of the NIC's NUMA zone among the
                      queues, and "none" selects the queue by a hash.
                    enum:
                    - spread
                    - none
                    type: string
                type: object
                x-kubernetes-validations:
                - message: an offload must not be listed in both offloads and measured
                  rule: '!has(self.measured) || !has(self.offloads) || self.measured.all(m,
                    !(m in self.offloads))'
            required:
            - devices
            - settings
            type: object
          status:
            description: Status lists the nodes that rejected the profile.
            properties:
              observedGeneration:
                description: ObservedGeneration is the generation of the profile that
                  the nodes rejected.
                format: int64
                type: integer
              refused:
                description: |-
                  Refused lists nodes that cannot apply a setting of the profile, with the reasons. The list can be incomplete; see
                  each node's NetworkState for its full result.
                items:
                  description: NetworkRefusal is the reason why one node rejected
                    a profile.
                  properties:
                    node:
                      description: Node is the name of the node that rejected the
                        profile.
                      type: string
                    reason:
                      description: Reason identifies the device and the setting, and
                        suggests a fix.
                      type: string
                  required:
                  - node
                  - reason
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - node
                x-kubernetes-list-type: map
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
