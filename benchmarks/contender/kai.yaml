# KAI's chart grants fewer permissions, but the cluster is deleted after the run.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: kai}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: User, name: kai}
---
# Like the chart's default queue, this queue has no quota and no limit.
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: default}
spec:
  resources:
    cpu: {quota: 0, limit: -1, overQuotaWeight: 1}
    memory: {quota: 0, limit: -1, overQuotaWeight: 1}
    gpu: {quota: 0, limit: -1, overQuotaWeight: 1}
