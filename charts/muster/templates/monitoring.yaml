{{- include "muster.defaults" . -}}
{{- $metrics := .Values.metrics | default dict }}
{{- $monitor := $metrics.serviceMonitor | default dict }}
{{- if $monitor.enabled }}
{{- $interval := include "muster.monitorInterval" . }}
{{- $serving := include "muster.visibilityPort" . | empty | ternary "https" "serving" }}
{{- $ports := dict (include "muster.scheduler" .) (list $serving (include "muster.servingPort" .) (include "muster.labels" .)) }}
{{- if .Values.operators.enabled }}
{{- $_ := set $ports (include "muster.operators" .) (list "metrics" 10264 (include "muster.operatorsLabels" .)) }}
{{- end }}
{{- if dig "enabled" false (.Values.node | default dict) }}
{{- $_ := set $ports (printf "%s-node" .Release.Name) (list "metrics" 10265 (include "muster.nodeLabels" .)) }}
{{- end }}
{{- range $program, $port := $ports }}
# This Service lists every replica, so that Prometheus scrapes all of them.
apiVersion: v1
kind: Service
metadata:
  name: {{ $program | trunc 55 | trimSuffix "-" }}-metrics
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "muster.metricsLabels" $ | nindent 4 }}
spec:
  clusterIP: None
  selector: {{- index $port 2 | nindent 4 }}
  ports:
    - name: metrics
      port: {{ index $port 1 }}
      targetPort: {{ index $port 0 }}
---
{{- end }}
# The Service has endpoints only for the pods that have this port.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "muster.componentName" (list . "monitor") }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.metricsLabels" . | nindent 4 }}
spec:
  clusterIP: None
  selector: {app.kubernetes.io/name: muster, app.kubernetes.io/instance: {{ quote .Release.Name }}}
  ports: [{name: monitor, port: 10274, targetPort: monitor}]
---
{{- $api := .Values.api | default dict }}
{{- if $api.enabled }}
apiVersion: v1
kind: Service
metadata:
  name: {{ printf "%s-api" .Release.Name | trunc 55 | trimSuffix "-" }}-metrics
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.metricsLabels" . | nindent 4 }}
spec:
  clusterIP: None
  selector: {{- include "muster.apiLabels" . | nindent 4 }}
  ports:
    - name: api
      port: 8080
      targetPort: api
---
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "muster.monitoring" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "muster.metricsLabels" . | nindent 4 }}
    {{- with $monitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels: {{- include "muster.metricsLabels" . | nindent 6 }}
  endpoints:
    - port: metrics
      scheme: https
      {{- if $metrics.url }}
      # The series of workloads and GPUs have their own labels namespace and pod, which Prometheus would otherwise rename.
      honorLabels: true
      {{- end }}
      {{- with $interval }}
      interval: {{ . }}
      {{- end }}
      # The replicas use the API server to authorize this token.
      bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
      # The replicas generate their own certificates.
      tlsConfig: {{- $monitor.tlsConfig | default (dict "insecureSkipVerify" true) | toYaml | nindent 8 }}
    {{- if $api.enabled }}
    - port: api
      {{- with $interval }}
      interval: {{ . }}
      {{- end }}
      bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
      {{- if dig "tls" "secretName" "" $api }}
      scheme: https
      tlsConfig: {{- $monitor.tlsConfig | default (dict "insecureSkipVerify" true) | toYaml | nindent 8 }}
      {{- end }}
    {{- end }}
    - port: monitor
      {{- with $interval }}
      interval: {{ . }}
      {{- end }}
{{- if $metrics.url }}
---
# Tenants control these targets, so Prometheus sends no token, and stores at most two series for each pod.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "muster.lightVMs" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- merge (include "muster.metricsLabels" . | fromYaml) ($monitor.labels | default dict) | toYaml | nindent 4 }}
spec:
  namespaceSelector: {any: true}
  selector:
    matchExpressions: [{key: muster.sh/lightvm, operator: Exists}]
  bodySizeLimit: 1MiB
  sampleLimit: 20
  labelLimit: 6
  podMetricsEndpoints:
    - port: ssh
      interval: {{ $interval }}
      followRedirects: false
      honorTimestamps: false
      relabelings:
        - {sourceLabels: [__address__], regex: "(.+):[0-9]+", targetLabel: __address__, replacement: "$1:9100"}
      metricRelabelings:
        - {action: keep, sourceLabels: [__name__], regex: node_filesystem_(size|free)_bytes}
        - {action: keep, sourceLabels: [mountpoint], regex: /}
        - {action: labelkeep, regex: __name__|job|instance|namespace|pod|mountpoint}
{{- end }}
{{- end }}
{{- with $metrics.rules }}
{{- if .enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "muster.monitoring" $ }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "muster.metricsLabels" $ | nindent 4 }}
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- $.Files.Get "files/monitoring/alerts.yaml" | nindent 2 }}
{{- end }}
{{- end }}
{{- with $metrics.dashboard }}
{{- if .enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "muster.monitoring" $ }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "muster.metricsLabels" $ | nindent 4 }}
    {{- .labels | default (dict "grafana_dashboard" "1") | toYaml | nindent 4 }}
data:
  muster.json: |
    {{- $.Files.Get "files/monitoring/dashboard.json" | nindent 4 }}
{{- end }}
{{- end }}
