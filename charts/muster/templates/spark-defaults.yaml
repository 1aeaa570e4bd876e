{{- include "muster.defaults" . -}}
{{- $files := dict }}
{{- if .Values.historyServer.enabled }}
{{- range .Values.historyServer.namespaces }}
{{- $directory := replace "NAMESPACE" . $.Values.historyServer.logDirectory }}
{{- $_ := set $files . (dict "spark.eventLog.enabled" "true" "spark.eventLog.dir" $directory) }}
{{- end }}
{{- end }}
{{- $files = mergeOverwrite $files (.Values.operators.sparkDefaultsByNamespace | default dict) }}
{{- with .Values.operators.sparkDefaults }}
{{- $_ := set $files "" . }}
{{- end }}
{{- if and .Values.operators.enabled $files }}
# The CLI and the operators find the cluster's defaults in kube-public, without knowing Muster's namespace.
apiVersion: v1
kind: ConfigMap
metadata:
  name: muster-spark-defaults
  namespace: kube-public
  labels: {{- include "muster.operatorsLabels" . | nindent 4 }}
data:
  {{- range $namespace, $settings := $files }}
  {{ printf "%s.spark-defaults.conf" $namespace | trimPrefix "." }}: |
    {{- range $key, $value := $settings }}
    {{ $key }}={{ ternary (toString $value) (toJson $value) (kindIs "string" $value) | replace "\\" "\\\\" | replace "\n" "\\n" }}
    {{- end }}
  {{- end }}
{{ include "muster.letAllRead" (list "muster-spark-defaults" (include "muster.operatorsLabels" .)) }}
{{- end }}
