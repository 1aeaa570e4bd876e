apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata: {name: $NAME}
spec:
  cohortName: tenants
  namespaceSelector: {}
  preemption: {withinClusterQueue: LowerPriority, reclaimWithinCohort: Any}
  resourceGroups:
  - coveredResources: [cpu, memory]
    flavors:
    - name: nodes
      resources:
      - {name: cpu, nominalQuota: $CPU}
      - {name: memory, nominalQuota: $MEMORY}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: LocalQueue
metadata: {name: $NAME, namespace: $NAMESPACE}
spec: {clusterQueue: $NAME}
