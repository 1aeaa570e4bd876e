# Generated from values.yaml by "make generate". See templates/_defaults.tpl.
affinity: {}
alerts:
  administrators:
    channels: []
    recipients: []
  alertmanager:
    extraArgs: []
    image: quay.io/prometheus/alertmanager:v0.29.0
    platformReceiver: {}
    resources:
      requests:
        cpu: 20m
        memory: 64Mi
    size: 1Gi
    storageClassName: ""
  alertmanagerURL: ""
  channels: []
  enabled: false
  mailDomains: []
  maxNotificationsPerHour: 120
  maxRules: 100
  prometheusRule:
    enabled: false
    labels: {}
  vmalert:
    extraArgs: []
    image: docker.io/victoriametrics/vmalert:v1.151.0
    resources:
      requests:
        cpu: 50m
        memory: 64Mi
api:
  artifacts:
    bucket: ""
    url: ""
    volume: {}
  corsOrigins: []
  database:
    days: 365
    enabled: true
    maxAuditRows: 0
    secretKey: url
    secretName: ""
    size: 10Gi
    storageClassName: ""
  enabled: false
  env: []
  extraArgs: []
  httpRoute:
    annotations: {}
    enabled: false
    parentRefs: []
    requestTimeout: 0s
  ingress:
    annotations: {}
    className: ""
    enabled: false
    tlsSecretName: ""
  kernels:
    python3:
      displayName: Python 3
      image: quay.io/jupyter/base-notebook:2025-03-14
  notebookOrigins: ""
  oidc:
    caConfigMapName: ""
    clientID: ""
    clientSecretName: ""
    groupsClaim: ""
    groupsPrefix: ""
    impersonateGroups: []
    issuerURL: ""
    scopes: []
    usernameClaim: ""
    usernamePrefix: ""
  publicURL: ""
  replicas: 1
  resources:
    limits:
      memory: 1Gi
    requests:
      cpu: 100m
      memory: 256Mi
  serviceAccount:
    annotations: {}
  sessionSecretName: ""
  sparkConf: {}
  templates: {}
  tls:
    secretName: ""
caConfigMapName: ""
colocation:
  allowedSysctls: []
  batch:
    readBytesPerSecond: 0
    readIOPS: 0
    writeBytesPerSecond: 0
    writeIOPS: 0
  bytesPerInode: 8Ki
  enabled: false
  lending:
    enabled: false
    evictAfter: 30s
    halfLife: 5m
    marginPercent: 20
  nodeSelector: {}
  nriSocket: /var/run/nri/nri.sock
  pressurePercent: 25
  resources:
    requests:
      cpu: 100m
      memory: 64Mi
  tolerations:
  - operator: Exists
config: {}
constrainAllPods: false
crds:
  enabled: true
  keep: true
enforceQueues: false
extraArgs: []
extraEnv: []
extraVolumeMounts: []
extraVolumes: []
gateway:
  enabled: false
  extraArgs: []
  image: docker.io/library/traefik:v3.7.13
  namespaceLabels: {}
  nodeSelector: {}
  readTimeout: 1h
  replicas: 2
  resources:
    requests:
      cpu: 100m
      memory: 128Mi
  service:
    annotations: {}
    externalTrafficPolicy: Local
    type: LoadBalancer
  tls:
    dnsNames: []
    issuerRef: {}
    secretName: ""
  tolerations: []
global:
  imageRegistry: ""
  replaceRegistries: false
historyServer:
  allowedFrom: []
  enabled: false
  env: []
  image: ""
  logDirectory: file:/var/log/spark-events
  memory: 1g
  namespaces: []
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 185
    seccompProfile:
      type: RuntimeDefault
  pullPolicy: IfNotPresent
  resources:
    requests:
      cpu: 100m
      memory: 1408Mi
  serviceAccount:
    annotations: {}
  serviceAccountName: ""
  sparkConf: {}
  url: ""
  volume: {}
image:
  checkBeforeUpgrade: false
  pullPolicy: IfNotPresent
  repository: ""
  tag: ""
imagePullSecrets: []
lightVMs:
  dataVolumes: false
  machineImage: ""
  runtimeClass:
    create: true
    handler: lightvm
    nodeSelector: {}
loadBalancer:
  addresses: []
  controllerImage: quay.io/metallb/controller:v0.16.2
  ignoreExcludeLabel: false
  keepAssigned: false
  nodeSelector: {}
  peers: []
  resources:
    requests:
      cpu: 10m
      memory: 64Mi
  speakerImage: quay.io/metallb/speaker:v0.16.2
  tolerations:
  - operator: Exists
logs:
  buffer: 10GiB
  collectorImage: ""
  collectorResources:
    requests:
      cpu: 50m
      memory: 128Mi
  collectorServiceAccount:
    annotations: {}
  dailyLimit: ""
  enabled: false
  image: docker.io/victoriametrics/victoria-logs:v1.52.2
  nodeSelector: {}
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
  retention: 30d
  size: 50Gi
  storageClassName: ""
  tolerations:
  - operator: Exists
  url: ""
