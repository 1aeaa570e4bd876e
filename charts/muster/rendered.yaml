apiVersion: v1
kind: ResourceQuota
metadata:
  name: muster-scheduler
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/instance: muster
spec:
  hard:
    pods: "1000000"
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values: ["system-cluster-critical"]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: muster-scheduler
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/instance: muster
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: muster
      app.kubernetes.io/component: scheduler
      app.kubernetes.io/instance: muster
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: muster-operators
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: operators
    app.kubernetes.io/instance: muster
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: muster
      app.kubernetes.io/component: operators
      app.kubernetes.io/instance: muster
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: muster-operators
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: operators
    app.kubernetes.io/instance: muster
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: muster-scheduler
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/instance: muster
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: muster-operators
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: operators
    app.kubernetes.io/instance: muster
data:
  operators.yaml: |
    apiVersion: config.muster.sh/v1alpha1
    kind: OperatorsConfiguration
    leaderElection:
      resourceNamespace: muster
    lightVMs:
      image: muster.local/muster:local
      machineImage: ""
      runtimeClassName: muster-lightvm
      schedulerName: muster
    microservices:
      prometheus:
        checks:
          envoy:
            atLeast: "0.99"
            query: 1 - (sum(rate(envoy_cluster_upstream_rq_xx{envoy_cluster_name=~"httproute/{{namespace}}/{{name}}/rule/0{{backend}}",envoy_response_code_class="5"}[{{seconds}}s]))
              or vector(0)) / sum(rate(envoy_cluster_upstream_rq_xx{envoy_cluster_name=~"httproute/{{namespace}}/{{name}}/rule/0{{backend}}"}[{{seconds}}s]))
          traefik:
            atLeast: "0.99"
            query: 1 - (sum(rate(traefik_service_requests_total{service=~"(httproute-.+-[0-9a-f]{20}-svc-)?{{namespace}}-{{service}}-(http-)?[0-9]+@kubernetesgateway",code=~"5.."}[{{seconds}}s]))
              or vector(0)) / sum(rate(traefik_service_requests_total{service=~"(httproute-.+-[0-9a-f]{20}-svc-)?{{namespace}}-{{service}}-(http-)?[0-9]+@kubernetesgateway"}[{{seconds}}s]))
        onMissingData: Continue
        ownQueries: false
        url: ""
      schedulerName: muster
    notebooks:
      idleTimeout: 2h
      image: muster.local/muster:local
      profiles: {}
      schedulerName: muster
    serving:
      bindAddress: 0.0.0.0
    spark:
      schedulerName: muster
    tensorFlow:
      schedulerName: muster
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: muster-scheduler
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/instance: muster
data:
  scheduler.yaml: |
    apiVersion: config.muster.sh/v1alpha1
    kind: SchedulerConfiguration
    leaderElection:
      resourceNamespace: muster
    schedulerName: muster
    serving:
      bindAddress: 0.0.0.0
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-jobs-edit
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: jobs
    app.kubernetes.io/instance: muster
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
- apiGroups: [kubeflow.org]
  resources: [tfjobs, pytorchjobs]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
- apiGroups: [ray.io]
  resources: [rayjobs]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
- apiGroups: [jobset.x-k8s.io]
  resources: [jobsets]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
- apiGroups: [sparkoperator.k8s.io]
  resources: [sparkapplications, scheduledsparkapplications, sparkconnects]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
- apiGroups: [muster.sh]
  resources: [notebooks, lightvms, microservices, microservices/scale, alertrules]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-jobs-view
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: jobs
    app.kubernetes.io/instance: muster
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
- apiGroups: [kubeflow.org]
  resources: [tfjobs, pytorchjobs]
  verbs: [get, list, watch]
- apiGroups: [ray.io]
  resources: [rayjobs]
  verbs: [get, list, watch]
- apiGroups: [jobset.x-k8s.io]
  resources: [jobsets]
  verbs: [get, list, watch]
- apiGroups: [sparkoperator.k8s.io]
  resources: [sparkapplications, scheduledsparkapplications, sparkconnects]
  verbs: [get, list, watch]
- apiGroups: [muster.sh]
  resources: [notebooks, lightvms, microservices, alertrules]
  verbs: [get, list, watch]
