# muster-node labels its Node, which also owns the report of its NUMA zones, and requests evictions in an annotation.
# An admission policy denies changes to other nodes, to other labels and to the spec.
- apiGroups: [""]
  resources: [nodes]
  verbs: [get, patch]
# muster-node reads the kubelet's policies from the kubelet's configuration.
- apiGroups: [""]
  resources: [nodes/configz]
  verbs: [get]
- apiGroups: [topology.node.k8s.io]
  resources: [noderesourcetopologies]
  verbs: [get, create, update]
# muster-node reports unhealthy GPUs on the node and on the pods that use them.
- apiGroups: [""]
  resources: [pods]
  verbs: [get]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create]
# Authentication and authorization of requests for metrics.
- apiGroups: [authentication.k8s.io]
  resources: [tokenreviews]
  verbs: [create]
- apiGroups: [authorization.k8s.io]
  resources: [subjectaccessreviews]
  verbs: [create]
