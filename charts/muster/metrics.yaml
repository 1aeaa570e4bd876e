apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/component: vmalert
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
  name: muster-vmalert
  namespace: muster
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: muster
      app.kubernetes.io/component: vmalert
      app.kubernetes.io/instance: muster
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: metrics-store
              app.kubernetes.io/instance: muster
              app.kubernetes.io/name: muster
      ports: [{port: http}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/component: alertmanager
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
  name: muster-alertmanager
  namespace: muster
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: muster
      app.kubernetes.io/component: alertmanager
      app.kubernetes.io/instance: muster
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: operators
              app.kubernetes.io/instance: muster
              app.kubernetes.io/name: muster
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: vmalert
              app.kubernetes.io/instance: muster
              app.kubernetes.io/name: muster
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: metrics-store
              app.kubernetes.io/instance: muster
              app.kubernetes.io/name: muster
      ports: [{port: http}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/component: metrics-store
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
  name: muster-metrics-store
  namespace: muster
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: muster
      app.kubernetes.io/component: metrics-store
      app.kubernetes.io/instance: muster
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: api
              app.kubernetes.io/instance: muster
              app.kubernetes.io/name: muster
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: operators
              app.kubernetes.io/instance: muster
              app.kubernetes.io/name: muster
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: vmalert
              app.kubernetes.io/instance: muster
              app.kubernetes.io/name: muster
      ports: [{port: http}]
---
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: alertmanager
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
  name: muster-alertmanager
  namespace: muster
---
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: metrics-store
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
  name: muster-metrics-store
  namespace: muster
---
apiVersion: v1
kind: Secret
metadata:
  labels:
    app.kubernetes.io/component: alertmanager
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
  name: muster-alertmanager
  namespace: muster
stringData:
  alertmanager.yaml: |-
    route:
      receiver: platform
      group_by: [alertname]
      routes:
      - matchers: ['alertname="MusterAlertRule"']
        receiver: muster
        group_by: [namespace, rule]
        group_wait: 1s
        group_interval: 10s
        repeat_interval: 4h
      - matchers: ['alertname="MusterAlertEvaluator"']
        receiver: discard
    receivers:
    - name: discard
    - name: muster
      webhook_configs:
      - url: https://muster-operators.muster.svc:10264/alerts
        send_resolved: true
        http_config:
          authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
          tls_config: {insecure_skip_verify: true}
          follow_redirects: false
    - {"name":"platform"}
---
apiVersion: v1
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/component: vmalert
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
  name: muster-vmalert
  namespace: muster
data:
  alerts.yaml: |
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
          - alert: MusterQueueBelowGuarantee
            expr: muster_scheduler_queue_pending > 0 and muster_scheduler_queue_used < muster_scheduler_queue_guaranteed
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
---
apiVersion: v1
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/component: metrics-store
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
  name: muster-metrics-store
  namespace: muster
data:
  scrape.yaml: |-
    global:
      scrape_interval: 10s
      scrape_timeout: 9s
    scrape_configs:
    - job_name: kubelet
      kubernetes_sd_configs: [{role: node}]
      scheme: https
      metrics_path: /metrics
      authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
      tls_config:
        ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
        insecure_skip_verify: true
      follow_redirects: false
      max_scrape_size: 64MiB
      honor_timestamps: true
      metric_relabel_configs:
      - {action: keep, source_labels: [__name__, namespace, container], regex: "kubelet_volume_stats_(used|capacity)_bytes;.+;.*"}
      - {action: labeldrop, regex: image|name}
    - job_name: kubelet-cadvisor
      kubernetes_sd_configs: [{role: node}]
      scheme: https
      metrics_path: /metrics/cadvisor
      authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
      tls_config:
        ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
        insecure_skip_verify: true
      follow_redirects: false
      max_scrape_size: 64MiB
      honor_timestamps: true
      metric_relabel_configs:
      - {action: keep, source_labels: [__name__, namespace, container], regex: "container_(cpu_usage_seconds_total|cpu_cfs_(throttled_)?periods_total|memory_working_set_bytes|oom_events_total|fs_usage_bytes);.+;.+|container_network_(receive|transmit)_bytes_total;.+;.*"}
      - {action: labeldrop, regex: image|name}
    - job_name: muster-alertmanager
      kubernetes_sd_configs:
      - role: pod
        namespaces: {names: ["muster"]}
        selectors:
        - role: pod
          label: app.kubernetes.io/name=muster,app.kubernetes.io/instance=muster,app.kubernetes.io/component=alertmanager
      relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_phase, __meta_kubernetes_pod_container_port_name], regex: Running;http}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: instance}
      follow_redirects: false
      max_scrape_size: 256MiB
      metric_relabel_configs:
      - {action: keep, source_labels: [__name__], regex: "alertmanager_notification.+_total|process_.+"}
    - job_name: muster-api
      kubernetes_sd_configs:
      - role: pod
        namespaces: {names: ["muster"]}
        selectors:
        - role: pod
          label: app.kubernetes.io/name=muster,app.kubernetes.io/instance=muster,app.kubernetes.io/component=api
      relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_phase, __meta_kubernetes_pod_container_port_name], regex: Running;api}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: instance}
      follow_redirects: false
      max_scrape_size: 256MiB
      honor_labels: true
      authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
    - job_name: muster-colocation
      kubernetes_sd_configs:
      - role: pod
        namespaces: {names: ["muster"]}
        selectors:
        - role: pod
          label: app.kubernetes.io/name=muster,app.kubernetes.io/instance=muster,app.kubernetes.io/component=colocation
      relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_phase, __meta_kubernetes_pod_container_port_name], regex: Running;monitor}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: instance}
      follow_redirects: false
      max_scrape_size: 256MiB
      metric_relabel_configs:
      - {action: keep, source_labels: [__name__], regex: "muster_.+|process_.+"}
    - job_name: muster-gateway
      kubernetes_sd_configs:
      - role: pod
        namespaces: {names: ["muster"]}
        selectors:
        - role: pod
          label: app.kubernetes.io/name=muster,app.kubernetes.io/instance=muster,app.kubernetes.io/component=gateway
      relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_phase, __meta_kubernetes_pod_container_port_name], regex: Running;metrics}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: instance}
      follow_redirects: false
      max_scrape_size: 256MiB
      metric_relabel_configs:
      - {action: keep, source_labels: [__name__], regex: "traefik_.+"}
    - job_name: muster-log-collector
      kubernetes_sd_configs:
      - role: pod
        namespaces: {names: ["muster"]}
        selectors:
        - role: pod
          label: app.kubernetes.io/name=muster,app.kubernetes.io/instance=muster,app.kubernetes.io/component=log-collector
      relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_phase, __meta_kubernetes_pod_container_port_name], regex: Running;monitor}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: instance}
      follow_redirects: false
      max_scrape_size: 256MiB
      metric_relabel_configs:
      - {action: keep, source_labels: [__name__], regex: "muster_.+|process_.+"}
    - job_name: muster-logs
      kubernetes_sd_configs:
      - role: pod
        namespaces: {names: ["muster"]}
        selectors:
        - role: pod
          label: app.kubernetes.io/name=muster,app.kubernetes.io/instance=muster,app.kubernetes.io/component=logs
      relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_phase, __meta_kubernetes_pod_container_port_name], regex: Running;http}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: instance}
      follow_redirects: false
      max_scrape_size: 256MiB
      metric_relabel_configs:
      - {action: keep, source_labels: [__name__], regex: "vl_(rows_(ingested|dropped)_total|storage_is_read_only)|process_.+"}
    - job_name: muster-metrics-store
      kubernetes_sd_configs:
      - role: pod
        namespaces: {names: ["muster"]}
        selectors:
        - role: pod
          label: app.kubernetes.io/name=muster,app.kubernetes.io/instance=muster,app.kubernetes.io/component=metrics-store
      relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_phase, __meta_kubernetes_pod_container_port_name], regex: Running;http}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: instance}
      follow_redirects: false
      max_scrape_size: 256MiB
      metric_relabel_configs:
      - {action: keep, source_labels: [__name__], regex: "vm_(rows_ignored_total|storage_is_read_only)|process_.+"}
    - job_name: muster-mirror
      kubernetes_sd_configs:
      - role: pod
        namespaces: {names: ["muster"]}
        selectors:
        - role: pod
          label: app.kubernetes.io/name=muster,app.kubernetes.io/instance=muster,app.kubernetes.io/component=mirror
      relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_phase, __meta_kubernetes_pod_container_port_name], regex: Running;monitor}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: instance}
      follow_redirects: false
      max_scrape_size: 256MiB
      metric_relabel_configs:
      - {action: keep, source_labels: [__name__], regex: "muster_.+|process_.+"}
    - job_name: muster-mirror-tracker
      kubernetes_sd_configs:
      - role: pod
        namespaces: {names: ["muster"]}
        selectors:
        - role: pod
          label: app.kubernetes.io/name=muster,app.kubernetes.io/instance=muster,app.kubernetes.io/component=mirror-tracker
      relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_phase, __meta_kubernetes_pod_container_port_name], regex: Running;monitor}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: instance}
      follow_redirects: false
      max_scrape_size: 256MiB
      metric_relabel_configs:
      - {action: keep, source_labels: [__name__], regex: "muster_.+|process_.+"}
    - job_name: muster-network
      kubernetes_sd_configs:
      - role: pod
        namespaces: {names: ["muster"]}
        selectors:
        - role: pod
          label: app.kubernetes.io/name=muster,app.kubernetes.io/instance=muster,app.kubernetes.io/component=network
      relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_phase, __meta_kubernetes_pod_container_port_name], regex: Running;monitor}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: instance}
      follow_redirects: false
      max_scrape_size: 256MiB
      metric_relabel_configs:
      - {action: keep, source_labels: [__name__], regex: "muster_.+|process_.+"}
    - job_name: muster-node
      kubernetes_sd_configs:
      - role: pod
        namespaces: {names: ["muster"]}
        selectors:
        - role: pod
          label: app.kubernetes.io/name=muster,app.kubernetes.io/instance=muster,app.kubernetes.io/component=node
      relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_phase, __meta_kubernetes_pod_container_port_name], regex: Running;metrics}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: instance}
      follow_redirects: false
      max_scrape_size: 256MiB
      honor_labels: true
      authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
      scheme: https
      tls_config: {insecure_skip_verify: true}
    - job_name: muster-operators
      kubernetes_sd_configs:
      - role: pod
        namespaces: {names: ["muster"]}
        selectors:
        - role: pod
          label: app.kubernetes.io/name=muster,app.kubernetes.io/instance=muster,app.kubernetes.io/component=operators
      relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_phase, __meta_kubernetes_pod_container_port_name], regex: Running;metrics}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: instance}
      follow_redirects: false
      max_scrape_size: 256MiB
      honor_labels: true
      authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
      scheme: https
      tls_config: {insecure_skip_verify: true}
      metric_relabel_configs:
      - {source_labels: [__name__], regex: muster_workload_.+|muster_alert_threshold, target_label: instance, replacement: ""}
    - job_name: muster-registry
      kubernetes_sd_configs:
      - role: pod
        namespaces: {names: ["muster"]}
        selectors:
        - role: pod
          label: app.kubernetes.io/name=muster,app.kubernetes.io/instance=muster,app.kubernetes.io/component=registry
      relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_phase, __meta_kubernetes_pod_container_port_name], regex: Running;monitor}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: instance}
      follow_redirects: false
      max_scrape_size: 256MiB
      metric_relabel_configs:
      - {action: keep, source_labels: [__name__], regex: "muster_.+|process_.+"}
    - job_name: muster-scheduler
      kubernetes_sd_configs:
      - role: pod
        namespaces: {names: ["muster"]}
        selectors:
        - role: pod
          label: app.kubernetes.io/name=muster,app.kubernetes.io/instance=muster,app.kubernetes.io/component=scheduler
      relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_phase, __meta_kubernetes_pod_container_port_name], regex: Running;https}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: instance}
      follow_redirects: false
      max_scrape_size: 256MiB
      honor_labels: true
      authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
      scheme: https
      tls_config: {insecure_skip_verify: true}
    - job_name: muster-vmalert
      kubernetes_sd_configs:
      - role: pod
        namespaces: {names: ["muster"]}
        selectors:
        - role: pod
          label: app.kubernetes.io/name=muster,app.kubernetes.io/instance=muster,app.kubernetes.io/component=vmalert
      relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_phase, __meta_kubernetes_pod_container_port_name], regex: Running;http}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: instance}
      follow_redirects: false
      max_scrape_size: 256MiB
      metric_relabel_configs:
      - {action: keep, source_labels: [__name__], regex: "vmalert_(config|execution|alerts_send)_.+|process_.+"}
    - job_name: lightvm
      kubernetes_sd_configs:
      - role: pod
        selectors: [{role: pod, label: muster.sh/lightvm}]
      relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_phase, __meta_kubernetes_pod_container_port_name], regex: Running;ssh}
      - {source_labels: [__address__], regex: "(.+):[0-9]+", target_label: __address__, replacement: "$1:9100"}
      - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
      follow_redirects: false
      max_scrape_size: 1MiB
      metric_relabel_configs:
      - {action: keep, source_labels: [__name__], regex: node_filesystem_(size|free)_bytes}
      - {action: keep, source_labels: [mountpoint], regex: /}
      - {action: labelkeep, regex: __name__|job|instance|namespace|pod|mountpoint}
      label_limit: 6
      sample_limit: 20
      series_limit: 20
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  labels:
    app.kubernetes.io/component: alertmanager
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
  name: muster-alertmanager
  namespace: muster
  annotations:
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 1Gi
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  labels:
    app.kubernetes.io/component: metrics-store
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
  name: muster-metrics-store
  namespace: muster
  annotations:
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 50Gi
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-alertmanager
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: alertmanager
    app.kubernetes.io/instance: muster