- apiGroups: [sparkoperator.k8s.io]
  resources: [sparkapplications/status, scheduledsparkapplications/status, sparkconnects/status]
  verbs: [get]
- apiGroups: [kubeflow.org]
  resources: [tfjobs/status, pytorchjobs/status]
  verbs: [get]
- apiGroups: [ray.io]
  resources: [rayjobs/status]
  verbs: [get]
- apiGroups: [jobset.x-k8s.io]
  resources: [jobsets/status]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-spark-driver
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: jobs
    app.kubernetes.io/instance: muster
rules:
- apiGroups: [""]
  resources: [pods, services, configmaps, persistentvolumeclaims]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-notebook-spark
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: jobs
    app.kubernetes.io/instance: muster
rules:
- apiGroups: [""]
  resources: [pods, services, configmaps, persistentvolumeclaims]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-operators
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: operators
    app.kubernetes.io/instance: muster
rules:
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
- apiGroups: [""]
  resources: [pods, services]
  verbs: [get, list, watch, create, delete]
- apiGroups: [""]
  resources: [pods]
  verbs: [patch]
- apiGroups: [""]
  resources: [pods/log]
  verbs: [get]
- apiGroups: [visibility.muster.sh]
  resources: [whatifs]
  verbs: [create]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get]
- apiGroups: [""]
  resources: [events]
  verbs: [list]
- apiGroups: [""]
  resources: [resourcequotas]
  verbs: [list]
- apiGroups: [""]
  resources: [configmaps, persistentvolumeclaims]
  verbs: [create]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [create]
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
- apiGroups: [""]
  resources: [secrets]
  verbs: [create]
- apiGroups: [kubeflow.org]
  resources: [tfjobs]
  verbs: [get, list, watch, patch, delete]
- apiGroups: [kubeflow.org]
  resources: [tfjobs/status]
  verbs: [update]
- apiGroups: [kubeflow.org]
  resources: [tfjobs/finalizers]
  verbs: [update]
- apiGroups: [scheduling.volcano.sh]
  resources: [podgroups]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [batch]
  resources: [jobs]
  verbs: [get, list, watch, patch]
- apiGroups: [batch]
  resources: [cronjobs]
  verbs: [get, list, watch, patch]
- apiGroups: [sparkoperator.k8s.io]
  resources: [scheduledsparkapplications]
  verbs: [patch]
- apiGroups: [kubeflow.org]
  resources: [pytorchjobs]
  verbs: [get, list, watch, patch]
- apiGroups: [ray.io]
  resources: [rayjobs]
  verbs: [get, list, watch, patch]
- apiGroups: [jobset.x-k8s.io]
  resources: [jobsets]
  verbs: [get, list, watch, patch]
- apiGroups: [batch]
  resources: [jobs/status]
  verbs: [patch]
- apiGroups: [muster.sh]
  resources: [notebooks]
  verbs: [get, list, watch, patch]
- apiGroups: [muster.sh]
  resources: [notebooks/status]
  verbs: [update]
- apiGroups: [muster.sh]
  resources: [notebooks/finalizers]
  verbs: [update]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [patch]
- apiGroups: [resource.k8s.io]
  resources: [resourceclaimtemplates]
  verbs: [get, create]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterroles]
  resourceNames: [muster-notebook-spark]
  verbs: [bind]
- apiGroups: [muster.sh]
  resources: [microservices]
  verbs: [get, list, watch, patch]
- apiGroups: [muster.sh]
  resources: [microservices/status]
  verbs: [update]
- apiGroups: [muster.sh]
  resources: [microservices/finalizers]
  verbs: [update]
- apiGroups: [apps]
  resources: [deployments]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [gateway.networking.k8s.io]
  resources: [httproutes]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [services]
  verbs: [patch]
- apiGroups: [apps]
  resources: [controllerrevisions]
  verbs: [get, list, watch, create, delete]
- apiGroups: [muster.sh]
  resources: [lightvms]
  verbs: [get, list, watch, patch]
- apiGroups: [muster.sh]
  resources: [lightvms/status]
  verbs: [update]
- apiGroups: [muster.sh]
  resources: [lightvms/finalizers]
  verbs: [update]
