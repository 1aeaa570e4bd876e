# The full platform: batch jobs, notebooks, services, VMs, GPUs, stored logs, monitoring, and a published console.
# Replace the example hosts. Each section names the external components that it needs. Delete the sections that you do not want.
# The namespace must allow the Pod Security level privileged.

image:
  # The image that you have pushed. The tag defaults to the version of the chart.
  repository: registry.example.com/muster
# For a private registry, name a Secret in the namespace of the release:
# imagePullSecrets: [{name: registry}]

# If you set nodeSelector or affinity, they apply to all components.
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

# Traefik routes requests to services and to the console. Needs a TLS Secret with a certificate for all hosts.
# If the cluster has a Gateway, delete this section, and set microservices.gateway and api.httpRoute.parentRefs.
gateway:
  enabled: true
  tls: {secretName: muster-tls}

# MetalLB gives addresses to the Gateway, services and VMs. Needs unused addresses in the nodes' subnet.
# If the cluster has a load balancer, as cloud clusters do, delete this section.
loadBalancer:
  addresses: [192.0.2.100-192.0.2.150]

# Needs a default StorageClass, DNS records for both hosts, and an OIDC issuer.
api:
  enabled: true
  publicURL: https://muster.example.com
  # A separate domain keeps scripts in notebooks from setting cookies for the console.
  notebookOrigins: https://*.example-notebooks.com
  httpRoute:
    enabled: true
  oidc:
    issuerURL: https://login.example.com
    clientID: muster
    # If the client has a secret, name a Secret with the key client-secret:
    # clientSecretName: muster-oidc
    usernameClaim: email
    groupsClaim: groups
    groupsPrefix: "oidc:"
    # Members of these groups can sign in. Grant them permissions with RoleBindings.
    impersonateGroups: ["oidc:muster-users"]
  # Needs Prometheus. The console then shows idle GPUs.
  extraArgs: ["--prometheus=http://prometheus.monitoring:9090"]

# Needs a default StorageClass, and a network plugin that enforces NetworkPolicies: the log store has no login.
logs:
  enabled: true

# Needs NVIDIA's driver and CDI on GPU nodes. Stop NVIDIA's device plugin first.
node:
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

# Needs Prometheus for canary checks.
microservices:
  prometheus:
    url: http://prometheus.monitoring:9090
    # A canary does not advance until its check has data.
    onMissingData: Pause

# Needs the CRDs of the Prometheus Operator.
metrics:
  serviceMonitor: {enabled: true}
  rules: {enabled: true}
  dashboard: {enabled: true}

# Spark's history server needs a volume with the drivers' event logs. It has no login, so admit only muster-api:
# historyServer:
#   enabled: true
#   image: docker.io/library/spark:4.0.4
#   volume: {persistentVolumeClaim: {claimName: spark-events}}
#   allowedFrom: [{podSelector: {matchLabels: {app.kubernetes.io/component: api}}}]
