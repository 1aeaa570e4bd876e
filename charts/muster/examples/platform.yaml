# The full platform: batch jobs, notebooks, services, VMs, GPUs, images, stored logs, alerts, and a published console.
# Replace the example hosts. Each section names the external components that it needs. Delete the sections that you do not want.
# The namespace must allow the Pod Security level privileged.

image:
  # The image that you have pushed. The tag defaults to the version of the chart.
  repository: registry.example.com/muster
  # An upgrade to an image that cannot be pulled stops no component.
  checkBeforeUpgrade: true
# For a private registry, name a Secret in the namespace of the release:
# imagePullSecrets: [{name: registry}]

# If you set nodeSelector or affinity, they apply to all components except the Gateway, which has its own values.
constrainAllPods: true

# Secure settings. They are off by default, so that an upgrade does not stop running workloads.
# Refuse pods that bypass the quota in namespaces with the label muster.sh/queue.
enforceQueues: true
config:
  queues:
    # A namespace with a queue can use other queues only if they list the namespace.
    bindNamespaces: true
  reclaim:
    # Disruption budgets protect borrowed capacity for at most this long.
    budgetsFor: 10m

operators:
  # sparkConf cannot set service accounts, tokens or images.
  restrictSparkConf: true

# Each team gets a namespace and a queue. The members of its groups can sign in, and run workloads there.
teams:
  - name: nlp
    groups: ["oidc:nlp"]
    queue: {deserved: {cpu: 8, nvidia.com/gpu: 2}}
    # Terminating pods cannot delay another team's reclaim for longer.
    namespaceLabels: {muster.sh/max-grace-period-seconds: "300"}
    # Each pod and workload adds series to the shared metrics store.
    resourceQuota: &objects
      pods: 2000
      count/jobs.batch: 5000
      count/sparkapplications.sparkoperator.k8s.io: 5000
      count/tfjobs.kubeflow.org: 5000
      count/microservices.muster.sh: 200
      count/lightvms.muster.sh: 200
  - name: vision
    groups: ["oidc:vision"]
    queue: {deserved: {cpu: 8, nvidia.com/gpu: 2}}
    resourceQuota: *objects
    namespaceLabels:
      muster.sh/max-grace-period-seconds: "300"
      # VMs need this Pod Security level, which also lets the team control nodes. See docs/admin/vms.md.
      # pod-security.kubernetes.io/enforce: privileged

# Traefik routes requests to services, the console and the registry. Needs a TLS Secret with a certificate for all hosts.
# If the cluster has a Gateway, delete this section, and set microservices.gateway and the parentRefs of both httpRoutes.
gateway:
  enabled: true
  tls: {secretName: muster-tls}
  # DNS records point to this address. MetalLB gives the last address of its pool to another Service only if no other is free.
  service:
    annotations: {metallb.io/loadBalancerIPs: 192.0.2.150}

# MetalLB gives addresses to the Gateway, services and VMs. Needs unused addresses in the nodes' subnet.
# If the cluster has a load balancer, as cloud clusters do, delete this section.
loadBalancer:
  addresses: [192.0.2.100-192.0.2.150]
  keepAssigned: true

# Needs a default StorageClass, DNS records for both hosts, and an OIDC issuer.
api:
  enabled: true
  database: {maxAuditRows: 100000}
  publicURL: https://muster.example.com
  # A separate domain keeps scripts in notebooks from setting cookies for the console.
  notebookOrigins: https://*.example-notebooks.com
  httpRoute:
    enabled: true
  # The default image of Spark Connect sessions and Livy clients.
  sparkConf: {spark.kubernetes.container.image: "docker.io/library/spark:4.0.4"}
  oidc:
    issuerURL: https://login.example.com
    clientID: muster
    # If the client has a secret, name a Secret with the key client-secret:
    # clientSecretName: muster-oidc
    usernameClaim: email
    groupsClaim: groups
    groupsPrefix: "oidc:"
    # Besides the teams, members of these groups can sign in. Grant them permissions with RoleBindings.
    impersonateGroups: ["oidc:muster-users"]

# Needs a default StorageClass and a DNS record. Users and nodes must trust the Gateway's certificate.
registry:
  enabled: true
  host: images.example.com
  httpRoute:
    enabled: true
  lockOrphanedImages: true
  # The firewalls of managed control planes admit this port.
  apiPort: 10250

# Nodes share the layers that they pull. Needs containerd with config_path = "/etc/containerd/certs.d".
mirror:
  enabled: true
prePull:
  enabled: true

# Needs a default StorageClass, and a network plugin that enforces NetworkPolicies: the log store has no login.
logs:
  enabled: true
  dailyLimit: 2GiB

# Needs NVIDIA's driver and CDI on GPU nodes. Stop NVIDIA's device plugin first.
node:
  enabled: true
  # To offer shares of a GPU's memory, which needs Kubernetes 1.36:
  # dra: all
  # gpuShares: true

# Protects services from batch jobs on the same node. Needs NRI in containerd.
colocation:
  enabled: true
  # To lend the unused capacity of services, which needs Kubernetes 1.36:
  # lending: {enabled: true}

quarantine:
  enabled: true

# Needs a default StorageClass for home directories.
notebooks:
  profiles:
    small:
      description: 2 CPUs and 8 GiB of memory
      image: quay.io/jupyter/scipy-notebook:2025-03-14
      resources: {requests: {cpu: 2, memory: 8Gi}, limits: {memory: 8Gi}}

# Needs the containerd handler lightvm on the nodes, and the image from "make vm-image".
lightVMs:
  machineImage: registry.example.com/machine:1

microservices:
  prometheus:
    # A canary does not advance until its check has data.
    onMissingData: Pause

# Needs a default StorageClass. To use your own Prometheus, see docs/admin/metrics.md.
metrics:
  store: {enabled: true, dailySeriesLimit: 1000000}

# Needs a mail server, or another channel from docs/admin/alerts.md.
alerts:
  enabled: true
  channels:
    - {name: mail, default: true, smtp: {server: "smtp.example.com:587", from: muster@example.com}}
  mailDomains: [example.com]
  # Muster's own alerts, such as MusterSchedulerDown, reach nobody without a receiver:
  # alertmanager:
  #   platformReceiver:
  #     email_configs: [{to: admins@example.com, from: muster@example.com, smarthost: "smtp.example.com:587"}]

# Spark's history server needs a volume with the drivers' event logs. It has no login, so admit only muster-api:
# historyServer:
#   enabled: true
#   image: docker.io/library/spark:4.0.4
#   volume: {persistentVolumeClaim: {claimName: spark-events}}
#   allowedFrom: [{podSelector: {matchLabels: {app.kubernetes.io/component: api}}}]
