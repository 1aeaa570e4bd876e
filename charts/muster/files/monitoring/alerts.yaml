# Prometheus alerts for Muster. List this file in rule_files, or set metrics.rules.enabled to install the alerts as a
# PrometheusRule. Each description explains how to respond.
groups:
  - name: muster
    rules:
      - alert: MusterSchedulerDown
        expr: absent(muster_scheduler_held_pods)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Muster's scheduler is down, or its metrics are not being scraped.
          description: Pending pods cannot start. Running pods are not affected. Run "muster doctor".
      - alert: MusterSchedulerNotLeading
        expr: absent(muster_scheduler_gangs) and on () count(muster_scheduler_held_pods) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Muster's scheduler is running but has no leader.
          description: No gang can start. Check the holder of the Lease muster-scheduler, and check the logs of the replicas for leader election errors.
      - alert: MusterSchedulerBusy
        expr: sum(rate(muster_scheduler_step_seconds_sum[10m])) > 0.9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Muster's scheduler is busy {{ $value | humanizePercentage }} of the time.
          description: Gangs start late. Give the scheduler a faster CPU, or lower backfill.depth, reclaim.maxTries and consolidation.maxTries.
      - alert: MusterWritesFail
        expr: sum by (resource, code) (rate(muster_scheduler_api_writes_total{code=~"error|403|5.."}[10m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Muster's scheduler cannot write {{ $labels.resource }} ({{ $labels.code }}).
          description: Code 403 means that the scheduler lacks a permission, which "muster doctor" identifies. For other codes, check the health and load of the API server.
      - alert: MusterGangsCantStart
        expr: sum by (queue, verdict) (muster_scheduler_queue_gangs{verdict=~"Refused|TooBig|Barred|NeverInQueue"}) > 0
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "{{ $value }} gangs of queue {{ $labels.queue }} cannot start ({{ $labels.verdict }})."
          description: These gangs cannot start without a change. List them with "kubectl get gangs -A", and run "muster explain" to find the fix.
      - alert: MusterPodsNeverAppear
        expr: sum by (queue) (muster_scheduler_queue_gangs{verdict="BackedOff"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Applications of queue {{ $labels.queue }} are paused because earlier drivers got no executors.
          description: Check the log of the last driver. The driver may lack permission to create pods, or the namespace's ResourceQuota may be exhausted.
      - alert: MusterQueueBudgetNearlyUsed
        expr: max by (queue) (muster_scheduler_queue_budget_used_ratio) >= 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Queue {{ $labels.queue }} has used {{ $value | humanizePercentage }} of its GPU hours for this month.
          description: From 100%, other queues go first. Run "muster usage --by user" to see who used the GPU hours, or raise muster.sh/gpu-hours-per-month.
      - alert: MusterQueueBelowGuarantee
        expr: |
          muster_scheduler_queue_pending > 0 and muster_scheduler_queue_used < muster_scheduler_queue_guaranteed
          unless on (queue) (
            muster_scheduler_queue_gangs{verdict=~"AtLimit|InWindow"} > 0
            unless on (queue) muster_scheduler_queue_gangs{verdict=~"NoRoom|OverQuota|TooBig"} > 0
          )
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Queue {{ $labels.queue }} uses less {{ $labels.resource }} than its guarantee while its gangs are waiting.
          description: Run "muster explain" for the first waiting gang. Nodes may be missing, or pods outside any queue may be using the capacity.
      - alert: MusterEvictionsRefused
        expr: sum by (queue) (muster_scheduler_queue_gangs{verdict="Kept"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Pods of queue {{ $labels.queue }} must stop but cannot be evicted.
          description: Relax the PodDisruptionBudget that the event GangKept names, or delete the pods.
      - alert: MusterOperatorsDown
        expr: |
          absent(leader_election_master_status{name="muster-operators"} == 1)
          and on () count(present_over_time(leader_election_master_status{name="muster-operators"}[1d])) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Muster's operators are down or have no leader.
          description: New SparkApplications and TFJobs do not start. Running pods are not affected. Run "muster doctor".
      - alert: MusterComponentDown
        expr: max by (component) (muster_component_ready_pods) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Muster's component {{ $labels.component }} has no ready pod.
          description: Run "muster doctor" to see the cause.
      - alert: MusterComponentDegraded
        expr: (max by (component) (muster_component_ready_pods) > 0) < max by (component) (muster_component_desired_pods)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Some pods of Muster's component {{ $labels.component }} are not ready.
          description: Run "muster doctor" to see the pods and the cause.
      - alert: MusterVolumeFull
        expr: |
          max by (claim) (label_join(kubelet_volume_stats_used_bytes / kubelet_volume_stats_capacity_bytes,
            "claim", "/", "namespace", "persistentvolumeclaim")) > 0.9
          and on (claim) muster_component_claim_info
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The volume of claim {{ $labels.claim }} is {{ $value | humanizePercentage }} full.
          description: A component with a full volume stops storing data. Enlarge the claim, or shorten the retention.
      - alert: MusterRegistryFails
        expr: sum(rate(muster_registry_requests_total{code=~"5.."}[10m])) / sum(rate(muster_registry_requests_total[10m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to the image registry fail."
          description: Check the log of muster-registry. Its storage or the registry behind a cache may be unavailable.
      - alert: MusterLogsDropped
        expr: sum by (reason) (increase(muster_logs_dropped_bytes_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: Log lines are not being stored ({{ $labels.reason }}).
          description: For daily_limit, the collector's log names the namespace. For full_buffer, check the log store, or raise logs.buffer.
      - alert: MusterSeriesLimitReached
        expr: group by (namespace) (muster_workload_series_limit_reached)
        labels: {severity: warning}
        annotations:
          summary: Namespace {{ $labels.namespace }} has reached its daily limit of metric series.
          description: Its new pods have no charts or alerts on metrics. Contact the team, or raise metrics.store.dailySeriesLimit.
      - alert: MusterSubmissionsFail
        expr: sum(rate(spark_application_failed_submission_count[15m])) > 0
        for: 15m
        labels: {severity: info}
        annotations:
          summary: SparkApplications cannot be submitted.
          description: Find the applications in state SUBMISSION_FAILED with "kubectl get sparkapplications -A". Their events give the reason.
      - alert: MusterHistoryNotWritten
        expr: max(muster_api_history_lag_seconds) > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: muster-api cannot write the history of jobs and usage.
          description: Jobs keep running, and changes are kept in memory until they can be written. Check the log of muster-api for the cause. The database may be down, or its volume may be full.
      - alert: MusterNodesQuarantined
        expr: max(muster_quarantine_nodes{state="quarantined"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Nodes are quarantined, because jobs failed on them and ran on other nodes.
          description: Run "muster doctor" to see the nodes and the evidence. After a repair, run "muster nodes release NAME".
      - alert: MusterQuarantineLimitReached
        expr: max(muster_quarantine_nodes{state="over_limit"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Nodes on which jobs fail stay in use, because too many nodes are quarantined.
          description: Look for a common cause, such as a driver upgrade. Repair and release nodes, or raise quarantine.maxPercent.
      - alert: MusterGPUUnhealthy
        expr: max by (Hostname, gpu, GPU_I_ID) (muster_gpu_health{state="Unhealthy"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: GPU {{ $labels.gpu }} of node {{ $labels.Hostname }} is unhealthy and receives no new pods.
          description: 'Run "muster nodes NAME" to see the cause and the fix. After the fix, the GPU receives pods again automatically.'
      - alert: MusterGPUNotUsed
        expr: max by (namespace, pod) (max_over_time(DCGM_FI_DEV_GPU_UTIL{pod!=""}[10m])) == 0
        for: 2h
        labels: {severity: info}
        annotations:
          summary: Pod {{ $labels.pod }} in namespace {{ $labels.namespace }} is not using its GPUs.
          description: Contact the pod's owner. A notebook may have been left open, or a program may be running on the CPU because its libraries cannot find the GPU.
