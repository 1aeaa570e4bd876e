# Permissions for users of the visibility API. The scheduler itself decides which gangs each caller may see.
- apiGroups: [visibility.muster.sh]
  resources: [gangs, queues, nodes, windows]
  verbs: [get, list]
- apiGroups: [visibility.muster.sh]
  resources: [whatifs, windows]
  verbs: [create]
# Users name flavors in their jobs.
- apiGroups: [muster.sh]
  resources: [flavors]
  verbs: [get, list]
