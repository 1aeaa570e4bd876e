apiVersion: muster.sh/v1alpha1
kind: AlertRule
metadata: {name: shop-memory, namespace: team}
spec:
  target: {kind: service, name: shop}
  metric: memory
  aggregation: avg
  comparison: Above
  threshold: 50%
  for: 5m
  description: Check the cache size.
  recipients: [oncall@example.com]
  channels: [mail]
  silencedUntil: "2026-01-01T13:00:00Z"
  test: 1
status:
  observedGeneration: 3
  state: Firing
  message: firing for service/shop
  value: 61%
  alerts:
    - &alert {workload: service/shop, uid: 5f0c1f6e-8d53-4c3b-9f0e-3b1d2a7c4e11, since: "2026-01-01T12:00:00Z", value: 61%}
  notifications:
    - id: 0123456789abcdef
      type: Firing
      time: "2026-01-01T12:00:01Z"
      alerts: [*alert]
      deliveries:
        - {channel: mail, recipient: oncall@example.com, result: Pending, attempts: 1, time: "2026-01-01T12:00:02Z", message: connection refused}
  silencedUntil: "2026-01-01T13:00:00Z"
  test: 1
