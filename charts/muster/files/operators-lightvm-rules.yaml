# Additional permissions of muster-operators if the LightVM controller is enabled.

# The controller watches LightVMs, and marks a LightVM as stopped if it was powered off or failed to start.
- apiGroups: [muster.sh]
  resources: [lightvms]
  verbs: [get, list, watch, patch]
- apiGroups: [muster.sh]
  resources: [lightvms/status]
  verbs: [update]
# Needed to set owner references if the API server enforces permissions for them.
- apiGroups: [muster.sh]
  resources: [lightvms/finalizers]
  verbs: [update]

# The controller changes the CPU, memory, disk size and exposed ports of a running LightVM. It does not read the disk's
# claim.
- apiGroups: [""]
  resources: [pods/resize, persistentvolumeclaims, services]
  verbs: [patch]

# A LightVM with spec.disruptionBudget has a PodDisruptionBudget.
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, delete]

# A LightVM reports the result of its first-start script on its console, which is the log of its pod.
- apiGroups: [""]
  resources: [pods/log]
  verbs: [get]

# Before a LightVM grows, a what-if request to the scheduler checks the queue's quota. The request stores nothing.
- apiGroups: [visibility.muster.sh]
  resources: [gangs]
  verbs: [get]
- apiGroups: [visibility.muster.sh]
  resources: [whatifs]
  verbs: [create]
