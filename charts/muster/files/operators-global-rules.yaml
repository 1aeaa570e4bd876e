# Cluster-scoped permissions of muster-operators.

# An application can name its queue with a YuniKorn path, which can also be the name of a Queue.
- apiGroups: [scheduling.volcano.sh]
  resources: [queues]
  verbs: [get]

# A job's default start timeout is set on its queue, and the namespace can select that queue.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get]

# Spark defaults are in job namespaces and in kube-public.
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [muster-spark-defaults]
  verbs: [get]

# An edit of an application may name an unbound claim only if the claim's class waits for a pod.
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [get]

# After a LightVM grows, the operators wait until the scheduler has charged its queue. They list the queues' timeouts for
# idle GPUs.
- apiGroups: [visibility.muster.sh]
  resources: [queues]
  verbs: [get, list]

# Fixed IP addresses of LightVMs. Muster records the assigned addresses in IPReservations.
- apiGroups: [muster.sh]
  resources: [ippools]
  verbs: [get, list, watch]
- apiGroups: [muster.sh]
  resources: [ippools/status]
  verbs: [update]
- apiGroups: [muster.sh]
  resources: [ipreservations]
  verbs: [get, list, watch, create, update, delete]

# Authentication and authorization of requests for metrics. Creating a review stores nothing.
- apiGroups: [authentication.k8s.io]
  resources: [tokenreviews]
  verbs: [create]
- apiGroups: [authorization.k8s.io]
  resources: [subjectaccessreviews]
  verbs: [create]
