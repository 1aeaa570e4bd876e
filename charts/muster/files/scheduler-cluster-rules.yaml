# What muster-scheduler may do in every namespace. It starts from the role of
# kube-scheduler itself, on whose code it is built. Nothing here is templated,
# so that other tools than Helm can apply it as it is.

# Nodes, and pods to place on them. Preemption deletes pods.
- apiGroups: [""]
  resources: [nodes]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch, delete]
- apiGroups: [""]
  resources: [pods/binding]
  verbs: [create]
# Members of a gang that goes, and those that are moved, are evicted: no disruption
# budget is overrun before its time.
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
- apiGroups: [""]
  resources: [pods/status]
  verbs: [patch, update]
- apiGroups: ["", events.k8s.io]
  resources: [events]
  verbs: [create, patch, update]

# Settings of Spark applications: single ConfigMaps that a driver pod names.
# They are not listed and not watched.
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get]
# What changes the size of pods that are still to be created.
- apiGroups: [""]
  resources: [limitranges]
  verbs: [list, watch]
- apiGroups: [node.k8s.io]
  resources: [runtimeclasses]
  verbs: [list, watch]

# The scheduler's own memory of the room that it holds.
- apiGroups: [muster.sh]
  resources: [reservations]
  verbs: [get, list, create, update, delete]

# Gangs by PodGroup: Kubernetes' own, that of the coscheduling plugin, and
# Volcano's, where the cluster has them. The definitions of the last two tell when
# that begins and ends. The status of Volcano's is written through the main resource
# where its definition has no status subresource.
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: [podgroups.scheduling.volcano.sh, podgroups.scheduling.x-k8s.io]
  verbs: [get, list, watch]
- apiGroups: [scheduling.k8s.io, scheduling.x-k8s.io]
  resources: [podgroups]
  verbs: [get, list, watch]
- apiGroups: [scheduling.k8s.io, scheduling.x-k8s.io]
  resources: [podgroups/status]
  verbs: [patch]
# The priority that a PodGroup of Volcano's names.
- apiGroups: [scheduling.k8s.io]
  resources: [priorityclasses]
  verbs: [list, watch]
- apiGroups: [scheduling.volcano.sh]
  resources: [podgroups]
  verbs: [get, list, watch, patch]
- apiGroups: [scheduling.volcano.sh]
  resources: [podgroups/status]
  verbs: [patch]

# Which scheduler a job names whose operator creates no pod before its PodGroup has a phase.
- apiGroups: [batch.volcano.sh]
  resources: [jobs]
  verbs: [get]
- apiGroups: [kubeflow.org]
  resources: [jaxjobs, mpijobs, paddlejobs, pytorchjobs, tfjobs, xgboostjobs]
  verbs: [get]

# The controllers of pods: how many pods a Job still needs, whether a DaemonSet exists, and the
# annotation group-min-member. ReplicaSets and StatefulSets are below.
- apiGroups: [batch]
  resources: [jobs]
  verbs: [get, list, watch]
- apiGroups: [apps]
  resources: [daemonsets]
  verbs: [get, list, watch]

# Whether Volcano's scheduler runs, where pods that name it are served here.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [volcano]
  verbs: [list]

# Tenants' queues. Which one a namespace charges its label says: namespaces are below.
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: [queues.scheduling.volcano.sh]
  verbs: [get, list, watch]
# What a queue has, and what is wrong with it, is told on its status alone.
- apiGroups: [scheduling.volcano.sh]
  resources: [queues]
  verbs: [get, list, watch]
- apiGroups: [scheduling.volcano.sh]
  resources: [queues/status]
  verbs: [update]

# NUMA zones that nodes report, and parts of the network, where the cluster has them.
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: [noderesourcetopologies.topology.node.k8s.io, numatopologies.nodeinfo.volcano.sh, hypernodes.topology.volcano.sh]
  verbs: [get, list, watch]
- apiGroups: [topology.volcano.sh]
  resources: [hypernodes]
  verbs: [get, list, watch]
- apiGroups: [topology.node.k8s.io]
  resources: [noderesourcetopologies]
  verbs: [get, list, watch]
- apiGroups: [nodeinfo.volcano.sh]
  resources: [numatopologies]
  verbs: [get, list, watch]

# The capacity of a RayJob is released when its cluster has been deleted.
- apiGroups: [ray.io]
  resources: [rayclusters]
  verbs: [get]

# What the stock plugins of kube-scheduler look at: spreading by owner,
# disruption budgets, namespaces of pod affinity.
- apiGroups: [""]
  resources: [services, replicationcontrollers, namespaces]
  verbs: [get, list, watch]
- apiGroups: [apps]
  resources: [replicasets, statefulsets]
  verbs: [get, list, watch]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch]

# Volumes: kube-scheduler chooses them together with the node.
- apiGroups: [""]
  resources: [persistentvolumeclaims, persistentvolumes]
  verbs: [get, list, watch, patch, update]
- apiGroups: [storage.k8s.io]
  resources: [storageclasses, csinodes, csidrivers, csistoragecapacities, volumeattachments]
  verbs: [get, list, watch]

# Dynamic resource allocation.
- apiGroups: [resource.k8s.io]
  resources: [deviceclasses, resourceslices, devicetaintrules]
  verbs: [get, list, watch]
- apiGroups: [resource.k8s.io]
  resources: [resourceclaimtemplates]
  verbs: [list, watch]
- apiGroups: [resource.k8s.io]
  resources: [resourceclaims]
  verbs: [get, list, watch, create, delete, patch, update]
- apiGroups: [resource.k8s.io]
  resources: [resourceclaims/status]
  verbs: [get, list, watch, patch, update]
- apiGroups: [resource.k8s.io]
  resources: [resourceclaims/binding]
  verbs: [patch, update]
- apiGroups: [""]
  resources: [pods/finalizers]
  verbs: [update]

# By which certificates the API server knows the replicas, and they each other.
- apiGroups: [apiregistration.k8s.io]
  resources: [apiservices]
  resourceNames: [v1alpha1.visibility.muster.sh]
  verbs: [get, list, watch, update]

# Who may read the scheduler's metrics, and what of its API. These creates change nothing.
- apiGroups: [authentication.k8s.io]
  resources: [tokenreviews]
  verbs: [create]
- apiGroups: [authorization.k8s.io]
  resources: [subjectaccessreviews]
  verbs: [create]
