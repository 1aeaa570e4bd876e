# The name that pods set in spec.schedulerName to use this scheduler. With a kubeconfig, "muster submit" finds
# the name only if visibility.enabled is set.
schedulerName: muster

# Run workloads that were written for Volcano's scheduler: pods with the scheduler name volcano, and controllers that
# wait for their PodGroup to be Inqueue. Stop Volcano's scheduler first. Muster creates the Queues root and default if
# they are missing.
replaceVolcano: false

# Install a ValidatingAdmissionPolicy that stops tenants from bypassing their queue's quota. It applies to namespaces
# with the label muster.sh/queue, and requires config.queues.bindNamespaces. See docs/admin/security.md.
enforceQueues: false

# The teams, such as [{name: nlp, groups: ["oidc:nlp"], queue: {deserved: {cpu: 64}}}]. Each gets a namespace and a queue
# with its name, role bindings and a Spark account. See docs/admin/teams.md.
teams: []

# Pull the images of a waiting gang on its planned nodes before the gang starts. Requires the operators. See
# docs/admin/image-pre-pull.md.
prePull:
  enabled: false
  # The maximum number of pulls that the gangs of one queue run at the same time.
  maxPullsPerQueue: 16

# Keep new pods off nodes on which jobs fail. Requires the operators. See docs/admin/bad-nodes.md.
quarantine:
  enabled: false
  # The number of namespaces whose jobs must fail on a node and then run on other nodes. At least 2.
  minNamespaces: 3
  # How long a failure counts as evidence.
  window: 6h
  # The highest percentage of nodes in quarantine, from 1 to 50. One node is always allowed.
  maxPercent: 5
  # The pod that tests a quarantined node. The node is released if the pod succeeds.
  probe:
    # The time before each probe. It doubles each time that a released node is quarantined again.
    after: 30m
    # The image of the probe. Defaults to Muster's image.
    image: ""
    # The default command shows only that the node can start a container. With [], only an administrator releases nodes.
    command: [muster-operators, --version]
    # The resource limits of the probe, such as nvidia.com/gpu. Resources that a node lacks are omitted.
    limits: {}

# The CustomResourceDefinitions (CRDs) for Muster's own kinds, Volcano's Queues and Kubeflow's jobs. The chart does not
# change CRDs that were installed by other software.
crds:
  # Create missing CRDs, and update the CRDs that earlier versions of this chart installed.
  enabled: true
  # Keep the CRDs when the release is uninstalled. Deleting a CRD also deletes all objects of its kind.
  keep: true

# The number of scheduler replicas. One replica is the leader, and the others are standbys.
replicas: 2

image:
  # The repository of the image that contains Muster's binaries. Required: set it to the image that you built.
  repository: ""
  # The tag of Muster's image. Defaults to the chart's appVersion.
  tag: ""
  # The pull policy of Muster's image.
  pullPolicy: IfNotPresent
  # Start the image in a Helm hook before an upgrade changes anything. An image that cannot be pulled then stops no component.
  checkBeforeUpgrade: false
# Secrets in the release's namespace that all of the chart's pods use to pull images, such as [{name: registry}].
imagePullSecrets: []

global:
  # The registry for all images whose names do not include a registry, such as registry.example.com.
  imageRegistry: ""
  # Also use global.imageRegistry in place of other registries. docker.io/library/traefik becomes REGISTRY/library/traefik.
  replaceRegistries: false

# Additional fields for the scheduler's configuration file (apiVersion config.muster.sh/v1alpha1, kind
# SchedulerConfiguration). In a new installation, set reclaim.budgetsFor to 10m. Otherwise PodDisruptionBudgets can
# block the reclaim of borrowed capacity indefinitely.
config: {}

# Additional command-line flags for the scheduler, such as --v=2.
extraArgs: []

# The resource requests and limits of the scheduler's container.
resources:
  requests:
    cpu: 500m
    memory: 512Mi

serviceAccount:
  # The name of the service account that the chart creates for the scheduler. Defaults to <release>-scheduler.
  name: ""
  # Annotations of the scheduler's service account.
  annotations: {}

# The visibility API is an aggregated API that the scheduler serves. "muster explain", "muster queues", "muster top" and
# "kubectl get gangs" need it.
visibility:
  # Register the visibility API with the Kubernetes API server.
  enabled: true
  # The port of the scheduler's pods that the API server connects to. Common EKS and private GKE firewalls allow 10250.
  # While the port is unreachable, the cluster cannot delete namespaces. The serving port, 10263, stays open; set this
  # value to 10263 to avoid opening a second port.
  port: 10250
  # The RBAC subjects that may use the visibility API. Callers see the gangs in the namespaces where they may list pods,
  # and only counts for other namespaces.
  subjects:
    - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:authenticated"}
  certificate:
    # A Secret with tls.crt and tls.key for the DNS name muster-scheduler.<namespace>.svc. By default, the scheduler
    # replicas generate their own certificates.
    secretName: ""
    # The PEM certificates of the CA that signed the certificate in visibility.certificate.secretName.
    caBundle: ""
  # Annotations of the APIService, such as cert-manager.io/inject-ca-from as an alternative to
  # visibility.certificate.caBundle.
  annotations: {}

