# Nodes report the capacity that they lend in ColocationStates.
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: [colocationstates.muster.sh]
  verbs: [get, list, watch]
- apiGroups: [muster.sh]
  resources: [colocationstates]
  verbs: [get, list, watch]
