# Permissions for jobs, for users who may edit a namespace. Only the operators write job status, and only administrators
# manage queues and reservations.
# generated for custom: verbs: [get, list, watch, create, update, patch, delete, deletecollection]
- {apiGroups: [jobset.x-k8s.io], resources: [jobsets], verbs: [get, list, watch, create, update, patch, delete, deletecollection]}
- {apiGroups: [kubeflow.org], resources: [pytorchjobs, tfjobs], verbs: [get, list, watch, create, update, patch, delete, deletecollection]}
- {apiGroups: [muster.sh], resources: [lightvms, microservices, notebooks], verbs: [get, list, watch, create, update, patch, delete, deletecollection]}
- {apiGroups: [ray.io], resources: [rayjobs], verbs: [get, list, watch, create, update, patch, delete, deletecollection]}
- {apiGroups: [sparkoperator.k8s.io], resources: [scheduledsparkapplications, sparkapplications, sparkconnects], verbs: [get, list, watch, create, update, patch, delete, deletecollection]}
- {apiGroups: [trainer.kubeflow.org], resources: [trainjobs], verbs: [get, list, watch, create, update, patch, delete, deletecollection]}
# end
- apiGroups: [muster.sh]
  resources: [microservices/scale, alertrules]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
