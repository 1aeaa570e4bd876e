{{- include "muster.defaults" . -}}
{{- if .Values.enforceQueues }}
{{- $config := .Values.config | default dict }}
{{- if not (get ($config.queues | default dict) "bindNamespaces") }}
{{- fail "enforceQueues requires config.queues.bindNamespaces=true: without it, a pod that names no queue is not charged" }}
{{- end }}
{{- $readsKueue := get ($config.gangs | default dict) "kueuePodGroups" | default false | squote }}
{{ .Files.Get "files/queue-policy.yaml" | replace `["muster"]` (include "muster.schedulerNames" .) | replace `'false'` $readsKueue }}
{{- end }}