# Annotations of the scheduler's pods.
podAnnotations: {}
# The node selector for the chart's pods. DaemonSets and the Gateway have their own values.
nodeSelector: {}
# The tolerations for the same pods as nodeSelector.
tolerations: []
# The affinity rules for the same pods as nodeSelector.
affinity: {}
# Also apply nodeSelector and affinity to the log store and the history server, and affinity to the registry, the
# mirror's tracker, MetalLB's controller and the chart's Jobs. Existing volumes must be reachable from the selected nodes.
constrainAllPods: false
# The PriorityClass for the chart's pods. The node daemons and the colocation agent use system-node-critical.
priorityClassName: system-cluster-critical
# A ConfigMap with additional CA certificates in PEM format, which the components trust for outgoing connections.
caConfigMapName: ""
proxy:
  # The proxy for the components' HTTPS requests, such as http://proxy.example.com:3128.
  url: ""
  # The domains and address ranges that the components reach directly. The list must cover the addresses of pods and
  # nodes. The API server and names that end in .svc are always reached directly.
  exclude: [.cluster.local, 10.0.0.0/8, 100.64.0.0/10, 169.254.0.0/16, 172.16.0.0/12, 192.168.0.0/16, "fc00::/7"]
# Environment variables for all of the chart's containers. A component's own value env takes precedence. MetalLB has
# its own namespace, so it gets no variables with valueFrom, no volumes and no caConfigMapName.
extraEnv: []
# Additional volumes for all pods in the release's namespace.
extraVolumes: []
# Additional volume mounts for all containers in the release's namespace.
extraVolumeMounts: []

# muster-operators runs SparkApplications, TFJobs, Notebooks, Microservices and LightVMs.
operators:
  # Deploy muster-operators.
  enabled: true
  # The number of muster-operators replicas. One replica is the leader, and the others are standbys.
  replicas: 1
  serviceAccount:
    # Annotations of the operators' service account.
    annotations: {}
  # The namespaces in which the operators run jobs, such as [team-a, team-b]. The namespaces must exist. The operators
  # have no permissions in other namespaces, and users who create a job there get a warning. Empty means all namespaces.
  namespaces: []
  # Install cluster-wide ValidatingAdmissionPolicies, so that the API server rejects invalid jobs at submission and
  # reports the reason.
  refuseAtAdmission: true
  # Reject SparkApplications whose sparkConf sets service accounts, tokens, images or the API server's address. Users
  # must set the corresponding spec fields instead, which your policies can check. Set this value to true in a new
  # installation. The default is false so that upgrades do not break applications; the event
  # SparkApplicationSettingRestricted identifies the applications to change first.
  restrictSparkConf: false
  # Apply the file spark-defaults.conf of an application's sparkConfigMap. This lets the operators read all ConfigMaps in
  # job namespaces.
  readSparkConfigMaps: false
  # Default Spark settings for all applications, with string values, such as spark.kubernetes.container.image. Every user
  # can read them, so refer to Secrets instead of including credentials.
  sparkDefaults: {}
  # Further default Spark settings for single namespaces, such as {finance: {spark.executor.memory: 8g}}.
  sparkDefaultsByNamespace: {}
  # Add the permissions to create and view jobs to the built-in ClusterRoles edit and view. If false, bind the
  # ClusterRoles <release>-jobs-edit and <release>-jobs-view yourself.
  aggregateRoles: true
  # The allowed destinations for the webhook that reports the end of a job. Users set its URL in the annotation
  # muster.sh/notify-url.
  notifications:
    # The hosts that may receive job notifications, such as [hooks.example.com, "*.example.com", "ci.example.com:8443"].
    # If empty, no notifications are sent.
    hosts: []
    # The non-public networks that notification hosts may resolve to, such as [10.1.0.0/16]. Public addresses are always
    # allowed.
    networks: []
  # Additional fields for the operators' configuration file (apiVersion config.muster.sh/v1alpha1, kind
  # OperatorsConfiguration).
  config: {}
  # Additional command-line flags for muster-operators, such as --log-level=DEBUG.
  extraArgs: []
  # The resource requests and limits of the muster-operators container.
  resources:
    requests:
      cpu: 100m
      memory: 128Mi

# Notebooks run JupyterLab, VS Code or RStudio in the cluster. They require muster-operators. See
# docs/admin/notebooks.md.
notebooks:
  # Named presets that users can select for a Notebook. A profile has the fields of a Notebook's spec, such as {small:
  # {description: 2 CPUs, image: quay.io/jupyter/scipy-notebook:2026-12-01, resources: {requests: {cpu: 2, memory:
  # 8Gi}}}}.
  profiles: {}
  # How long a Notebook may be idle before it is stopped, unless the Notebook sets its own timeout. 0s disables the
  # timeout.
  idleTimeout: 2h

# LightVMs are pods that behave like virtual machines. They require muster-operators. See docs/admin/vms.md.
lightVMs:
  # The default image for LightVMs, such as registry.example.com/machine:1. Build it with "make vm-image".
  machineImage: ""
  # Store only /data, /home and /root on a LightVM's disk. Use this mode if your nodes do not support user namespaces.
  dataVolumes: false
  # LightVM pods must manage their own cgroups. This RuntimeClass selects a container runtime handler that allows them
  # to.
  runtimeClass:
    # Create the RuntimeClass for LightVMs.
    create: true
    # The name of the container runtime handler that runs LightVMs on the nodes.
    handler: lightvm
    # The labels of the nodes that have the LightVM runtime handler. Empty means all nodes.
    nodeSelector: {}

