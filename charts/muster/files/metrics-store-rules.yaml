# The metrics store discovers nodes, Muster's pods and the pods of LightVMs, and reads the metrics of kubelets and Muster.
- apiGroups: [""]
  resources: [nodes, pods]
  verbs: [list, watch]
- apiGroups: [""]
  resources: [nodes/metrics]
  verbs: [get]
- nonResourceURLs: [/metrics]
  verbs: [get]