- apiGroups: [""]
  resources: [pods/resize, persistentvolumeclaims, services]
  verbs: [patch]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, delete]
- apiGroups: [""]
  resources: [pods/log]
  verbs: [get]
- apiGroups: [visibility.muster.sh]
  resources: [gangs]
  verbs: [get]
- apiGroups: [visibility.muster.sh]
  resources: [whatifs]
  verbs: [create]
- apiGroups: [muster.sh]
  resources: [alertrules]
  verbs: [get, list, watch]
- apiGroups: [muster.sh]
  resources: [alertrules/status]
  verbs: [update]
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
- apiGroups: [scheduling.volcano.sh]
  resources: [queues]
  verbs: [get]
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get]
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [muster-spark-defaults]
  verbs: [get]
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [get]
- apiGroups: [visibility.muster.sh]
  resources: [queues]
  verbs: [get]
- apiGroups: [muster.sh]
  resources: [ippools]
  verbs: [get, list, watch]
- apiGroups: [muster.sh]
  resources: [ippools/status]
  verbs: [update]
- apiGroups: [muster.sh]
  resources: [ipreservations]
  verbs: [get, list, watch, create, update, delete]
- apiGroups: [authentication.k8s.io]
  resources: [tokenreviews]
  verbs: [create]
- apiGroups: [authorization.k8s.io]
  resources: [subjectaccessreviews]
  verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-scheduler
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/instance: muster
rules:
- apiGroups: [""]
  resources: [nodes]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch, delete]
- apiGroups: [""]
  resources: [pods/binding]
  verbs: [create]
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
- apiGroups: [""]
  resources: [pods/status]
  verbs: [patch, update]
- apiGroups: ["", events.k8s.io]
  resources: [events]
  verbs: [create, patch, update]
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get]
- apiGroups: [""]
  resources: [limitranges]
  verbs: [list, watch]
- apiGroups: [node.k8s.io]
  resources: [runtimeclasses]
  verbs: [list, watch]
- apiGroups: [muster.sh]
  resources: [reservations]
  verbs: [get, list, create, update, delete]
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
- apiGroups: [scheduling.k8s.io]
  resources: [priorityclasses]
  verbs: [list, watch]
- apiGroups: [scheduling.volcano.sh]
  resources: [podgroups]
  verbs: [get, list, watch, patch]
- apiGroups: [scheduling.volcano.sh]
  resources: [podgroups/status]
  verbs: [patch]
- apiGroups: [batch.volcano.sh]
  resources: [jobs]
  verbs: [get]
- apiGroups: [kubeflow.org]
  resources: [jaxjobs, mpijobs, paddlejobs, pytorchjobs, tfjobs, xgboostjobs]
  verbs: [get]
- apiGroups: [batch]
  resources: [jobs]
  verbs: [get, list, watch]
- apiGroups: [apps]
  resources: [daemonsets]
  verbs: [get, list, watch]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [volcano]
  verbs: [list]
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: [queues.scheduling.volcano.sh]
  verbs: [get, list, watch]
- apiGroups: [scheduling.volcano.sh]
  resources: [queues]
  verbs: [get, list, watch]
- apiGroups: [scheduling.volcano.sh]
  resources: [queues/status]
  verbs: [update]
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: [flavors.muster.sh]
  verbs: [get, list, watch]
- apiGroups: [muster.sh]
  resources: [flavors]
  verbs: [get, list, watch]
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
- apiGroups: [ray.io]
  resources: [rayclusters]
  verbs: [get]
- apiGroups: [""]
  resources: [services, replicationcontrollers, namespaces]
  verbs: [get, list, watch]
- apiGroups: [apps]
  resources: [replicasets, statefulsets]
  verbs: [get, list, watch]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [persistentvolumeclaims, persistentvolumes]
  verbs: [get, list, watch, patch, update]
- apiGroups: [storage.k8s.io]
  resources: [storageclasses, csinodes, csidrivers, csistoragecapacities, volumeattachments]
  verbs: [get, list, watch]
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
- apiGroups: [apiregistration.k8s.io]
  resources: [apiservices]
  resourceNames: [v1alpha1.visibility.muster.sh]
  verbs: [get, list, watch, update]
- apiGroups: [authentication.k8s.io]
  resources: [tokenreviews]
  verbs: [create]