# Settings for Microservices, which require muster-operators. See docs/guides/services.md.
microservices:
  # The default Gateway that routes external requests to Microservices, such as {namespace: infra, name: web, tls:
  # true}. Defaults to the chart's Gateway if gateway.enabled is set.
  gateway: {}
  # The Prometheus server and queries that check a new version of a Microservice during a canary rollout.
  prometheus:
    # The URL of Prometheus, such as http://prometheus.monitoring:9090. Defaults to the metrics store (metrics.store or
    # metrics.url). Without a store, Microservices with a check are rejected.
    url: ""
    # The action at the end of a canary step if a check returns no data and does not set onMissingData: Pause waits for
    # data, and Continue starts the next step if the pods are healthy.
    onMissingData: Continue
    # Named queries, each with a threshold, that Microservices can use as canary checks. In a query, {{namespace}} and
    # {{name}} identify the Microservice, {{service}} is the Service of the new version, {{backend}} is the suffix of
    # its Envoy cluster, and {{seconds}} is the time range to evaluate.
    checks:
      traefik:
        # The fraction of the new version's responses that are not 5xx errors, from Traefik's metrics. The query counts
        # errors, because the series for successful responses does not exist until a request succeeds. Traefik 3.7.6
        # and later prefix the label service with the name of the route.
        query: >-
          1 - (sum(rate(traefik_service_requests_total{service=~"(httproute-.+-[0-9a-f]{20}-svc-)?{{namespace}}-{{service}}-(http-)?[0-9]+@kubernetesgateway",code=~"5.."}[{{seconds}}s])) or vector(0))
          / sum(rate(traefik_service_requests_total{service=~"(httproute-.+-[0-9a-f]{20}-svc-)?{{namespace}}-{{service}}-(http-)?[0-9]+@kubernetesgateway"}[{{seconds}}s]))
        # The lowest success rate that passes the traefik check.
        atLeast: "0.99"
      envoy:
        # The fraction of the new version's responses that are not 5xx errors, from Envoy Gateway's metrics.
        query: >-
          1 - (sum(rate(envoy_cluster_upstream_rq_xx{envoy_cluster_name=~"httproute/{{namespace}}/{{name}}/rule/0{{backend}}",envoy_response_code_class="5"}[{{seconds}}s])) or vector(0))
          / sum(rate(envoy_cluster_upstream_rq_xx{envoy_cluster_name=~"httproute/{{namespace}}/{{name}}/rule/0{{backend}}"}[{{seconds}}s]))
        # The lowest success rate that passes the envoy check.
        atLeast: "0.99"
    # Allow users to write their own queries for canary checks. Such queries can read every metric in Prometheus.
    ownQueries: false

# Traefik and a Gateway, which route HTTP and HTTPS from outside the cluster to Microservices and to the console. Leave
# it off if the cluster has a Gateway, and set microservices.gateway instead. See docs/admin/load-balancing.md.
gateway:
  # Deploy Traefik and the Gateway <release>-gateway, and install the Gateway API CRDs if they are missing.
  enabled: false
  # The image of Traefik. Versions before 3.7.10 can confuse the routes of different namespaces.
  image: docker.io/library/traefik:v3.7.13
  # The number of Traefik replicas. All replicas serve requests.
  replicas: 2
  # The certificate for HTTPS. By default, the chart generates a self-signed certificate, which clients do not trust.
  tls:
    # A TLS Secret in the release's namespace, with a certificate for all hosts of the Gateway.
    secretName: ""
    # The cert-manager issuer that signs the Gateway's certificate, such as {kind: ClusterIssuer, name: letsencrypt}.
    issuerRef: {}
    # The hosts of the certificate that cert-manager requests, such as ["*.apps.example.com"]. The chart adds the
    # console's hosts if the console uses this Gateway.
    dnsNames: []
  # The labels of the namespaces whose routes the Gateway accepts, such as {example.com/public: "true"}. Empty means all
  # namespaces. To publish the console, label the release's namespace too.
  namespaceLabels: {}
  # The time within which a client must send a whole request. It also ends gRPC streams on which the client still
  # sends, but not WebSockets or long responses. 0s disables the timeout.
  readTimeout: 1h
  service:
    # The type of Traefik's Service: LoadBalancer, NodePort or ClusterIP.
    type: LoadBalancer
    # Local preserves the client's address, and only nodes with a Traefik pod accept connections. With Cluster, all nodes
    # accept connections, and Traefik sees a node's address.
    externalTrafficPolicy: Local
    # Annotations of Traefik's Service, such as metallb.io/loadBalancerIPs for a fixed address.
    annotations: {}
  # Additional command-line flags for Traefik, such as --accessLog.
  extraArgs: []
  # The node selector of Traefik's pods.
  nodeSelector: {}
  # The tolerations of Traefik's pods.
  tolerations: []
  # The resource requests and limits of Traefik's container.
  resources:
    requests:
      cpu: 100m
      memory: 128Mi

# MetalLB, which gives external addresses to Services of type LoadBalancer: the Gateway, Microservices and LightVMs.
# Leave it off if the cluster has a load balancer, as cloud clusters do. See docs/admin/load-balancing.md.
loadBalancer:
  # Unused addresses, as ranges, networks or single addresses, such as [192.0.2.100-192.0.2.150, 198.51.100.0/28]. If
  # set, the chart deploys MetalLB in the namespace <release>-metallb.
  addresses: []
  # Refuse an upgrade whose addresses lack the address of an existing Service. Otherwise the Service gets a new address.
  keepAssigned: false
  # The routers to which the nodes announce the addresses with BGP, such as [{peerAddress: 192.0.2.1, peerASN: 64500,
  # myASN: 64501}]. Each entry is the spec of a MetalLB BGPPeer. If empty, MetalLB uses layer 2 mode, and the addresses
  # must be in the nodes' subnet.
  peers: []
  # Also announce addresses from nodes with the label node.kubernetes.io/exclude-from-external-load-balancers. kubeadm
  # adds this label to control plane nodes, so a cluster without other nodes needs this setting.
  ignoreExcludeLabel: false
  # The image of MetalLB's controller, which assigns the addresses.
  controllerImage: quay.io/metallb/controller:v0.16.2
  # The image of MetalLB's speaker, which announces the addresses from each node.
  speakerImage: quay.io/metallb/speaker:v0.16.2
  # The node selector of the speakers. Only nodes with a speaker receive external traffic.
  nodeSelector: {}
  # The tolerations of the speakers. By default, they tolerate all taints.
  tolerations: [{operator: Exists}]
  # The resource requests and limits of MetalLB's containers.
  resources:
    requests:
      cpu: 10m
      memory: 64Mi

