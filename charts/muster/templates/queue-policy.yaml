{{- include "muster.defaults" . -}}
{{- if .Values.enforceQueues }}
{{- $config := .Values.config | default dict }}
{{- if not (get ($config.queues | default dict) "bindNamespaces") }}
{{- fail "enforceQueues requires config.queues.bindNamespaces=true: without it, a pod that names no queue is not charged" }}
{{- end }}
{{ .Files.Get "files/queue-policy.yaml" | replace `["muster"]` (include "muster.schedulerNames" .) }}
{{- end }}
