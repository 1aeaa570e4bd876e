# What muster-operators may do that is of no namespace.

# An application may name a queue by YuniKorn's path, which may be a queue's name, too.
- apiGroups: [scheduling.volcano.sh]
  resources: [queues]
  verbs: [get]

# A job's default start timeout is on its queue, which its namespace may name.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get]

# After a LightVM grows, the operators wait until the scheduler has charged its queue.
- apiGroups: [visibility.muster.sh]
  resources: [queues]
  verbs: [get]

# Addresses that stay with LightVMs. Those that are kept are Muster's own memory.
- apiGroups: [muster.sh]
  resources: [ippools]
  verbs: [get, list, watch]
- apiGroups: [muster.sh]
  resources: [ippools/status]
  verbs: [update]
- apiGroups: [muster.sh]
  resources: [ipreservations]
  verbs: [get, list, watch, create, update, delete]

# Who may read the operators' metrics. These creates change nothing.
- apiGroups: [authentication.k8s.io]
  resources: [tokenreviews]
  verbs: [create]
- apiGroups: [authorization.k8s.io]
  resources: [subjectaccessreviews]
  verbs: [create]