- apiGroups: [authorization.k8s.io]
  resources: [subjectaccessreviews]
  verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-visibility
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: visibility
    app.kubernetes.io/instance: muster
rules:
- apiGroups: [visibility.muster.sh]
  resources: [gangs, queues, nodes]
  verbs: [get, list]
- apiGroups: [visibility.muster.sh]
  resources: [whatifs]
  verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: muster-operators
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: operators
    app.kubernetes.io/instance: muster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: muster-operators
subjects:
  - kind: ServiceAccount
    name: muster-operators
    namespace: muster
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: muster-scheduler
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/instance: muster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: muster-scheduler
subjects:
  - kind: ServiceAccount
    name: muster-scheduler
    namespace: muster
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: muster-visibility
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: visibility
    app.kubernetes.io/instance: muster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: muster-visibility
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: system:authenticated
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: muster-operators
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: operators
    app.kubernetes.io/instance: muster
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [muster-operators]
  verbs: [get, update, patch]
- apiGroups: ["", events.k8s.io]
  resources: [events]
  verbs: [create, patch]
- apiGroups: [""]
  resources: [configmaps]
  verbs: [create]
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [muster-operators-alerts]
  verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: muster-scheduler
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/instance: muster
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [muster-scheduler]
  verbs: [get, update, patch, list, watch]
- apiGroups: [""]
  resources: [configmaps]
  verbs: [create]
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [muster-scheduler-runtimes]
  verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: muster-operators
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: operators
    app.kubernetes.io/instance: muster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: muster-operators
subjects:
  - kind: ServiceAccount
    name: muster-operators
    namespace: muster
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: muster-scheduler
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/instance: muster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: muster-scheduler
subjects:
  - kind: ServiceAccount
    name: muster-scheduler
    namespace: muster
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: muster-scheduler-authentication-reader
  namespace: kube-system
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/instance: muster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: extension-apiserver-authentication-reader
subjects:
  - kind: ServiceAccount
    name: muster-scheduler
    namespace: muster
---
apiVersion: v1
kind: Service
metadata:
  name: muster-scheduler
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: visibility
    app.kubernetes.io/instance: muster
spec:
  selector:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/instance: muster
  ports:
    - name: https
      port: 443
      targetPort: https
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: muster-operators
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: operators
    app.kubernetes.io/instance: muster
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: muster
      app.kubernetes.io/component: operators
      app.kubernetes.io/instance: muster
  template:
    metadata:
      labels:
        app.kubernetes.io/name: muster
        app.kubernetes.io/component: operators
        app.kubernetes.io/instance: muster
      annotations:
        checksum/config: 84dbe7c66f7e607012795525505e6fe9c0af5893a3306265684824d3bc0503a9
    spec:
      serviceAccountName: muster-operators
      priorityClassName: "system-cluster-critical"
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: operators
          image: "muster.local/muster:local"
          imagePullPolicy: IfNotPresent
          command: [muster-operators]
          args:
            - --config=/etc/muster/operators.yaml
          env:
          ports:
            - name: metrics
              containerPort: 10264
            - name: health
              containerPort: 10265
          livenessProbe:
            httpGet: {port: health, path: /healthz}
            timeoutSeconds: 5
            initialDelaySeconds: 10
          readinessProbe:
            httpGet: {port: health, path: /readyz}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
          volumeMounts:
            - name: config
              mountPath: /etc/muster
              readOnly: true
      volumes:
        - name: config
          configMap:
            name: muster-operators
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: muster-scheduler
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/instance: muster
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: muster
      app.kubernetes.io/component: scheduler
      app.kubernetes.io/instance: muster
  template:
    metadata:
      labels:
        app.kubernetes.io/name: muster
        app.kubernetes.io/component: scheduler
        app.kubernetes.io/instance: muster
      annotations:
        checksum/config: 7f74ee5cec745748174c2bb49f375cd2158b136b897538466829c7a391d76b32
    spec:
      serviceAccountName: muster-scheduler
      priorityClassName: "system-cluster-critical"
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: scheduler
          image: "muster.local/muster:local"
          imagePullPolicy: IfNotPresent
          command: [muster-scheduler]
          args:
            - --config=/etc/muster/scheduler.yaml
          ports:
            - name: https
              containerPort: 10263
          livenessProbe:
            httpGet: {scheme: HTTPS, port: https, path: /livez}
            timeoutSeconds: 5
            initialDelaySeconds: 10
          readinessProbe:
            httpGet: {scheme: HTTPS, port: https, path: /readyz}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env:
          resources:
            requests:
              cpu: 500m
              memory: 512Mi
          volumeMounts:
            - name: config
              mountPath: /etc/muster
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: muster-scheduler
        - name: tmp
          emptyDir: {}
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata:
  name: v1alpha1.visibility.muster.sh
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: visibility
    app.kubernetes.io/instance: muster
