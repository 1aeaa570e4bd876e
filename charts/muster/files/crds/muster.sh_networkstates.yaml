---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: networkstates.muster.sh
spec:
  group: muster.sh
  names:
    categories:
    - muster
    kind: NetworkState
    listKind: NetworkStateList
    plural: networkstates
    singular: networkstate
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .summary
      name: Summary
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          NetworkState reports the result of applying the NetworkProfiles to the node with the same name. muster-node writes
          the object, and it is deleted with the node.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          devices:
            description: Devices lists the node's devices that are selected by a profile.
            items:
              description: NetworkDeviceState reports the state of one network device.
              properties:
                driver:
                  description: Driver is the name of the device's kernel driver.
                  type: string
                name:
                  description: Name is the interface name, or the PCI address if the
                    device has no interface on the node.
                  type: string
                pciAddress:
                  description: PCIAddress is the device's PCI address.
                  type: string
                settings:
                  description: Settings lists the result for each setting that a profile
                    defines for the device.
                  items:
                    description: NetworkSettingState reports the result of applying
                      one setting.
                    properties:
                      evidence:
                        description: Evidence contains the measurement results if
                          a measurement determined the value.
                        properties:
                          better:
                            description: 'Better is the offload setting that performed
                              better: on or off.'
                            type: string
                          "off":
                            description: Off is the cost with the offload turned off.
                            properties:
                              cpuMillisecondsPerGB:
                                description: CPUMillisecondsPerGB is the combined
                                  CPU time of the sender and the receiver, in milliseconds
                                  per 10^9 bytes.
                                format: int64
                                type: integer
                              megabitsPerSecond:
                                description: MegabitsPerSecond is the throughput of
                                  the transfer, in Mbit/s.
                                format: int64
                                type: integer
                            required:
                            - cpuMillisecondsPerGB
                            - megabitsPerSecond
                            type: object
                          "on":
                            description: On is the cost with the offload turned on.
                            properties:
                              cpuMillisecondsPerGB:
                                description: CPUMillisecondsPerGB is the combined
                                  CPU time of the sender and the receiver, in milliseconds
                                  per 10^9 bytes.
                                format: int64
                                type: integer
                              megabitsPerSecond:
                                description: MegabitsPerSecond is the throughput of
                                  the transfer, in Mbit/s.
                                format: int64
                                type: integer
                            required:
                            - cpuMillisecondsPerGB
                            - megabitsPerSecond
                            type: object
                          peer:
                            description: Peer is the overlay network address of the
                              node that received the test data.
                            type: string
                        required:
                        - better
                        - "off"
                        - "on"
                        - peer
                        type: object
                      is:
                        description: Is is the current value on the device.
                        type: string
                      outcome:
                        description: 'Outcome is the result of applying the setting:
                          AlreadyOk, Applied, NotApplicable, Refused or Drifted.'
                        enum:
                        - AlreadyOk
                        - Applied
                        - NotApplicable
                        - Refused
                        - Drifted
                        type: string
                      profile:
                        description: Profile is the name of the NetworkProfile that
                          defines the setting.
                        type: string
                      reason:
                        description: Reason explains the outcome.
                        type: string
                      setting:
                        description: Setting is the path of the setting in the profile's
                          spec.settings, such as rings.rx.
                        type: string
                      wanted:
                        description: Wanted is the desired value that the profile
                          resolves to for this device.
                        type: string
                    required:
                    - outcome
                    - profile
                    - setting
                    type: object
                  type: array
                  x-kubernetes-list-type: atomic
                tunnel:
                  description: Tunnel describes the tunnel. It is set only for tunnel
                    devices.
                  properties:
                    network:
                      description: |-
                        Network is the overlay network that the tunnel belongs to: flannel, calico, cilium, or vxlan for any other
                        network.
                      type: string
                    port:
                      description: Port is the UDP port of the tunnel.
                      format: int32
                      type: integer
                    underlay:
                      description: Underlay is the name of the device that carries
                        the tunnel's packets.
                      type: string
                  required:
                  - network
                  type: object
              required:
              - name
              type: object
            type: array
            x-kubernetes-list-map-keys:
            - name
            x-kubernetes-list-type: map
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
          problem:
            description: Problem describes the error that prevents the node from applying
              the profiles.
            type: string
          summary:
            description: Summary gives the number of settings for each outcome.
            type: string
        type: object
    served: true
    storage: true
    subresources: {}
