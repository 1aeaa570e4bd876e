{{- include "muster.defaults" . -}}
{{- if include "muster.checksSubmitters" . }}
{{- /* The names include the release, because several releases can serve the API in one cluster. */}}
{{ .Files.Get "files/submitted-by.yaml" | replace "submitted-by.muster.sh" (printf "%s.submitted-by.muster.sh" .Release.Name) }}
{{- end }}