# The metrics store, which feeds the charts of workloads, sizing advice, alerts, rollout checks and idle GPU reports, and
# the integration with Prometheus and Grafana. See docs/admin/metrics.md.
metrics:
  # The URL of an existing Prometheus to use as the metrics store, such as http://prometheus.monitoring:9090. It must
  # scrape the kubelets and Muster; see metrics.serviceMonitor.
  url: ""
  # A Secret in the release's namespace whose key "token" holds a bearer token for metrics.url.
  tokenSecretName: ""
  # The tenant for metrics.url, which is sent in the header X-Scope-OrgID, as Mimir and Cortex expect.
  tenant: ""
  store:
    # Deploy VictoriaMetrics as the metrics store. It scrapes the kubelets, LightVMs, the chart's gateway and Muster.
    enabled: false
    # The image of VictoriaMetrics.
    image: docker.io/victoriametrics/victoria-metrics:v1.151.0
    # How long to keep samples, in days, weeks or years, such as 30d, 8w or 1y.
    retention: 30d
    # The size of the metrics store's volume. The store accepts no new samples while the volume is full.
    size: 50Gi
    # The number of series that a namespace may have in a day. A pod has about 20. Beyond the limit, the namespace's new pods
    # are measured only after an hour, until 00:00 UTC. 0 means no limit.
    dailySeriesLimit: 0
    # The StorageClass of the metrics store's volume. Defaults to the cluster's default class.
    storageClassName: ""
    # Verify the certificates of the kubelets. The cluster's CA must have signed them, as with serverTLSBootstrap.
    verifyKubelets: false
    # Additional scrape configurations in Prometheus's format, for example for NVIDIA's DCGM exporter or another gateway.
    extraScrapeConfigs: []
    # Additional NetworkPolicy peers that may connect to the metrics store, such as Grafana. They can read and change
    # the metrics of all tenants.
    allowedFrom: []
    # Additional command-line flags for VictoriaMetrics.
    extraArgs: []
    # The resource requests and limits of the metrics store's container. VictoriaMetrics sizes its caches by the memory
    # limit.
    resources:
      requests:
        cpu: 200m
        memory: 512Mi
      limits:
        memory: 4Gi
  serviceMonitor:
    # Create a ServiceMonitor, so that the Prometheus Operator scrapes Muster's metrics. With metrics.url, the chart also
    # creates a PodMonitor for LightVMs.
    enabled: false
    # The scrape interval. Defaults to 15s if metrics.url is set, and otherwise to the interval that Prometheus is
    # configured with.
    interval: ""
    # Labels that your Prometheus uses to select the monitors, such as {release: prometheus}.
    labels: {}
    # The TLS configuration for scraping. If empty, Prometheus does not verify the certificates, which the replicas
    # generate themselves.
    tlsConfig: {}
  rules:
    # Create a PrometheusRule with Muster's alerts.
    enabled: false
    # Labels that your Prometheus uses to select the PrometheusRule.
    labels: {}
  dashboard:
    # Create a ConfigMap with Muster's Grafana dashboard.
    enabled: false
    # Labels that Grafana's sidecar uses to find the dashboard's ConfigMap. Defaults to grafana_dashboard: "1".
    labels: {}

# AlertRules, with which tenants get notifications about their workloads. See docs/admin/alerts.md.
alerts:
  # Evaluate AlertRules, and deploy vmalert and Alertmanager. Requires metrics.store.enabled or metrics.url.
  enabled: false
  # The channels that AlertRules can use. Each has a name and one of smtp, wecom, slack and webhook, such as [{name: mail,
  # default: true, smtp: {server: "smtp.example.com:587", from: muster@example.com, username: muster, passwordSecret:
  # {name: smtp, key: password}}}, {name: chat, namespaces: [team-a], wecom: {urlSecret: {name: wecom, key: url}}}]. The
  # Secrets are in the release's namespace.
  channels: []
  # The domains of the mail addresses that AlertRules can name, such as [example.com, "*.example.com"].
  mailDomains: []
  # The receivers of one notification when the metrics store becomes unavailable, and of one when it recovers.
  administrators:
    # The administrators' mail addresses and WeCom user IDs.
    recipients: []
    # The names of the channels for the administrators. Defaults to the default channels.
    channels: []
  # The maximum number of AlertRules in a namespace.
  maxRules: 100
  # The maximum rate of notifications for a namespace. Further notifications are delayed.
  maxNotificationsPerHour: 120
  # The URL of an existing Alertmanager, such as http://alertmanager.monitoring:9093. If set, the chart does not deploy
  # Alertmanager, and you must add a route to Muster. See docs/admin/alerts.md.
  alertmanagerURL: ""
  prometheusRule:
    # Write the compiled AlertRules to a PrometheusRule instead of deploying vmalert. Requires the Prometheus Operator,
    # metrics.url and alerts.alertmanagerURL.
    enabled: false
    # Labels that your Prometheus uses to select the PrometheusRule of the AlertRules.
    labels: {}
  vmalert:
    # The image of vmalert, which evaluates the rules.
    image: docker.io/victoriametrics/vmalert:v1.151.0
    # Additional command-line flags for vmalert.
    extraArgs: []
    # The resource requests and limits of vmalert's container.
    resources:
      requests:
        cpu: 50m
        memory: 64Mi
  alertmanager:
    # The image of Alertmanager, which groups, repeats and silences alerts.
    image: quay.io/prometheus/alertmanager:v0.29.0
    # The size of Alertmanager's volume, which holds the silences.
    size: 1Gi
    # The StorageClass of Alertmanager's volume. Defaults to the cluster's default class.
    storageClassName: ""
    # The Alertmanager receiver for Muster's own alerts, such as MusterSchedulerDown, without the field name. An example
    # is {webhook_configs: [{url: "http://pager.example.com/hook"}]}. If empty, these alerts are not sent.
    platformReceiver: {}
    # Additional command-line flags for Alertmanager.
    extraArgs: []
    # The resource requests and limits of Alertmanager's container.
    resources:
      requests:
        cpu: 20m
        memory: 64Mi