spec:
  group: visibility.muster.sh
  version: v1alpha1
  groupPriorityMinimum: 100
  versionPriority: 100
  service:
    name: muster-scheduler
    namespace: muster
    port: 443
---
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata:
  name: muster-lightvm
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: jobs
    app.kubernetes.io/instance: muster
handler: lightvm
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: muster-scheduler-notice
  labels: {app.kubernetes.io/component: scheduler}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods]}
  matchConditions:
    - name: has-notice
      expression: oldObject.?status.?conditions.orValue([]).exists(c, c.type == 'muster.sh/PreemptionNotice')
    - name: is-running
      expression: "!has(oldObject.metadata.deletionTimestamp) && !(oldObject.?status.?phase.orValue('') in ['Succeeded', 'Failed'])"
    - name: not-the-scheduler
      expression: request.userInfo.username != 'system:serviceaccount:muster:muster-scheduler'
    - name: not-the-controller-of-a-service
      expression: >-
        !oldObject.metadata.?ownerReferences.orValue([]).exists(o, o.apiVersion == 'apps/v1') ||
        request.userInfo.username != 'system:kube-controller-manager' &&
        !request.userInfo.username.startsWith('system:serviceaccount:kube-system:')
  validations:
    - expression: request.?options.?gracePeriodSeconds.orValue(oldObject.spec.terminationGracePeriodSeconds) <= 30
      message: "the pod has a preemption notice, so its grace period must be at most 30 seconds: use --grace-period=30"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: muster-scheduler-grace-period
  labels: {app.kubernetes.io/component: scheduler}
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions: [{key: muster.sh/max-grace-period-seconds, operator: Exists}]
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE, DELETE], resources: [pods, pods/eviction]}
  matchConditions:
    - name: not-the-scheduler
      expression: request.userInfo.username != 'system:serviceaccount:muster:muster-scheduler'
  variables:
    - name: label
      expression: namespaceObject.metadata.labels['muster.sh/max-grace-period-seconds']
    - name: limit
      expression: "variables.label.matches('^[0-9]{1,9}$') && int(variables.label) > 30 ? int(variables.label) : 30"
    - name: containers
      expression: object.spec.containers + object.spec.?initContainers.orValue([])
  validations:
    - expression: >-
        request.operation == 'DELETE' ?
          has(oldObject.metadata.deletionTimestamp) || request.?options.?gracePeriodSeconds.orValue(0) <= variables.limit ||
          request.options.gracePeriodSeconds <= oldObject.spec.terminationGracePeriodSeconds :
        request.kind.kind == 'Eviction' ?
          dyn(object).?deleteOptions.?gracePeriodSeconds.orValue(0) <= variables.limit :
        object.spec.terminationGracePeriodSeconds <= variables.limit && variables.containers.all(c,
          c.?livenessProbe.?terminationGracePeriodSeconds.orValue(0) <= variables.limit &&
          c.?startupProbe.?terminationGracePeriodSeconds.orValue(0) <= variables.limit)
      messageExpression: >-
        'the grace period must be at most ' + string(variables.limit) + ' seconds in this namespace ' +
        '(muster.sh/max-grace-period-seconds): lower terminationGracePeriodSeconds or --grace-period'
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: muster-scheduler-notice
  labels: {app.kubernetes.io/component: scheduler}
spec:
  policyName: muster-scheduler-notice
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: muster-scheduler-grace-period
  labels: {app.kubernetes.io/component: scheduler}
spec:
  policyName: muster-scheduler-grace-period
  validationActions: [Deny]
