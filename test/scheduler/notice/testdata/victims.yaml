apiVersion: batch/v1
kind: Job
metadata: {name: batch}
spec:
  completions: 2
  parallelism: 2
  backoffLimit: 0
  podFailurePolicy:
    rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}]
  template:
    metadata:
      labels: {app: batch, muster.sh/queue: training}
      annotations: {muster.sh/gang-members: "2", muster.sh/checkpoint-signal: readiness}
    spec:
      schedulerName: muster
      restartPolicy: Never
      terminationGracePeriodSeconds: 1000000
      containers: [{name: main, image: simulated, resources: {requests: {cpu: "1"}}}]
---
apiVersion: kubeflow.org/v1
kind: TFJob
metadata:
  name: mnist
  labels: {muster.sh/queue: training}
spec:
  tfReplicaSpecs:
    Worker:
      replicas: 2
      restartPolicy: Never
      template:
        metadata: {labels: {app: mnist}}
        spec:
          terminationGracePeriodSeconds: 5
          containers: [{name: tensorflow, image: simulated, resources: {requests: {cpu: "1"}}}]