# muster-api is an HTTP API to submit, monitor and cancel jobs. Clients need a cluster token but no kubeconfig. See
# docs/admin/api.md.
api:
  # Deploy muster-api, which also serves the console.
  enabled: false
  # The number of muster-api replicas. Any replica can serve any request. More than one replica requires a PostgreSQL
  # database.
  replicas: 1
  serviceAccount:
    # Annotations of muster-api's service account, such as eks.amazonaws.com/role-arn for access to
    # api.artifacts.bucket.
    annotations: {}
  database:
    # Store resource usage and the history of jobs, including deleted jobs, in a database.
    enabled: true
    # A Secret that contains the URL of a PostgreSQL database, such as postgres://muster:PASSWORD@db/muster. If empty,
    # the history is stored in an SQLite file on a volume.
    secretName: ""
    # The key of the PostgreSQL URL in the Secret api.database.secretName.
    secretKey: url
    # The size of the volume for the SQLite database.
    size: 10Gi
    # The StorageClass of the volume for the SQLite database. Defaults to the cluster's default class.
    storageClassName: ""
    # The number of days to keep the job history. 0 keeps it indefinitely.
    days: 365
    # The audit rows to keep for each operation of one user, or of one namespace's images. 0 means no limit.
    maxAuditRows: 0
  tls:
    # A Secret with tls.crt and tls.key that muster-api uses to serve HTTPS. If empty, the Service uses plain HTTP.
    # Requests contain tokens, so encrypt external traffic with an Ingress or a service mesh.
    secretName: ""
  # The URL that browsers use to reach muster-api, such as https://muster.example.com. Defaults to the address of each
  # request.
  publicURL: ""
  # The URL pattern for the web UIs of notebooks, such as https://*.notebooks.example.com. The * stands for one
  # notebook. These hosts must route to muster-api, as api.publicURL does. If empty, users open notebooks with "muster
  # notebook open".
  notebookOrigins: ""
  ingress:
    # Publish the hosts of api.publicURL and api.notebookOrigins with an Ingress. See
    # docs/admin/api.md#publish-the-console-and-api.
    enabled: false
    # The IngressClass of the Ingress. Defaults to the cluster's default class.
    className: ""
    # A TLS Secret with a certificate for both hosts of the Ingress. Leave it empty if the Ingress controller gets the
    # certificate in another way.
    tlsSecretName: ""
    # Annotations of the Ingress, such as cert-manager.io/cluster-issuer. They override the chart's annotations for
    # ingress-nginx.
    annotations: {}
  httpRoute:
    # Publish the hosts of api.publicURL and api.notebookOrigins with a Gateway API HTTPRoute. The Gateway terminates
    # TLS.
    enabled: false
    # The HTTPS listeners of the Gateway that the HTTPRoute attaches to, such as [{namespace: infra, name: web,
    # sectionName: https}]. Defaults to the chart's Gateway if gateway.enabled is set.
    parentRefs: []
    # The Gateway's timeout for a request. 0s disables the timeout, so that log streams stay open. Set it to "" if the
    # Gateway does not support timeouts.
    requestTimeout: 0s
    # Annotations of the HTTPRoute.
    annotations: {}
  # A Secret whose key "key" contains at least 32 random bytes, which muster-api uses to encrypt browser cookies. By
  # default, the chart generates the Secret. Set this value if you render the chart without access to a cluster.
  sessionSecretName: ""
  # Sign-in through an OpenID Connect (OIDC) issuer, which the cluster itself does not need to trust. The settings
  # correspond to the OIDC flags of kube-apiserver.
  oidc:
    # The URL of the OIDC issuer. If empty, OIDC sign-in is disabled.
    issuerURL: ""
    # The OIDC client ID, which must be the audience of the tokens.
    clientID: ""
    # A Secret whose key "client-secret" contains the OIDC client secret for browser sign-in.
    clientSecretName: ""
    # A ConfigMap whose key "ca.crt" contains the CA that signed the OIDC issuer's certificate.
    caConfigMapName: ""
    # The token claim that contains the user name. Defaults to sub.
    usernameClaim: ""
    # The prefix for user names. Defaults to the issuer's URL followed by #, unless the user name claim is email. "-"
    # disables the prefix.
    usernamePrefix: ""
    # The token claim that contains the user's groups.
    groupsClaim: ""
    # The prefix for group names, such as "oidc:".
    groupsPrefix: ""
    # The scopes that the browser sign-in requests in addition to openid. Defaults to the usual scopes that the issuer
    # lists.
    scopes: []
    # The groups, including their prefix, that muster-api may impersonate. Requests from members of these groups run
    # with the groups' permissions. muster-api cannot impersonate other groups.
    impersonateGroups: []
  # The origins of other websites that may call the API with a token, such as https://console.example.com, or
  # https://*.example.com for all subdomains.
  corsOrigins: []
  # Storage for the files that users upload for their jobs. Defaults to the volume of the SQLite database. If there is
  # no such volume, uploads are disabled until you set a volume or a bucket.
  artifacts:
    # A separate volume for uploaded files, such as {persistentVolumeClaim: {claimName: muster-artifacts}}. With several
    # replicas, the volume must be ReadWriteMany.
    volume: {}
    # An S3 bucket for uploaded files, such as s3://NAME?region=eu-west-1. For a store other than Amazon S3, add
    # &endpoint=http://store.example.com:7070&use_path_style=true. If the store rejects uploads with
    # XAmzContentSHA256Mismatch, also add &request_checksum_calculation=when_required.
    bucket: ""
    # The URL from which jobs download uploaded files. Defaults to the muster-api Service. If api.tls is set, job images
    # must trust the Service's certificate.
    url: ""
  # Environment variables for muster-api, such as AWS_ACCESS_KEY_ID from a Secret.
  env: []
  # Job manifests that users can submit by name and partly override, such as {small: {apiVersion: batch/v1, kind: Job,
  # spec: {…}}}. See docs/guides/http-api.md#templates.
  templates: {}
  # The Jupyter kernels that notebooks can start. See docs/admin/notebooks.md#offer-kernels.
  kernels:
    python3:
      # The name that Jupyter shows for the python3 kernel.
      displayName: Python 3
      # The container image of the python3 kernel.
      image: quay.io/jupyter/base-notebook:2025-03-14
  # Default Spark properties for sessions and for jobs that Livy clients submit, such as
  # spark.kubernetes.container.image.
  sparkConf: {}
  # Additional command-line flags for muster-api, such as --requests=100.
  extraArgs: []
  # The resource requests and limits of the muster-api container. The chart sets GOMEMLIMIT to 90% of the memory limit,
  # and API requests and streams may use half of that amount. A memory request above the limit raises the limit. See
  # docs/reference/http-api.md#limits.
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
    limits:
      memory: 1Gi

