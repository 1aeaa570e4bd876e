apiVersion: muster.sh/v1alpha1
kind: NodeWindow
metadata: {name: course}
spec:
  nodeSelector: {matchLabels: {rack: a}}
  schedule: 0 9 * * TUE
  timeZone: Europe/Paris
  duration: 3h
  queues: [teaching]
  leadTime: 2h
