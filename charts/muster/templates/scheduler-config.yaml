{{- include "muster.defaults" . -}}
{{- $fixed := dict
      "apiVersion" "config.muster.sh/v1alpha1"
      "kind" "SchedulerConfiguration"
      "schedulerName" .Values.schedulerName
      "leaderElection" (dict "resourceNamespace" .Release.Namespace)
      "serving" (dict "bindAddress" "0.0.0.0") -}}
{{- if include "muster.certificateSecret" . }}
{{- $_ := set $fixed "serving" (dict "bindAddress" "0.0.0.0" "certFile" "/etc/muster-tls/tls.crt" "keyFile" "/etc/muster-tls/tls.key") }}
{{- end -}}
{{- if .Values.prePull.enabled }}
{{- if not (and .Values.operators.enabled (contains "prepull" (include "muster.controllers" .))) }}
{{- fail "prePull.enabled requires operators.enabled=true and the controller prepull, which creates the pods that pull the images" }}
{{- end }}
{{- $_ := set $fixed "prePull" (dict "enabled" true) }}
{{- end -}}
{{- if .Values.colocation.enabled }}
{{- $_ := set $fixed "colocation" (dict "enabled" true "lending" .Values.colocation.lending.enabled) }}
{{- end -}}
{{- if include "muster.checksSubmitters" . }}
{{- $_ := set $fixed "queues" (dict "identifyUsers" true) }}
{{- end -}}
{{- $config := mergeOverwrite $fixed .Values.config }}
{{- if .Values.replaceVolcano }}
{{- $names := without (append (dig "additionalSchedulerNames" list $config) "volcano" | uniq) (get $config "schedulerName") }}
{{- $_ := set $config "additionalSchedulerNames" $names }}
{{- $_ := set $config "podGroups" (dict "empty" "Enqueue") }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "muster.scheduler" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.labels" . | nindent 4 }}
data:
  scheduler.yaml: |
    {{- toYaml $config | nindent 4 }}
