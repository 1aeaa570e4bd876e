# Gang-aware preemption and reclaim (Volcano 1.15 or later). The capacity plugin replaces proportion, and enforces each
# queue's deserved quota. It is in the first tier, because the first tier that returns victims decides.
actions: "enqueue, allocate, backfill, gangreclaim, gangpreempt"
tiers:
- plugins:
  - name: priority
  - name: gang
    enablePreemptable: false
  - name: conformance
  - name: capacity
- plugins:
  - name: drf
    enablePreemptable: false
  - name: predicates
  - name: nodeorder
  - name: binpack
