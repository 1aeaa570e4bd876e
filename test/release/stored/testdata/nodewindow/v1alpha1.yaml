apiVersion: muster.sh/v1alpha1
kind: NodeWindow
metadata: {name: firmware}
spec: {nodes: [node-1], start: "2030-01-31T08:00:00Z", duration: 4h}
status:
  state: Upcoming
  start: "2030-01-31T08:00:00Z"
  end: "2030-01-31T12:00:00Z"
  nodes: 1
  workloads: 2
  conflicts: [node node-1 does not exist]
