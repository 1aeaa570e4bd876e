# Permissions for jobs, for users who may view a namespace.
# generated for custom: verbs: [get, list, watch]
- {apiGroups: [jobset.x-k8s.io], resources: [jobsets], verbs: [get, list, watch]}
- {apiGroups: [kubeflow.org], resources: [pytorchjobs, tfjobs], verbs: [get, list, watch]}
- {apiGroups: [muster.sh], resources: [lightvms, microservices, notebooks], verbs: [get, list, watch]}
- {apiGroups: [ray.io], resources: [rayjobs], verbs: [get, list, watch]}
- {apiGroups: [sparkoperator.k8s.io], resources: [scheduledsparkapplications, sparkapplications, sparkconnects], verbs: [get, list, watch]}
- {apiGroups: [trainer.kubeflow.org], resources: [trainjobs], verbs: [get, list, watch]}
# end
- {apiGroups: [muster.sh], resources: [alertrules], verbs: [get, list, watch]}
# Clients such as Airflow read the subresource, which returns the same object.
# generated for custom/status: verbs: [get]
- {apiGroups: [jobset.x-k8s.io], resources: [jobsets/status], verbs: [get]}
- {apiGroups: [kubeflow.org], resources: [pytorchjobs/status, tfjobs/status], verbs: [get]}
- {apiGroups: [muster.sh], resources: [lightvms/status, microservices/status, notebooks/status], verbs: [get]}
- {apiGroups: [ray.io], resources: [rayjobs/status], verbs: [get]}
- {apiGroups: [sparkoperator.k8s.io], resources: [scheduledsparkapplications/status, sparkapplications/status, sparkconnects/status], verbs: [get]}
- {apiGroups: [trainer.kubeflow.org], resources: [trainjobs/status], verbs: [get]}
# end
