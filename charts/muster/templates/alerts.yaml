{{- include "muster.defaults" . -}}
{{- $alerts := .Values.alerts | default dict }}
{{- $ownStore := ((.Values.metrics).store).enabled }}
{{- $prometheusRule := ($alerts.prometheusRule).enabled }}
{{- if and $prometheusRule (not $alerts.enabled) }}
{{- fail "alerts.prometheusRule.enabled requires alerts.enabled: set both to true, or both to false" }}
{{- end }}
{{- if $alerts.enabled }}
{{- if not (include "muster.metricsURL" .) }}
{{- fail "alerts.enabled requires a metrics store: set metrics.store.enabled=true, or set metrics.url to the URL of your Prometheus" }}
{{- end }}
{{- if not (and .Values.operators.enabled (contains "alerts" (include "muster.controllers" .))) }}
{{- fail "alerts.enabled requires the alerts controller: set operators.enabled=true, and add alerts to operators.config.controllers if you set that list" }}
{{- end }}
{{- if and $prometheusRule $ownStore }}
{{- fail "alerts.prometheusRule.enabled does not work with metrics.store.enabled, because only your Prometheus reads a PrometheusRule: set metrics.url instead, or set alerts.prometheusRule.enabled=false" }}
{{- end }}
{{- if and $prometheusRule (not $alerts.alertmanagerURL) }}
{{- fail "alerts.prometheusRule.enabled requires alerts.alertmanagerURL: set it to the Alertmanager that your Prometheus sends alerts to" }}
{{- end }}
{{- include "muster.requireURL" (list "alerts.alertmanagerURL" $alerts.alertmanagerURL "http://alertmanager.monitoring:9093") }}
{{- $operators := printf "%s.%s.svc" (include "muster.operators" .) .Release.Namespace }}
{{- $postAlerts := "- nonResourceURLs: [/alerts]\n  verbs: [post]" }}
# vmalert fetches the rules from this Service, and Alertmanager posts alerts to it.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "muster.operators" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.operatorsLabels" . | nindent 4 }}
spec:
  selector: {{- include "muster.operatorsLabels" . | nindent 4 }}
  ports:
    - {name: https, port: 10264}
    {{- if not $prometheusRule }}
    - {name: rules, port: 10266}
    {{- end }}

{{- if not $prometheusRule }}
{{- /*
evalDelay matches the store's search.latencyOffset. An alert expires in Alertmanager after four times resendDelay, which
leaves time for vmalert to restart.
*/ -}}
{{- $store := include "muster.metricsURL" . }}
{{- $args := list
  (printf "-rule=http://%s:10266/rules.yaml" $operators) "-configCheckInterval=5s" "-rule.evalDelay=3s" "-rule.resendDelay=20s"
  (printf "-datasource.url=%s" $store) (printf "-notifier.url=%s" (include "muster.alertmanagerURL" .)) "-http.disableCORS" "-enableTCP6" }}
{{- with include "muster.metricsTokenFile" . }}
{{- $args = append $args (printf "-datasource.bearerTokenFile=%s" .) }}
{{- end }}
{{- with .Values.metrics.tenant }}
{{- $args = append $args (printf "-datasource.headers=X-Scope-OrgID:%v" .) }}
{{- end }}
{{- $files := dict }}
{{- if $ownStore }}
{{- /* vmalert saves the start time of each alert in the store, and reads it after a restart. */ -}}
{{- $args = concat $args (list (printf "-remoteWrite.url=%s" $store) (printf "-remoteRead.url=%s" $store) "-rule=/etc/muster/alerts.yaml") }}
{{- $files = dict "alerts.yaml" (.Files.Get "files/monitoring/alerts.yaml") }}
{{- end }}
{{- include "muster.monitoringServer" (dict
  "root" . "component" "vmalert" "values" $alerts.vmalert "port" 8880 "args" $args "kind" "ConfigMap" "files" $files
  "clients" (list "metrics-store") "queries" true) }}
{{- end }}

{{- if $alerts.alertmanagerURL }}
---
# Bind this role to the service account of your Alertmanager.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "muster.componentName" (list . "post-alerts") }}
  labels: {{- include "muster.componentLabels" (list . "alertmanager") | nindent 4 }}
rules:
{{ $postAlerts }}
{{- else }}
{{- $_ := required "alerts.alertmanager.size is required: set it to a size such as 1Gi" $alerts.alertmanager.size }}
{{- /* By default, a crash loses the silences and the record of notifications of the last 15 minutes. */ -}}
{{- $args := list
  "--config.file=/etc/muster/alertmanager.yaml" "--storage.path=/data" "--cluster.listen-address=" "--data.maintenance-interval=10s" }}
{{- include "muster.monitoringServer" (dict
  "root" . "component" "alertmanager" "values" $alerts.alertmanager "port" 9093 "args" $args
  "kind" "Secret" "files" (dict "alertmanager.yaml" (include "muster.alertmanagerConfig" .))
  "clients" (list "operators" "vmalert" "metrics-store") "rules" $postAlerts) }}
{{- end }}
{{- end }}
