apiVersion: kubeflow.org/v1
kind: TFJob
metadata:
  name: tensorflow
  labels: {muster.sh/queue: training}
spec:
  tfReplicaSpecs:
    Worker:
      replicas: 2
      restartPolicy: ExitCode
      template:
        metadata:
          labels: {app: tensorflow}
          annotations: {muster.sh/checkpoint-signal: readiness}
        spec:
          terminationGracePeriodSeconds: 2 # The checkpoint is complete before the eviction.
          containers:
          - name: tensorflow
            image: registry.example.com/tensorflow
            workingDir: /training
            command: [python3, train_tensorflow.py]
            resources: {requests: {cpu: "1"}}
            readinessProbe: {exec: {command: [test, "!", -e, /tmp/checkpointed]}, periodSeconds: 2, timeoutSeconds: 30, failureThreshold: 1}
            volumeMounts: [{name: training, mountPath: /training}, {name: notice, mountPath: /etc/notice}]
          volumes:
          - {name: training, persistentVolumeClaim: {claimName: training}}
          - name: notice
            downwardAPI: {items: [{path: evict-at, fieldRef: {fieldPath: "metadata.annotations['muster.sh/evict-at']"}}]}