metrics:
  dashboard:
    enabled: false
    labels: {}
  rules:
    enabled: false
    labels: {}
  serviceMonitor:
    enabled: false
    interval: ""
    labels: {}
    tlsConfig: {}
  store:
    allowedFrom: []
    dailySeriesLimit: 0
    enabled: false
    extraArgs: []
    extraScrapeConfigs: []
    image: docker.io/victoriametrics/victoria-metrics:v1.151.0
    resources:
      limits:
        memory: 4Gi
      requests:
        cpu: 200m
        memory: 512Mi
    retention: 30d
    size: 50Gi
    storageClassName: ""
    verifyKubelets: false
  tenant: ""
  tokenSecretName: ""
  url: ""
microservices:
  gateway: {}
  prometheus:
    checks:
      envoy:
        atLeast: "0.99"
        query: 1 - (sum(rate(envoy_cluster_upstream_rq_xx{envoy_cluster_name=~"httproute/{{namespace}}/{{name}}/rule/0{{backend}}",envoy_response_code_class="5"}[{{seconds}}s]))
          or vector(0)) / sum(rate(envoy_cluster_upstream_rq_xx{envoy_cluster_name=~"httproute/{{namespace}}/{{name}}/rule/0{{backend}}"}[{{seconds}}s]))
      traefik:
        atLeast: "0.99"
        query: 1 - (sum(rate(traefik_service_requests_total{service=~"(httproute-.+-[0-9a-f]{20}-svc-)?{{namespace}}-{{service}}-(http-)?[0-9]+@kubernetesgateway",code=~"5.."}[{{seconds}}s]))
          or vector(0)) / sum(rate(traefik_service_requests_total{service=~"(httproute-.+-[0-9a-f]{20}-svc-)?{{namespace}}-{{service}}-(http-)?[0-9]+@kubernetesgateway"}[{{seconds}}s]))
    onMissingData: Continue
    ownQueries: false
    url: ""
mirror:
  cacheDir: /var/lib/muster-mirror
  cacheSize: 50Gi
  enabled: false
  env: []
  minFreePercent: 20
  nodeSelector: {}
  peerPort: 10272
  port: 10271
  rackLabel: topology.kubernetes.io/zone
  registryConfig: /etc/containerd/certs.d
  resources:
    requests:
      cpu: 50m
      memory: 100Mi
  secretName: ""
  tolerations:
  - operator: Exists
  trackerResources:
    requests:
      cpu: 50m
      memory: 128Mi
node:
  addresses: false
  cniPrograms: /opt/cni/bin
  dra: none
  draVFs: false
  driverRoot: /
  enabled: false
  extraArgs: []
  gpuReplicas: 1
  gpuShares: false
  gpus: true
  hookDir: /var/lib/muster
  kubeletDir: /var/lib/kubelet
  migStrategy: none
  mockGPUs: 0
  network: ""
  nodeSelector: {}
  resources:
    requests:
      cpu: 10m
      memory: 32Mi
  serviceAccount:
    annotations: {}
  tolerations:
  - operator: Exists
  vfs: ""
nodeSelector: {}
notebooks:
  idleTimeout: 2h
  profiles: {}
operators:
  aggregateRoles: true
  config: {}
  enabled: true
  extraArgs: []
  namespaces: []
  notifications:
    hosts: []
    networks: []
  readSparkConfigMaps: false
  refuseAtAdmission: true
  replicas: 1
  resources:
    requests:
      cpu: 100m
      memory: 128Mi
  restrictSparkConf: false
  serviceAccount:
    annotations: {}
  sparkDefaults: {}
  sparkDefaultsByNamespace: {}
podAnnotations: {}
prePull:
  enabled: false
  maxPullsPerQueue: 16
priorityClassName: system-cluster-critical
proxy:
  exclude:
  - .cluster.local
  - 10.0.0.0/8
  - 100.64.0.0/10
  - 169.254.0.0/16
  - 172.16.0.0/12
  - 192.168.0.0/16
  - fc00::/7
  url: ""
quarantine:
  enabled: false
  maxPercent: 5
  minNamespaces: 3
  probe:
    after: 30m
    command:
    - muster-operators
    - --version
    image: ""
    limits: {}
  window: 6h
registry:
  apiPort: 8443
  auditURL: ""
  caBundle: ""
  caConfigMapName: ""
  cacheSize: 20Gi
  caches: {}
  enabled: false
  env: []
  extraArgs: []
  host: ""
  httpRoute:
    enabled: false
    parentRefs: []
    requestTimeout: 0s
  immutableTags: []
  ingress:
    annotations: {}
    className: ""
    enabled: false
    tlsSecretName: ""
  keepUntagged: 7d
  lockOrphanedImages: false
  plainHTTP: false
  quota: 50Gi
  replicas: 1
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
  secretName: ""
  service:
    annotations: {}
    type: ClusterIP
  serviceAccount:
    annotations: {}
  storage:
    bucket: ""
    size: 200Gi
    storageClassName: ""
  tls:
    secretName: ""
replaceVolcano: false
replicas: 2
resources:
  requests:
    cpu: 500m
    memory: 512Mi
schedulerName: muster
serviceAccount:
  annotations: {}
  name: ""
teams: []
tolerations: []
valuesDigest: sha256-461359f0980a
visibility:
  annotations: {}
  certificate:
    caBundle: ""
    secretName: ""
  enabled: true
  port: 10250
  subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: system:authenticated
