# Cluster-wide permissions of muster-scheduler. They extend the role of kube-scheduler, on whose code it is built. This
# file is not a template, so tools other than Helm can apply it.

# The scheduler binds pods to nodes. Preemption deletes pods.
- apiGroups: [""]
  resources: [nodes]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch, delete]
- apiGroups: [""]
  resources: [pods/binding]
  verbs: [create]
# The scheduler stops and moves gang members through the Eviction API, so that PodDisruptionBudgets are respected until
# they time out.
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
- apiGroups: [""]
  resources: [pods/status]
  verbs: [patch, update]
- apiGroups: ["", events.k8s.io]
  resources: [events]
  verbs: [create, patch, update]

# The scheduler reads a Spark application's settings from the ConfigMap that its driver pod names. It does not list or
# watch ConfigMaps.
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get]
# These objects change the resource requests of pods that do not exist yet.
- apiGroups: [""]
  resources: [limitranges]
  verbs: [list, watch]
- apiGroups: [node.k8s.io]
  resources: [runtimeclasses]
  verbs: [list, watch]

# The scheduler records the capacity that it has reserved in Reservations.
- apiGroups: [muster.sh]
  resources: [reservations]
  verbs: [get, list, create, update, delete]

# Gangs can be declared with the PodGroups of Kubernetes, the coscheduling plugin or Volcano. The scheduler watches the
# last two CRDs to notice when they are installed or removed. If Volcano's CRD has no status subresource, the scheduler
# writes the status through the main resource.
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
# A Volcano PodGroup can name a PriorityClass.
- apiGroups: [scheduling.k8s.io]
  resources: [priorityclasses]
  verbs: [list, watch]
- apiGroups: [scheduling.volcano.sh]
  resources: [podgroups]
  verbs: [get, list, watch, patch]
- apiGroups: [scheduling.volcano.sh]
  resources: [podgroups/status]
  verbs: [patch]

# Some operators create no pods until the PodGroup has a phase. The scheduler reads their jobs to find the scheduler
# name.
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

# If Muster serves the scheduler name volcano, it checks whether Volcano's scheduler is also running.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [volcano]
  verbs: [list]

# The queues of tenants. A label on each namespace selects its queue; the rule for namespaces is below.
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: [queues.scheduling.volcano.sh]
  verbs: [get, list, watch]
# The scheduler reports a queue's usage and problems, and writes only the status.
- apiGroups: [scheduling.volcano.sh]
  resources: [queues]
  verbs: [get, list, watch]
- apiGroups: [scheduling.volcano.sh]
  resources: [queues/status]
  verbs: [update]

# The flavors of nodes, and their maintenance windows and reservations.
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: [flavors.muster.sh, nodewindows.muster.sh]
  verbs: [get, list, watch]
- apiGroups: [muster.sh]
  resources: [flavors, nodewindows]
  verbs: [get, list, watch]
- apiGroups: [muster.sh]
  resources: [nodewindows/status]
  verbs: [patch]

# The NUMA zones that nodes report, and the network topology, if their CRDs are installed.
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

# Inputs of kube-scheduler's built-in plugins: pod owners for spreading, PodDisruptionBudgets, and namespaces for pod
# affinity.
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

# The APIService holds the certificates that the API server and the other replicas use to verify a replica.
- apiGroups: [apiregistration.k8s.io]
  resources: [apiservices]
  resourceNames: [v1alpha1.visibility.muster.sh]
  verbs: [get, list, watch, update]

# Authentication and authorization of requests for metrics and the visibility API. Creating a review stores nothing.
- apiGroups: [authentication.k8s.io]
  resources: [tokenreviews]
  verbs: [create]
- apiGroups: [authorization.k8s.io]
  resources: [subjectaccessreviews]
  verbs: [create]
