apiVersion: muster.sh/v1alpha1
kind: LightVM
metadata:
  name: t1
  namespace: default
spec:
  logJournal: true
  logFiles:
  - {name: game, path: /var/log/game.log}
  image: machine:1
  imagePullSecrets:
  - name: registry
  resources:
    limits:
      cpu: "2"
      memory: 2Gi
  disk:
    size: 20Gi
    storageClassName: fast
    claimName: anns
    ephemeral: true
  sshKeys: anns-keys
  firstStart: apt-get install -y git
  expose:
    type: LoadBalancer
    ports:
    - port: 22
      protocol: TCP
      nodePort: 30022
  address:
    pool: games
    ip: 10.0.0.7
  queue: games
  priorityClassName: high
  nodeSelector:
    zone: a
  tolerations:
  - key: gpu
    operator: Exists
  disruptionBudget: true
  stopped: true
status:
  pinnedImage: registry.example.com/machine:1@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  cpu: "2"
  memory: 4Gi
  phase: Running
  reason: Starting
  message: words
  observedGeneration: 3
  podGeneration: 2
  address: 10.0.0.7
  reservedAddress: 10.0.0.7
  externalAddress: 192.0.2.7
  hostname: t1.default.svc
  node: n1
  startedAt: "2030-01-01T12:00:00Z"
  image: machine:1
  claimName: t1-disk
  diskSize: 20Gi
  dataVolume: only /data outlives a reboot
  firstStart:
    state: Failed
    message: words
