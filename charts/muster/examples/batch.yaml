# A batch platform: the scheduler, operators for Spark and TensorFlow jobs, and the console and HTTP API with job history.
# It needs a default StorageClass. To open the console: kubectl -n muster port-forward service/muster-api 8080:80

image:
  # The image that you have pushed. The tag defaults to the version of the chart.
  repository: registry.example.com/muster
  # An upgrade to an image that cannot be pulled stops no component.
  checkBeforeUpgrade: true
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
  config:
    # Without this list, the operators also run notebooks, services and VMs.
    controllers: [spark, tensorflow, lifecycle]

api:
  enabled: true
