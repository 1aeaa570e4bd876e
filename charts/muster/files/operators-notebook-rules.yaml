# What muster-operators may do besides where they run Notebooks.

# Notebooks are watched. One that was idle, or could not start, is told to stay stopped.
- apiGroups: [muster.sh]
  resources: [notebooks]
  verbs: [get, list, watch, patch]
- apiGroups: [muster.sh]
  resources: [notebooks/status]
  verbs: [update]
# Owners of what is created, where the API server checks who may say so.
- apiGroups: [muster.sh]
  resources: [notebooks/finalizers]
  verbs: [update]

# Whether a home is there. Claims are not read.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [patch]

# Notebooks with Spark run as an account that may create executors in its namespace.
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterroles]
  resourceNames: [muster-notebook-spark]
  verbs: [bind]
