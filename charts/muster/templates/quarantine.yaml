{{- include "muster.defaults" . -}}
{{- if dig "quarantine" "enabled" .Values.quarantine.enabled .Values.operators.config }}
{{- if not (and .Values.operators.enabled (contains "quarantine" (include "muster.controllers" .))) }}
{{- fail "quarantine.enabled requires operators.enabled=true and the controller quarantine" }}
{{- end }}
{{- $name := include "muster.operators" . }}
{{- $user := printf "system:serviceaccount:%s:%s" .Release.Namespace $name }}
{{ .Files.Get "files/quarantine-policy.yaml" | replace "POLICY_NAME" (print $name "-quarantine") | replace "OPERATORS_USER" $user }}
{{- end }}
