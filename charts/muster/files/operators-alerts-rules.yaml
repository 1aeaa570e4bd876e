# Additional permissions of muster-operators if the alerts controller is enabled.

# The controller watches AlertRules, and records their state and their notifications in the status.
- apiGroups: [muster.sh]
  resources: [alertrules]
  verbs: [get, list, watch]
- apiGroups: [muster.sh]
  resources: [alertrules/status]
  verbs: [update]

# The controller exports the series that relate pods to workloads, for every kind of workload.
# generated for all: verbs: [get, list, watch]
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
- {apiGroups: [batch], resources: [cronjobs, jobs], verbs: [get, list, watch]}
- {apiGroups: [jobset.x-k8s.io], resources: [jobsets], verbs: [get, list, watch]}
- {apiGroups: [kubeflow.org], resources: [pytorchjobs, tfjobs], verbs: [get, list, watch]}
- {apiGroups: [muster.sh], resources: [lightvms, microservices, notebooks], verbs: [get, list, watch]}
- {apiGroups: [ray.io], resources: [rayjobs], verbs: [get, list, watch]}
- {apiGroups: [sparkoperator.k8s.io], resources: [scheduledsparkapplications, sparkapplications, sparkconnects], verbs: [get, list, watch]}
- {apiGroups: [trainer.kubeflow.org], resources: [trainjobs], verbs: [get, list, watch]}
# end
