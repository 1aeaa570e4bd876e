apiVersion: muster.sh/v1alpha1
kind: Microservice
metadata:
  name: shop
  namespace: default
spec:
  logFiles:
  - {name: access, path: /var/log/shop/access.log}
  image: shop:1
  command: [/shop]
  args: [serve]
  ports:
  - name: http
    port: 8080
    protocol: HTTP
  env:
  - name: A
    value: b
  envFrom:
  - secretRef:
      name: shop
  files:
  - path: /etc/shop/settings.yaml
    content: "a: b"
  - path: /etc/shop/key
    secret:
      name: tls
      key: tls.key
  - path: /etc/shop/ca
    configMap:
      name: ca
      key: ca.crt
  resources:
    limits:
      memory: 256Mi
    requests:
      cpu: 500m
  readinessProbe:
    httpGet:
      path: /healthz
      port: 8080
  livenessProbe:
    tcpSocket:
      port: 8080
  startupProbe:
    exec:
      command: [/shop, started]
  serviceAccountName: shop
  imagePullSecrets:
  - name: registry
  nodeSelector:
    zone: a
  tolerations:
  - key: gpu
    operator: Exists
  securityContext:
    runAsUser: 1000
  volumes:
  - {mountPath: /data, claimName: shop, subPath: a, readOnly: true}
  - {mountPath: /keys, secretName: keys}
  - {mountPath: /etc/proxy, configMapName: proxy}
  - {mountPath: /cache, ephemeral: true}
  sidecars:
  - name: proxy
    image: proxy:1
    command: [/proxy]
    args: [serve]
    env: [{name: A, value: b}]
    envFrom: [{secretRef: {name: proxy}}]
    resources: {requests: {cpu: 100m}}
    readinessProbe: {tcpSocket: {port: 9000}}
    startupProbe: {tcpSocket: {port: 9000}}
  podAnnotations: {prometheus.io/scrape: "true"}
  terminationGracePeriodSeconds: 120
  paths: [/api]
  rolledBackFrom: 2
  replicas: 3
  autoscaling:
    min: 2
    max: 10
    cpu: 70
  queue: web
  priorityClassName: high
  hosts: [shop.example.com]
  gateway:
    name: web
    namespace: infra
    listener: https
    tls: true
  loadBalancer:
    ports: [http]
    class: example.com/fast
    annotations:
      a: b
    keepClientAddress: true
  rollout:
    steps: [5, 25, 100]
    interval: 5m0s
    check:
      name: traefik
      query: up
      atLeast: "0.99"
      atMost: "1"
      onMissingData: Pause
    paused: true
    promote: 3
    advance: 2
    retry: 1
status:
  observedGeneration: 4
  message: words
  url: https://shop.example.com
  addresses: ["192.0.2.4:8080/TCP"]
  version: 3
  ready: 3/3
  replicas: 3
  selector: muster.sh/microservice=shop
  rollout:
    version: 4
    from: 3
    phase: Failed
    failureCode: PodsFailed
    step: 1
    weight: 25
    since: "2030-01-01T12:00:00Z"
    url: http://shop-next.default:8080
    judgedBy: readiness
    failed: words
    started: "2030-01-01T11:55:00Z"
    checked: "2030-01-01T12:00:10Z"
    held: words
    advance: 2
    retry: 1
  history:
  - {version: 3, outcome: Served}
  - {version: 4, outcome: Failed, message: words}
  conditions:
  - type: Accepted
    status: "True"
    reason: Accepted
    message: it is made as its spec wants it
    observedGeneration: 4
    lastTransitionTime: "2030-01-01T12:00:00Z"
