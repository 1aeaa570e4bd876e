# Additional cluster-wide permissions of muster-operators if node quarantine is enabled. The admission policy in
# quarantine-policy.yaml limits the changes to one taint and one annotation.
- apiGroups: [""]
  resources: [nodes]
  verbs: [list, watch, patch]