rules:
- nonResourceURLs: [/alerts]
  verbs: [post]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-metrics-store
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: metrics-store
    app.kubernetes.io/instance: muster
rules:
- apiGroups: [""]
  resources: [nodes, pods]
  verbs: [list, watch]
- apiGroups: [""]
  resources: [nodes/metrics]
  verbs: [get]
- nonResourceURLs: [/metrics]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: muster-alertmanager
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: alertmanager
    app.kubernetes.io/instance: muster
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: muster-alertmanager}
subjects: [{kind: ServiceAccount, namespace: muster, name: muster-alertmanager}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: muster-metrics-store
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: metrics-store
    app.kubernetes.io/instance: muster
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: muster-metrics-store}
subjects: [{kind: ServiceAccount, namespace: muster, name: muster-metrics-store}]
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: vmalert
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
  name: muster-vmalert
  namespace: muster
spec:
  selector:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: vmalert
    app.kubernetes.io/instance: muster
  ports: [{name: http, port: 8880, targetPort: http}]
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: alertmanager
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
  name: muster-alertmanager
  namespace: muster
spec:
  selector:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: alertmanager
    app.kubernetes.io/instance: muster
  ports: [{name: http, port: 9093, targetPort: http}]
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: metrics-store
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
  name: muster-metrics-store
  namespace: muster
