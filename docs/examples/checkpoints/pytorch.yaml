apiVersion: v1
kind: Service
metadata: {name: pytorch}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {batch.kubernetes.io/job-name: pytorch}
---
apiVersion: batch/v1
kind: Job
metadata: {name: pytorch}
spec:
  completionMode: Indexed
  completions: 2
  parallelism: 2
  backoffLimit: 0
  podFailurePolicy: # An eviction does not count as a failure.
    rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}]
  template:
    metadata:
      labels: {app: pytorch, muster.sh/queue: training}
      annotations: {muster.sh/gang-members: "2", muster.sh/checkpoint-signal: readiness}
    spec:
      schedulerName: muster
      subdomain: pytorch
      restartPolicy: Never
      terminationGracePeriodSeconds: 2 # The checkpoint is complete before the eviction.
      containers:
      - name: main
        image: registry.example.com/pytorch
        workingDir: /training
        command:
        - sh
        - -c
        - torchrun --nnodes=2 --node-rank=$JOB_COMPLETION_INDEX --master-addr=pytorch-0.pytorch --master-port=29500 train_pytorch.py
        resources: {requests: {cpu: "1"}}
        readinessProbe: {exec: {command: [test, "!", -e, /tmp/checkpointed]}, periodSeconds: 2, timeoutSeconds: 30, failureThreshold: 1}
        volumeMounts: [{name: training, mountPath: /training}, {name: notice, mountPath: /etc/notice}]
      volumes:
      - {name: training, persistentVolumeClaim: {claimName: training}}
      - name: notice
        downwardAPI: {items: [{path: evict-at, fieldRef: {fieldPath: "metadata.annotations['muster.sh/evict-at']"}}]}
