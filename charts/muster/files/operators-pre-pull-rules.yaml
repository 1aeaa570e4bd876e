# Additional cluster-wide permissions of muster-operators if image pre-pull is enabled.

# The controller watches ImagePulls, and records their progress in the status.
- apiGroups: [muster.sh]
  resources: [imagepulls]
  verbs: [get, list, watch]
- apiGroups: [muster.sh]
  resources: [imagepulls/status]
  verbs: [patch]

# Before a pull, the controller checks the node's images and its DiskPressure condition.
- apiGroups: [""]
  resources: [nodes]
  verbs: [get]
