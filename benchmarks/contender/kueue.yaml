# Kueue's namespace, Secret and permissions, and one queue whose quota is the whole cluster.
apiVersion: v1
kind: Namespace
metadata: {name: kueue-system}
---
# Kueue writes the certificate of its webhooks here.
apiVersion: v1
kind: Secret
metadata: {name: kueue-webhook-server-cert, namespace: kueue-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: secrets, namespace: kueue-system}
rules:
- {apiGroups: [""], resources: [secrets], verbs: [get, list, watch, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: secrets, namespace: kueue-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: secrets}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: User, name: kueue}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: kueue}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: manager-role}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: User, name: kueue}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ResourceFlavor
metadata: {name: nodes}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata: {name: cluster}
spec:
  namespaceSelector: {}
  preemption: {withinClusterQueue: LowerPriority}
  resourceGroups:
  - coveredResources: [cpu, memory, $GPU]
    flavors:
    - name: nodes
      resources:
      - {name: cpu, nominalQuota: $CPU}
      - {name: memory, nominalQuota: $MEMORY}
      - {name: $GPU, nominalQuota: $GPUS}
---
apiVersion: v1
kind: Namespace
metadata: {name: $NAMESPACE}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: LocalQueue
metadata: {name: default, namespace: $NAMESPACE}
spec: {clusterQueue: cluster}
