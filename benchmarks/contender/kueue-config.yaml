# As Kueue's own configuration has it, but for: groups of plain pods; all or
# nothing; addresses; no limit to its client; no leader election. Its server for
# reading queues is off: it needs a Service.
apiVersion: config.kueue.x-k8s.io/v1beta2
kind: Configuration
health: {healthProbeBindAddress: "$HOST:$HEALTH"}
metrics: {bindAddress: "0"}
webhook: {host: $HOST, port: $WEBHOOK, certDir: CERTIFICATES}
leaderElection: {leaderElect: false}
controller:
  groupKindConcurrency:
    Job.batch: 5
    Pod: 5
    Workload.kueue.x-k8s.io: 5
    LocalQueue.kueue.x-k8s.io: 1
    Cohort.kueue.x-k8s.io: 1
    ClusterQueue.kueue.x-k8s.io: 1
    ResourceFlavor.kueue.x-k8s.io: 1
clientConnection: {qps: 5000, burst: 5000}
waitForPodsReady:
  timeout: 5m
  # One gang after the other is safer, and much slower.
  blockAdmission: false
integrations:
  frameworks: [pod]
featureGates: {VisibilityOnDemand: false}
