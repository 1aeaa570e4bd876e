# Permissions of muster-operators in every namespace that it watches. This file is not a template, so tools other than
# Helm can apply it. Optional permissions are in the other operators-*-rules.yaml files, and cluster-scoped permissions
# are in operators-global-rules.yaml.

# The operators watch SparkApplications, record their progress in an annotation, and delete them when their time to live
# expires. They create the runs of ScheduledSparkApplications and delete old runs. The server of a SparkConnect is also
# a SparkApplication, which is updated when the SparkConnect changes.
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

# The pods and Services of jobs.
- apiGroups: [""]
  resources: [pods, services]
  verbs: [get, list, watch, create, delete]
# After Spark exits, the operators set a deadline on the pod to stop its sidecars. They also annotate pods.
- apiGroups: [""]
  resources: [pods]
  verbs: [patch]
# The end of a failed driver's log shows the cause. The pod's status has only 2 KiB of it.
- apiGroups: [""]
  resources: [pods/log]
  verbs: [get]
# Before an edit stops a driver, the scheduler checks that the new run could start. The request stores nothing.
- apiGroups: [visibility.muster.sh]
  resources: [whatifs]
  verbs: [create]
# An edit must not name a missing claim.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get]
# The kubelet reports a volume that cannot be mounted, and some evictions, only in an event.
- apiGroups: [""]
  resources: [events]
  verbs: [list, watch]
# Before a driver uses any quota, the operators check that ResourceQuotas also allow its executors.
- apiGroups: [""]
  resources: [resourcequotas]
  verbs: [list]
# Objects that a Spark driver owns and that are deleted with it.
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

# Pods claim their GPU shares through templates.
- apiGroups: [resource.k8s.io]
  resources: [resourceclaimtemplates]
  verbs: [get, create]
