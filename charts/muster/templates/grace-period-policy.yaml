{{- include "muster.defaults" . -}}
{{- $user := printf "system:serviceaccount:%s:%s" .Release.Namespace (include "muster.serviceAccount" .) }}
{{ .Files.Get "files/grace-period-policy.yaml" | replace "POLICY_NAME" (include "muster.scheduler" .) | replace "SCHEDULER_USER" $user }}
