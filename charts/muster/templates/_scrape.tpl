{{- /* muster.scrapeConfig returns the scrape configuration of the bundled metrics store. */ -}}
{{- define "muster.scrapeConfig" -}}
{{- $store := .Values.metrics.store -}}
{{- $token := "{credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}" -}}
global:
  scrape_interval: 10s
  scrape_timeout: 9s
scrape_configs:
{{- $kubelet := dict
  "kubelet-cadvisor" (list "/metrics/cadvisor" "container_(cpu_usage_seconds_total|cpu_cfs_(throttled_)?periods_total|memory_working_set_bytes|oom_events_total|fs_usage_bytes);.+;.+|container_network_(receive|transmit)_bytes_total;.+;.*")
  "kubelet" (list "/metrics" "kubelet_volume_stats_(used|capacity)_bytes;.+;.*") }}
{{- range $job, $endpoint := $kubelet }}
- job_name: {{ $job }}
  kubernetes_sd_configs: [{role: node}]
  scheme: https
  metrics_path: {{ first $endpoint }}
  authorization: {{ $token }}
  tls_config:
    ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
    insecure_skip_verify: {{ not $store.verifyKubelets }}
  follow_redirects: false
  max_scrape_size: 64MiB
  # cAdvisor serves cached samples. Rates are exact only with the time at which each sample was taken.
  honor_timestamps: true
  metric_relabel_configs:
  - {action: keep, source_labels: [__name__, namespace, container], regex: {{ last $endpoint | quote }}}
  - {action: labeldrop, regex: image|name}
{{- end }}
{{- $ports := dict
  "scheduler" (include "muster.visibilityPort" . | empty | ternary "https" "serving")
  "operators" "metrics" "node" "metrics" "api" "api" "gateway" "metrics" "vmalert" "http" "alertmanager" "http" "logs" "http" "metrics-store" "http" }}
{{- /* The series to keep of the components that need no token. */ -}}
{{- $kept := dict "gateway" "traefik_.+" "vmalert" "vmalert_(config|execution|alerts_send)_.+|process_.+" "alertmanager" "alertmanager_notification.+_total|process_.+"
  "logs" "vl_(rows_(ingested|dropped)_total|storage_is_read_only)|process_.+" "metrics-store" "vm_(rows_ignored_total|storage_is_read_only)|process_.+" }}
{{- range include "muster.monitored" . | splitList "," }}
{{- $_ := set $ports . "monitor" }}
{{- $_ := set $kept . "muster_.+|process_.+" }}
{{- end }}
{{- range $component, $port := $ports }}
- job_name: muster-{{ $component }}
  # Tenants can copy these labels, but they cannot create pods in this namespace.
  kubernetes_sd_configs:
  - role: pod
    namespaces: {names: [{{ quote $.Release.Namespace }}]}
    selectors:
    - role: pod
      label: app.kubernetes.io/name=muster,app.kubernetes.io/instance={{ $.Release.Name }},app.kubernetes.io/component={{ $component }}
  relabel_configs:
  - {action: keep, source_labels: [__meta_kubernetes_pod_phase, __meta_kubernetes_pod_container_port_name], regex: Running;{{ $port }}}
  - {source_labels: [__meta_kubernetes_pod_name], target_label: instance}
  follow_redirects: false
  max_scrape_size: 256MiB
  {{- with get $kept $component }}
  metric_relabel_configs:
  - {action: keep, source_labels: [__name__], regex: {{ quote . }}}
  {{- else }}
  honor_labels: true
  authorization: {{ $token }}
  {{- if or (ne $component "api") (($.Values.api).tls).secretName }}
  scheme: https
  tls_config: {insecure_skip_verify: true}
  {{- end }}
  {{- end }}
  {{- if eq $component "operators" }}
  # Only the leader exports these series. Without the label instance, a new leader continues the same series.
  metric_relabel_configs:
  - {source_labels: [__name__], regex: muster_workload_.+|muster_alert_threshold, target_label: instance, replacement: ""}
  {{- end }}
{{- end }}
# Tenants control these targets, so the job sends no token, and stores at most two series for each pod.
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
  # Each series has exactly the six labels above. VictoriaMetrics accepts a label that occurs twice, such as a second
  # namespace or __name__, so this limit is what rejects it.
  label_limit: 6
  sample_limit: 20
  series_limit: 20
{{- with $store.extraScrapeConfigs }}
{{ toYaml . }}
{{- end }}
{{- end -}}
