# Additional permissions of muster-operators if the alerts controller is enabled.

# The controller watches AlertRules, and records their state and their notifications in the status.
- apiGroups: [muster.sh]
  resources: [alertrules]
  verbs: [get, list, watch]
- apiGroups: [muster.sh]
  resources: [alertrules/status]
  verbs: [update]

# The controller exports the series that relate pods to workloads, for every kind of workload.
- apiGroups: [muster.sh]
  resources: [notebooks, microservices, lightvms]
  verbs: [get, list, watch]
- apiGroups: [batch]
  resources: [jobs, cronjobs]
  verbs: [get, list, watch]
- apiGroups: [kubeflow.org]
  resources: [tfjobs, pytorchjobs]
  verbs: [get, list, watch]
- apiGroups: [ray.io]
  resources: [rayjobs]
  verbs: [get, list, watch]
- apiGroups: [jobset.x-k8s.io]
  resources: [jobsets]
  verbs: [get, list, watch]
