apiVersion: muster.sh/v1alpha1
kind: Notebook
metadata:
  name: lab
  namespace: default
spec:
  profile: small
  server: jupyterlab
  image: lab:1
  imagePullSecrets:
  - name: registry
  resources:
    limits:
      memory: 8Gi
    requests:
      cpu: "2"
      memory: 8Gi
  gpuMemory: 10Gi
  queue: research
  priorityClassName: high
  idleTimeout: 4h0m0s
  home:
    size: 20Gi
    storageClassName: fast
    claimName: anns
    ephemeral: true
    path: /home/jovyan
  volumes:
  - mountPath: /data
    claimName: team
    subPath: sales
    readOnly: true
  - mountPath: /etc/settings
    configMapName: settings
  - mountPath: /etc/keys
    secretName: keys
  - mountPath: /scratch
    ephemeral: true
  sharedMemorySize: 2Gi
  spark:
    image: spark:4.0.4
    executors: 4
    conf:
      spark.executor.memory: 4g
  env:
  - name: A
    value: b
  envFrom:
  - secretRef:
      name: bucket
  serviceAccountName: ann
  nodeSelector:
    zone: a
  tolerations:
  - key: gpu
    operator: Exists
  securityContext:
    runAsUser: 1000
  stopped: true
status:
  phase: Running
  reason: Starting
  message: words
  estimatedStart: "2030-01-01T12:00:00Z"
  startedAt: "2030-01-01T12:00:00Z"
  idleSince: "2030-01-01T12:00:00Z"
  stopsAt: "2030-01-01T12:00:00Z"
  claimName: lab-home
  lastRestart:
    at: "2030-01-01T12:00:00Z"
    podUID: 5f0c1a52-7d0e-4a55-9d3b-0c6a1f7e2b11
    reason: OutOfMemory
    message: words
    earlyFailures: 1
