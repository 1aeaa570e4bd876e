# The permissions of MetalLB's controller and speakers, in the whole cluster and in MetalLB's namespace.
controller:
  cluster:
    - {apiGroups: [""], resources: [services, namespaces], verbs: [get, list, watch]}
    - {apiGroups: [""], resources: [services/status], verbs: [update]}
    - {apiGroups: [""], resources: [events], verbs: [create, patch]}
    - {apiGroups: [metallb.io], resources: [configurationstates], verbs: [list, watch]}
  namespace:
    - {apiGroups: [""], resources: [pods], verbs: [get]}
    # The controller creates the key with which the speakers encrypt their messages. Its Deployment owns that Secret.
    - {apiGroups: [""], resources: [secrets], verbs: [list, create]}
    - {apiGroups: [apps], resources: [deployments], verbs: [get]}
    - {apiGroups: [metallb.io], resources: [ipaddresspools, communities], verbs: [get, list, watch]}
    - {apiGroups: [metallb.io], resources: [ipaddresspools/status], verbs: [update]}
    - {apiGroups: [metallb.io], resources: [configurationstates, configurationstates/status], verbs: [get, create, update, patch]}
speaker:
  cluster:
    - {apiGroups: [""], resources: [services, nodes, namespaces], verbs: [get, list, watch]}
    - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}
    - {apiGroups: [""], resources: [events], verbs: [create, patch]}
    - {apiGroups: [metallb.io], resources: [configurationstates, servicel2statuses], verbs: [list, watch]}
  namespace:
    - {apiGroups: [""], resources: [pods], verbs: [get, list]}
    - {apiGroups: [""], resources: [secrets, configmaps], verbs: [get, list, watch]}
    - apiGroups: [metallb.io]
      resources: [ipaddresspools, l2advertisements, bgpadvertisements, bgppeers, bfdprofiles, communities, servicebgpstatuses]
      verbs: [get, list, watch]
    - apiGroups: [metallb.io]
      resources:
        [configurationstates, configurationstates/status, servicel2statuses, servicel2statuses/status, servicebgpstatuses, servicebgpstatuses/status]
      verbs: [get, create, update, patch, delete]
