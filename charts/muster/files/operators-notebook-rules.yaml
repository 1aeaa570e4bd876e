# Additional permissions of muster-operators if the Notebook controller is enabled.

# The controller watches Notebooks, and marks a Notebook as stopped if it was idle or failed to start.
- apiGroups: [muster.sh]
  resources: [notebooks]
  verbs: [get, list, watch, patch]
- apiGroups: [muster.sh]
  resources: [notebooks/status]
  verbs: [update]
# Needed to set owner references if the API server enforces permissions for them.
- apiGroups: [muster.sh]
  resources: [notebooks/finalizers]
  verbs: [update]

# The controller uses a patch to check whether a home volume exists. It cannot read claims.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [patch]

# Notebooks with Spark run as an account that may create executors in its namespace.
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterroles]
  resourceNames: [muster-notebook-spark]
  verbs: [bind]