# Log storage for the console and "muster logs", including the logs of deleted pods. A collector on every node sends
# the logs to VictoriaLogs. See docs/guides/logs.md.
logs:
  # Collect and store the logs of all pods. Requires api.enabled, because only muster-api reads the stored logs.
  enabled: false
  # The image of VictoriaLogs, the log store.
  image: docker.io/victoriametrics/victoria-logs:v1.52.2
  # Has no effect, because the log collector is part of Muster's image.
  collectorImage: ""
  # The URL of an existing VictoriaLogs, such as http://victoria-logs.monitoring:9428. If set, the chart does not deploy
  # its own log store.
  url: ""
  # How long to keep logs, such as 30d or 1y. The oldest logs are deleted earlier if the volume is nearly full.
  retention: 30d
  # The size of the log store's volume.
  size: 50Gi
  # The StorageClass of the log store's volume. Defaults to the cluster's default class.
  storageClassName: ""
  # The amount of log data that each node buffers while the log store is unavailable. When the buffer is full, the
  # oldest lines are dropped.
  buffer: 10GiB
  # The log text that one namespace can store from one node in a day, such as 2GiB. Further lines are replaced with a notice.
  # Empty means no limit.
  dailyLimit: ""
  collectorServiceAccount:
    # Annotations of the log collector's service account.
    annotations: {}
  # The node selector of the log collector.
  nodeSelector: {}
  # The tolerations of the log collector. Logs are collected only from nodes whose taints the collector tolerates.
  tolerations: [{operator: Exists}]
  # The resource requests and limits of the log store's container.
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
  # The resource requests and limits of the log collector's container.
  collectorResources:
    requests:
      cpu: 50m
      memory: 128Mi

# An image registry with one project for each namespace. Kubernetes RBAC controls access to the images.
registry:
  # Deploy muster-registry. Muster's own image must come from another registry.
  enabled: false
  # The registry's name in image references, such as registry.example.com. Required. Users and the container runtimes of
  # all nodes must reach the registry at this host, and trust its certificate.
  host: ""
  # Clients reach registry.host without TLS. Use this only for tests, because requests contain passwords.
  plainHTTP: false
  # The number of registry replicas. More than one replica requires registry.storage.bucket.
  replicas: 1
  # A Secret with the entries key (at least 32 random bytes), tls.crt, tls.key and ca.crt. The certificate must be valid
  # for RELEASE-registry-api.NAMESPACE.svc. By default, the chart generates the Secret. Set this value and
  # registry.caBundle if you render the chart without access to the cluster.
  secretName: ""
  # The entry ca.crt of the Secret registry.secretName, in PEM format. By default, Helm reads it from the cluster.
  caBundle: ""
  # The maximum total size of each namespace's images. 0 means no limit. The Namespace annotation
  # registry.muster.sh/quota overrides this value.
  quota: 50Gi
  # Patterns of the tags that cannot be overwritten or deleted, such as ["v*"]. The Namespace annotation
  # registry.muster.sh/immutable-tags overrides this value.
  immutableTags: []
  # How long the registry keeps an image that has no tag and that no workload uses. 0 keeps such images indefinitely.
  keepUntagged: 7d
  # Keep the images of a deleted namespace from a new namespace with the same name, until an administrator hands them over.
  lockOrphanedImages: false
  storage:
    # The size of the volume for images. The volume is kept when you uninstall the release.
    size: 200Gi
    # The StorageClass of the volume for images. Defaults to the cluster's default class.
    storageClassName: ""
    # An S3 bucket that replaces the volume, such as s3://BUCKET/PREFIX?region=eu-west-1. For a store other than Amazon
    # S3, add &endpoint=URL.
    bucket: ""
  # Pull-through caches by name, such as {docker.io: {url: "https://registry-1.docker.io", secretName: hub}}. Each name
  # must contain a dot. The optional Secret has the entries username and password. All users of the cluster can pull the
  # images that this account can read.
  caches: {}
  # The maximum size of each pull-through cache.
  cacheSize: 20Gi
  tls:
    # A TLS Secret with a certificate for registry.host. If set, the registry's Service serves HTTPS on port 443.
    # Otherwise it serves plain HTTP on port 80, and an Ingress or a Gateway must terminate TLS.
    secretName: ""
  service:
    # The type of the registry's Service, such as LoadBalancer.
    type: ClusterIP
    # Annotations of the registry's Service.
    annotations: {}
  ingress:
    # Publish registry.host with an Ingress.
    enabled: false
    # The IngressClass of the Ingress. Defaults to the cluster's default class.
    className: ""
    # A TLS Secret with the Ingress's certificate for registry.host.
    tlsSecretName: ""
    # Annotations of the Ingress. They override the chart's annotations for ingress-nginx.
    annotations: {}
  httpRoute:
    # Publish registry.host with a Gateway API HTTPRoute.
    enabled: false
    # The HTTPS listeners that the HTTPRoute attaches to, such as [{namespace: infra, name: web, sectionName: https}].
    # Defaults to the chart's Gateway if gateway.enabled is set.
    parentRefs: []
    # The Gateway's timeout for a request. 0s disables it, because a large layer takes minutes. Set it to "" if the Gateway
    # does not support timeouts, as on GKE.
    requestTimeout: 0s
  # The port of the registry's pods that the Kubernetes API server calls. The default firewall of a private GKE cluster
  # admits only 443 and 10250.
  apiPort: 8443
  # A ConfigMap with additional CA certificates that the registry trusts for cached registries, S3 and muster-api.
  caConfigMapName: ""
  # The URL of the muster-api that stores the audit log. Defaults to muster-api's Service if api.enabled and
  # api.database.enabled are set. With api.tls, muster-api's certificate must be valid for this URL.
  auditURL: ""
  serviceAccount:
    # Annotations of the registry's service account, such as eks.amazonaws.com/role-arn for access to the bucket.
    annotations: {}
  # Environment variables for the registry, such as AWS_ACCESS_KEY_ID from a Secret.
  env: []
  # Additional command-line flags for muster-registry, such as --gc-interval=6h.
  extraArgs: []
  # The resource requests and limits of the registry's container.
  resources:
    requests:
      cpu: 100m
      memory: 256Mi

