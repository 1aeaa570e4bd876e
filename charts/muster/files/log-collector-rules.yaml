# The collector watches the pods on its node, because log lines are searched by pod labels.
- apiGroups: [""]
  resources: [pods]
  verbs: [list, watch]
