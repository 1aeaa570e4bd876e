# Additional permissions of muster-operators in its own namespace if node quarantine is enabled: the evidence and the probe pods.
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [muster-operators-quarantine]
  verbs: [get, update]
- apiGroups: [""]
  resources: [pods]
  verbs: [list, watch, create, delete]
