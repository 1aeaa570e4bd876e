# What muster-operators may do in every namespace whose jobs they look after. Nothing here is
# templated, so that other tools than Helm can apply it as it is. What only some installations
# need is in operators-secret-, -tensorflow- and -ingress-rules.yaml, and what is of no namespace
# in operators-global-rules.yaml.

# SparkApplications are watched; one that says so is deleted when its time is over. A
# ScheduledSparkApplication has them created at its times, and deleted when they are old.
# The server of a SparkConnect is one, too, which follows its edits. How far an
# application has come is an annotation of it.
- apiGroups: [sparkoperator.k8s.io]
  resources: [sparkapplications]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [sparkoperator.k8s.io]
  resources: [scheduledsparkapplications, sparkconnects]
  verbs: [get, list, watch]
- apiGroups: [sparkoperator.k8s.io]
  resources: [sparkapplications/status, scheduledsparkapplications/status, sparkconnects/status]
  verbs: [update]
- apiGroups: [sparkoperator.k8s.io]
  resources: [sparkapplications/finalizers, scheduledsparkapplications/finalizers, sparkconnects/finalizers]
  verbs: [update]

# What is made for a job.
- apiGroups: [""]
  resources: [pods, services]
  verbs: [get, list, watch, create, delete]
# What runs beside a Spark that has ended is stopped by a deadline of its pod.
- apiGroups: [""]
  resources: [pods]
  verbs: [patch]
# Whether quotas have room for the executors of a driver, before it takes some of it.
- apiGroups: [""]
  resources: [resourcequotas]
  verbs: [list]
# What a driver of Spark owns, and takes with it. None of it is read.
- apiGroups: [""]
  resources: [configmaps, persistentvolumeclaims]
  verbs: [create]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [create]
# If the default service account may not create pods, a driver that names no account gets an account that
# may, with the image pull secrets of the default account.
- apiGroups: [authorization.k8s.io]
  resources: [localsubjectaccessreviews]
  verbs: [create]
- apiGroups: [""]
  resources: [serviceaccounts]
  verbs: [create]
- apiGroups: [""]
  resources: [serviceaccounts]
  resourceNames: [default]
  verbs: [get]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [rolebindings]
  verbs: [create]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterroles]
  resourceNames: [muster-spark-driver]
  verbs: [bind]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create, patch, update]