spec:
  selector:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: metrics-store
    app.kubernetes.io/instance: muster
  ports: [{name: http, port: 8428, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/component: vmalert
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
  name: muster-vmalert
  namespace: muster
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: muster
      app.kubernetes.io/component: vmalert
      app.kubernetes.io/instance: muster
  template:
    metadata:
      labels:
        app.kubernetes.io/name: muster
        app.kubernetes.io/component: vmalert
        app.kubernetes.io/instance: muster
      annotations:
        checksum/config: 735781f97e611fdffb585d2c1e398648998f830fe9420a18b0bcdbc75426e0fb
    spec:
      automountServiceAccountToken: false
      priorityClassName: "system-cluster-critical"
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: vmalert
          image: "docker.io/victoriametrics/vmalert:v1.151.0"
          args:
            - -rule=http://muster-operators.muster.svc:10266/rules.yaml
            - -configCheckInterval=5s
            - -rule.evalDelay=3s
            - -rule.resendDelay=20s
            - -datasource.url=http://muster-metrics-store.muster.svc:8428
            - -notifier.url=http://muster-alertmanager.muster.svc:9093
            - -http.disableCORS
            - -enableTCP6
            - -remoteWrite.url=http://muster-metrics-store.muster.svc:8428
            - -remoteRead.url=http://muster-metrics-store.muster.svc:8428
            - -rule=/etc/muster/alerts.yaml
          ports: [{name: http, containerPort: 8880}]
          startupProbe:
            httpGet: {port: http, path: /-/healthy}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {port: http, path: /-/healthy}
            timeoutSeconds: 10
          readinessProbe:
            httpGet: {port: http, path: /-/ready}
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env:
          resources:
            requests:
              cpu: 50m
              memory: 64Mi
          volumeMounts:
            - {name: config, mountPath: /etc/muster, readOnly: true}
      volumes:
        - name: config
          configMap: {name: muster-vmalert}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/component: alertmanager
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
  name: muster-alertmanager
  namespace: muster
spec:
  replicas: 1
  strategy:
    type: Recreate # Only one pod at a time can use the volume.
  selector:
    matchLabels:
      app.kubernetes.io/name: muster
      app.kubernetes.io/component: alertmanager
      app.kubernetes.io/instance: muster
  template:
    metadata:
      labels:
        app.kubernetes.io/name: muster
        app.kubernetes.io/component: alertmanager
        app.kubernetes.io/instance: muster
      annotations:
        checksum/config: 93b3a82e38a67b015f49632f3d707260c2dae2b0c223e2ad658e92e315f0eebf
    spec:
      serviceAccountName: muster-alertmanager
      priorityClassName: "system-cluster-critical"
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: alertmanager
          image: "quay.io/prometheus/alertmanager:v0.29.0"
          args:
            - --config.file=/etc/muster/alertmanager.yaml
            - --storage.path=/data
            - --cluster.listen-address=
            - --data.maintenance-interval=10s
          ports: [{name: http, containerPort: 9093}]
          startupProbe:
            httpGet: {port: http, path: /-/healthy}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {port: http, path: /-/healthy}
            timeoutSeconds: 10
          readinessProbe:
            httpGet: {port: http, path: /-/ready}
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env:
          resources:
            requests:
              cpu: 20m
              memory: 64Mi
          volumeMounts:
            - {name: config, mountPath: /etc/muster, readOnly: true}
            - {name: data, mountPath: /data}
      volumes:
        - name: config
          secret: {secretName: muster-alertmanager}
        - name: data
          persistentVolumeClaim: {claimName: muster-alertmanager}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/component: metrics-store
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
  name: muster-metrics-store
  namespace: muster
spec:
  replicas: 1
  strategy:
    type: Recreate # Only one pod at a time can use the volume.
  selector:
    matchLabels:
      app.kubernetes.io/name: muster
      app.kubernetes.io/component: metrics-store
      app.kubernetes.io/instance: muster
  template:
    metadata:
      labels:
        app.kubernetes.io/name: muster
        app.kubernetes.io/component: metrics-store
        app.kubernetes.io/instance: muster
      annotations:
        checksum/config: 9a6a64485ffe1be30a67b43295a3c9b650eff981d1026ecf28236ecaabe601b5
    spec:
      serviceAccountName: muster-metrics-store
      priorityClassName: "system-cluster-critical"
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: metrics-store
          image: "docker.io/victoriametrics/victoria-metrics:v1.151.0"
          args:
            - -storageDataPath=/data
            - -retentionPeriod=30d
            - -promscrape.config=/etc/muster/scrape.yaml
            - -search.latencyOffset=3s
            - -promscrape.kubernetesSDCheckInterval=5s
            - -dedup.minScrapeInterval=1ms
            - -enableMetadata=false
            - -promscrape.suppressScrapeErrorsDelay=10m
            - -promscrape.suppressDuplicateScrapeTargetErrors
            - -http.disableCORS
            - -enableTCP6
          ports: [{name: http, containerPort: 8428}]
          startupProbe:
            httpGet: {port: http, path: /-/healthy}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {port: http, path: /-/healthy}
            timeoutSeconds: 10
          readinessProbe:
            httpGet: {port: http, path: /-/ready}
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env:
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: 200m
              memory: 512Mi
          volumeMounts:
            - {name: config, mountPath: /etc/muster, readOnly: true}
            - {name: data, mountPath: /data}
      volumes:
        - name: config
          configMap: {name: muster-metrics-store}
        - name: data
          persistentVolumeClaim: {claimName: muster-metrics-store}
