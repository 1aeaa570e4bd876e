# The gang scheduler with queues, and nothing else. Use this file if you run Jobs, PodGroups or your own operators.

image:
  # The image that you have pushed. The tag defaults to the version of the chart.
  repository: registry.example.com/muster
  # An upgrade to an image that cannot be pulled stops no component.
  checkBeforeUpgrade: true
# For a private registry, name a Secret in the namespace of the release:
# imagePullSecrets: [{name: registry}]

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
  enabled: false