# Peer-to-peer distribution of images. A mirror on every node serves layers to containerd, and shares them with other
# nodes. The mirror sees the pull credentials of all pods on its node. See docs/admin/image-mirror.md.
mirror:
  # Deploy the mirror and its tracker.
  enabled: false
  # The node label that names a node's rack. Nodes prefer to download from nodes with the same value. If it is empty,
  # all nodes are in one rack.
  rackLabel: topology.kubernetes.io/zone
  # The directory in containerd's setting config_path.
  registryConfig: /etc/containerd/certs.d
  # The directory on each node in which the mirror caches layers.
  cacheDir: /var/lib/muster-mirror
  # The maximum size of each node's cache. Larger layers come from the registry.
  cacheSize: 50Gi
  # The share of the cache's file system that the mirror keeps free. By default, the kubelet deletes images and evicts
  # pods below 15 percent.
  minFreePercent: 20
  # The port for containerd, on each node's 127.0.0.1.
  port: 10271
  # The port on which nodes download from each other. Firewalls must allow it between the nodes.
  peerPort: 10272
  # The name of a Secret whose entry "key" has at least 32 random characters, with which the nodes authenticate each
  # other. By default, the chart creates one. Set it if you render the chart without access to the cluster.
  secretName: ""
  # Further environment variables of the mirror, such as HTTPS_PROXY and NO_PROXY.
  env: []
  # The node selector of the mirror. Other nodes pull from the registry.
  nodeSelector: {}
  # The tolerations of the mirror.
  tolerations: [{operator: Exists}]
  # The resource requests and limits of the mirror's container.
  resources:
    requests:
      cpu: 50m
      memory: 100Mi
  # The resource requests and limits of the tracker's container.
  trackerResources:
    requests:
      cpu: 50m
      memory: 128Mi

# Run batch work beside services, with workload classes, disk quotas and sysctls. See docs/admin/colocation.md.
colocation:
  # Deploy the colocation agent, which has root access to its node. The container runtime must have NRI enabled.
  enabled: false
  # The path of the container runtime's NRI socket.
  nriSocket: /var/run/nri/nri.sock
  # The network sysctls that pods may set with the annotation muster.sh/sysctls, such as [net.core.somaxconn].
  allowedSysctls: []
  batch:
    # The bytes per second that each batch pod may read from each disk, such as 100Mi. 0 means no limit.
    readBytesPerSecond: 0
    # The bytes per second that each batch pod may write to each disk, such as 50Mi. 0 means no limit.
    writeBytesPerSecond: 0
    # The read operations per second of each batch pod on each disk. 0 means no limit.
    readIOPS: 0
    # The write operations per second of each batch pod on each disk. 0 means no limit.
    writeIOPS: 0
  # A disk quota allows one file for this number of bytes, and at least 1,000 files.
  bytesPerInode: 8Ki
  # Batch pods are throttled if a latency-sensitive pod waits for CPU or memory for more than this part of a second.
  pressurePercent: 25
  lending:
    # Lend the CPU and memory that latency-sensitive pods have requested but do not use. Requires Kubernetes 1.36.
    enabled: false
    # The part of a request that is never lent.
    marginPercent: 20
    # The time in which a past peak of use loses half of its effect on the lent capacity.
    halfLife: 5m
    # Pods on lent capacity are evicted if pressure lasts this long despite throttling.
    evictAfter: 30s
  # The node selector of the agent. Other nodes apply no classes and lend nothing.
  nodeSelector: {}
  # The tolerations of the agent.
  tolerations: [{operator: Exists}]
  # The resource requests and limits of the agent's container.
  resources:
    requests:
      cpu: 100m
      memory: 64Mi

