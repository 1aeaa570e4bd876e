apiVersion: v1
kind: Node
metadata:
  name: node-1
  annotations:
    muster.sh/quarantine: >-
      {"since": "2026-01-01T12:00:00Z", "released": "2026-01-01T13:00:00Z", "jobs": 4, "namespaces": 3, "relapses": 1,
      "nextProbe": "2026-01-01T14:00:00Z", "lastProbe": "Failed", "overLimit": true}
spec:
  taints: [{key: muster.sh/quarantine, effect: PreferNoSchedule}]
