# With queues.identifyUsers, the scheduler reads the submitters of workloads, once a queue has a setting for users.
# generated for all: verbs: [list, watch]
- {apiGroups: [""], resources: [pods], verbs: [list, watch]}
- {apiGroups: [batch], resources: [cronjobs, jobs], verbs: [list, watch]}
- {apiGroups: [jobset.x-k8s.io], resources: [jobsets], verbs: [list, watch]}
- {apiGroups: [kubeflow.org], resources: [pytorchjobs, tfjobs], verbs: [list, watch]}
- {apiGroups: [muster.sh], resources: [lightvms, microservices, notebooks], verbs: [list, watch]}
- {apiGroups: [ray.io], resources: [rayjobs], verbs: [list, watch]}
- {apiGroups: [sparkoperator.k8s.io], resources: [scheduledsparkapplications, sparkapplications, sparkconnects], verbs: [list, watch]}
- {apiGroups: [trainer.kubeflow.org], resources: [trainjobs], verbs: [list, watch]}
# end
- {apiGroups: [ray.io], resources: [rayclusters], verbs: [list, watch]}
- {apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [list, watch]}
