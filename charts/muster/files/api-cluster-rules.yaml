# Cluster-wide permissions of muster-api's own service account. It reads jobs, the reasons why pods wait, the usage of
# pods and queues, and namespaces with their queues. All other requests use the caller's token.
# generated for jobs: verbs: [list, watch]
- {apiGroups: [""], resources: [pods], verbs: [list, watch]}
- {apiGroups: [batch], resources: [cronjobs, jobs], verbs: [list, watch]}
- {apiGroups: [jobset.x-k8s.io], resources: [jobsets], verbs: [list, watch]}
- {apiGroups: [kubeflow.org], resources: [pytorchjobs, tfjobs], verbs: [list, watch]}
- {apiGroups: [ray.io], resources: [rayjobs], verbs: [list, watch]}
- {apiGroups: [sparkoperator.k8s.io], resources: [scheduledsparkapplications, sparkapplications], verbs: [list, watch]}
- {apiGroups: [trainer.kubeflow.org], resources: [trainjobs], verbs: [list, watch]}
# end
- apiGroups: [""]
  resources: [namespaces, events]
  verbs: [list, watch]
- apiGroups: [visibility.muster.sh]
  resources: [queues]
  verbs: [list]
# Usage is billed to the queue that a pod's group names, if the namespace may use that queue.
- apiGroups: [scheduling.volcano.sh]
  resources: [queues, podgroups]
  verbs: [list, watch]
- apiGroups: [scheduling.k8s.io, scheduling.x-k8s.io]
  resources: [podgroups]
  verbs: [list, watch]
# Usage includes GPUs that are allocated through resource claims.
- apiGroups: [resource.k8s.io]
  resources: [resourceclaims, resourceslices, deviceclasses]
  verbs: [list, watch]
# Usage is billed to the user who created a workload.
- apiGroups: [muster.sh]
  resources: [notebooks, lightvms, microservices]
  verbs: [list, watch]
# Usage is billed to the flavor that matches the labels of a pod's node.
- apiGroups: [muster.sh]
  resources: [flavors]
  verbs: [list, watch]
- apiGroups: [""]
  resources: [nodes]
  verbs: [list, watch]
