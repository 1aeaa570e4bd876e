apiVersion: muster.sh/v1alpha1
kind: ImagePull
metadata: {name: train, namespace: team}
spec:
  gang: train
  queue: research
  expectedPods: 3
  groups:
  - name: worker
    images: ["registry.example.com/train:1"]
    imagePullSecrets: [{name: registry}]
    serviceAccountName: training
    tolerations: [{key: nvidia.com/gpu, operator: Exists}]
    nodes: [node-1, node-2, node-3]
status:
  nodes: 3
  pulled: 1
  pulling: 1
  problem: the registry is unreachable
  pulls:
  - {group: worker, node: node-1, state: Failed, message: the registry is unreachable, attempts: 2, retryAt: "2026-01-01T12:00:00Z"}
  - {group: worker, node: node-2, state: Pulling}
  - {group: worker, node: node-3, state: Pulled}
