{{- include "muster.defaults" . -}}
{{- if .Values.operators.enabled }}
{{- $fixed := dict
      "apiVersion" "config.muster.sh/v1alpha1"
      "kind" "OperatorsConfiguration"
      "leaderElection" (dict "resourceNamespace" .Release.Namespace)
      "serving" (dict "bindAddress" "0.0.0.0")
      "spark" (dict "schedulerName" .Values.schedulerName)
      "tensorFlow" (dict "schedulerName" .Values.schedulerName)
      "notebooks" (dict "schedulerName" .Values.schedulerName "image" (include "muster.ownImage" .))
      "microservices" (dict "schedulerName" .Values.schedulerName)
      "lightVMs" (dict "schedulerName" .Values.schedulerName "image" (include "muster.ownImage" .)) -}}
{{- with .Values.notebooks }}
{{- $_ := mergeOverwrite $fixed.notebooks . }}
{{- end -}}
{{- $gateway := include "muster.defaultGateway" . | fromJson }}
{{- if $gateway.name }}
{{- $_ := set $fixed.microservices "gateway" $gateway }}
{{- end -}}
{{- with dig "prometheus" dict (.Values.microservices | default dict) }}
{{- include "muster.requireURL" (list "microservices.prometheus.url" .url "http://prometheus.monitoring:9090") }}
{{- $actions := dict "onMissingData" .onMissingData }}
{{- range $name, $check := .checks }}
{{- $_ := set $actions (printf "checks.%s.onMissingData" $name) ($check).onMissingData }}
{{- end }}
{{- range $field, $action := $actions }}
{{- if and $action (not (has $action (list "Pause" "Continue"))) }}
{{- fail (printf "invalid microservices.prometheus.%s %q: use Pause or Continue" $field (toString $action)) }}
{{- end }}
{{- end }}
{{- $_ := set $fixed.microservices "prometheus" . }}
{{- end -}}
{{- with include "muster.metricsURL" . }}
{{- $_ := set $fixed "metrics" (dict "url" .) }}
{{- range $key, $value := dict "tokenFile" (include "muster.metricsTokenFile" $) "tenant" $.Values.metrics.tenant }}
{{- if $value }}{{ $_ := set $fixed.metrics $key (toString $value) }}{{ end }}
{{- end }}
{{- $prometheus := $fixed.microservices.prometheus | default dict }}
{{- $_ := set $fixed.microservices "prometheus" (merge (dict "url" ($prometheus.url | default .)) $prometheus) }}
{{- end -}}
{{- with and ((.Values.metrics).store).enabled .Values.metrics.store.dailySeriesLimit }}
{{- $_ := set $fixed "dailySeriesLimit" (int64 .) }}
{{- end -}}
{{- if (.Values.alerts).enabled }}
{{- $_ := set $fixed "alerts" (include "muster.alertsConfig" . | fromJson) }}
{{- end -}}
{{- /* A service at one of these hosts would receive the sign-ins of other users. */ -}}
{{- with append (include "muster.apiHosts" . | fromJsonArray) (include "muster.registryHostname" .) | compact }}
{{- $_ := set $fixed.microservices "reservedHosts" . }}
{{- end -}}
{{- with .Values.lightVMs }}
{{- $_ := set $fixed.lightVMs "machineImage" .machineImage }}
{{- if .dataVolumes }}
{{- $_ := set $fixed.lightVMs "dataVolumes" true }}
{{- end }}
{{- if .runtimeClass.create }}
{{- $_ := set $fixed.lightVMs "runtimeClassName" (include "muster.lightVMs" $) }}
{{- end }}
{{- end -}}
{{- if .Values.operators.readSparkConfigMaps }}
{{- $_ := set $fixed.spark "readSparkConfigMaps" true }}
{{- end -}}
{{- if .Values.operators.restrictSparkConf }}
{{- $_ := set $fixed.spark "restrictSparkConf" true }}
{{- end -}}
{{- with include "muster.jobNamespaces" . | fromJsonArray }}
{{- $_ := set $fixed "namespaces" . }}
{{- end -}}
{{- with .Values.operators.notifications }}
{{- if .hosts }}
{{- $_ := set $fixed "notifications" . }}
{{- end }}
{{- end -}}
{{- if .Values.prePull.enabled }}
{{- $_ := set $fixed "prePull" .Values.prePull }}
{{- end -}}
{{- if dig "quarantine" "enabled" .Values.quarantine.enabled .Values.operators.config }}
{{- $_ := set $fixed "quarantine" (deepCopy .Values.quarantine) }}
{{- $_ := merge $fixed.quarantine.probe (dict "image" (include "muster.ownImage" .) "imagePullSecrets" .Values.imagePullSecrets) }}
{{- end -}}
{{- if .Values.historyServer.enabled }}
{{- $_ := set $fixed.spark "historyServer" (.Values.historyServer.url | default (include "muster.sparkHistoryURL" .)) }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "muster.operators" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.operatorsLabels" . | nindent 4 }}
data:
  operators.yaml: |
    {{- mergeOverwrite $fixed .Values.operators.config | toYaml | nindent 4 }}
{{- end }}
