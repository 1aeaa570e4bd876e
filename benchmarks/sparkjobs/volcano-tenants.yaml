# The configuration from the user guide of Volcano's capacity plugin, with two changes:
# - The capacity plugin is in the first tier, because the first tier that returns victims decides.
# - The gang plugin does not decide which jobs may reclaim. Kubeflow's operator sets minMember to 1, so Volcano would
#   otherwise reclaim capacity for the driver, but not for any executor.
actions: "enqueue, allocate, backfill, reclaim"
tiers:
- plugins:
  - name: priority
  - name: gang
    enablePreemptable: false
    enableJobStarving: false
  - name: conformance
  - name: capacity
- plugins:
  - name: drf
    enablePreemptable: false
  - name: predicates
  - name: nodeorder
  - name: binpack