# muster-node is a daemon that runs on every node. It reports the free resources of each NUMA zone to the scheduler, and
# replaces the topology updater of node-feature-discovery. See docs/concepts/numa.md.
node:
  # Deploy muster-node.
  enabled: false
  # Advertise NVIDIA GPUs as the resource nvidia.com/gpu. This replaces NVIDIA's device plugin. See docs/admin/gpus.md
  # for the node requirements.
  gpus: true
  # The number of containers that may share one GPU through time-slicing. Their GPU memory is not isolated.
  gpuReplicas: 1
  # How to advertise MIG devices: none, single or mixed. The values have the same meaning as in NVIDIA's device plugin.
  migStrategy: none
  # The nodes that offer their GPUs through Dynamic Resource Allocation (DRA) instead of as nvidia.com/gpu: none,
  # labelled (nodes with the label muster.sh/dra=true) or all. Requires Kubernetes 1.34.
  dra: none
  # Let pods request a share of a GPU's memory on the nodes that node.dra selects. A pod that exceeds its share is
  # evicted, but the memory is not isolated. Requires Kubernetes 1.36, or the feature gate DRAConsumableCapacity.
  gpuShares: false
  # Also offer SR-IOV virtual functions through DRA instead of as extended resources, on the nodes that node.dra
  # selects.
  draVFs: false
  # The number of fake GPUs to advertise on each node. Use it to try GPU gangs without GPU hardware.
  mockGPUs: 0
  # The root directory of the NVIDIA driver on the nodes. Change it for a non-standard location, such as
  # /run/nvidia/driver.
  driverRoot: /
  # The kubelet's --root-dir, such as /var/lib/k0s/kubelet on k0s.
  kubeletDir: /var/lib/kubelet
  # The directory on each node for the hook that GPU containers run. Its file system must allow execution.
  hookDir: /var/lib/muster
  serviceAccount:
    # Annotations of the service accounts of the node and network daemons.
    annotations: {}
  # The name of a ConfigMap in the release's namespace that selects the SR-IOV virtual functions to offer to pods. It
  # has the format of the SR-IOV network device plugin. See docs/admin/sriov.md.
  vfs: ""
  # Install the IPAM plugin that gives LightVMs fixed IP addresses. The CNI configuration of the nodes must name the
  # plugin. See docs/admin/vms.md.
  addresses: false
  # The directory in which the container runtime looks for CNI plugins on the nodes.
  cniPrograms: /opt/cni/bin
  # How muster-node handles NetworkProfiles: observe only compares them with each node's network devices, and enforce
  # also applies the profiles whose mode is Enforce. Empty disables both. See docs/admin/network.md.
  network: ""
  # Additional command-line flags for muster-node, such as --log-level=DEBUG.
  extraArgs: []
  # The node selector of muster-node's pods.
  nodeSelector: {}
  # The tolerations of muster-node's pods. By default, they tolerate all taints.
  tolerations:
    - operator: Exists
  # The resource requests and limits of muster-node's containers.
  resources:
    requests:
      cpu: 10m
      memory: 32Mi

# The Spark history server shows finished applications from their event logs.
historyServer:
  # Deploy the Spark history server.
  enabled: false
  # The image of the history server, such as docker.io/library/spark:4.0.4. It must have Spark in /opt/spark.
  image: ""
  # The pull policy of the history server's image.
  pullPolicy: IfNotPresent
  # The location of the event logs, which must match spark.eventLog.dir in the applications. Use a directory on
  # historyServer.volume, or a URL such as s3a://bucket/events that the image's Spark can read.
  logDirectory: file:/var/log/spark-events
  # Namespaces that each get their own history server, and whose applications write event logs by default. The word
  # NAMESPACE in historyServer.logDirectory and historyServer.url stands for the namespace, as in s3a://events-NAMESPACE/.
  # Empty means one server for all.
  namespaces: []
  # The volume that contains historyServer.logDirectory, such as {persistentVolumeClaim: {claimName: spark-events}}.
  volume: {}
  # The URL at which users reach the history server, for links to finished applications. Defaults to the in-cluster
  # address of its Service.
  url: ""
  # The NetworkPolicy peers that may connect to the history server, such as {podSelector: {matchLabels: {app:
  # oauth2-proxy}}}. The server has no authentication and shows the applications of all teams. Empty allows all pods.
  allowedFrom: []
  # Additional Spark properties for the history server, with string values, such as spark.history.fs.cleaner.enabled:
  # "true".
  sparkConf: {}
  # Environment variables for the history server, such as AWS_ACCESS_KEY_ID from a Secret.
  env: []
  # The Java heap size of the history server. The memory request must be about 400 MiB larger.
  memory: 1g
  # The resource requests and limits of the history server's container.
  resources:
    requests:
      cpu: 100m
      memory: 1408Mi
  # The service account that the history server uses to authenticate to an object store. The pod gets no token for the
  # Kubernetes API.
  serviceAccountName: ""
  serviceAccount:
    # Annotations for the history server's service account, such as eks.amazonaws.com/role-arn. If you set annotations
    # and no historyServer.serviceAccountName, the chart creates the account.
    annotations: {}
  # The security context of the history server's pod.
  podSecurityContext:
    # Require the history server to run as a non-root user.
    runAsNonRoot: true
    # The user ID of the history server, which must be able to read the drivers' event logs. Spark's images use 185.
    runAsUser: 185
    seccompProfile:
      # The seccomp profile of the history server's pod.
      type: RuntimeDefault

# Identifies the set of values in this file, so that "helm upgrade --reuse-values" can add newer defaults. It is
# generated. Do not set it, and do not copy it into your own values file.
valuesDigest: sha256-461359f0980a
