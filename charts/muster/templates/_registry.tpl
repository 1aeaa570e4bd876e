{{- define "muster.registry" -}}
{{ printf "%s-registry" .Release.Name | trunc 58 | trimSuffix "-" }}
{{- end -}}

{{- /* muster.registryHostname returns registry.host without its port, or nothing if the registry is disabled. */ -}}
{{- define "muster.registryHostname" -}}
{{- if (.Values.registry).enabled -}}
{{ .Values.registry.host | default "" | splitList ":" | first }}
{{- end -}}
{{- end -}}

{{- /* muster.registryAuditURL returns the URL of the muster-api that stores the audit log, if there is one. */ -}}
{{- define "muster.registryAuditURL" -}}
{{- $api := .Values.api | default dict -}}
{{- if .Values.registry.auditURL -}}
{{ .Values.registry.auditURL }}
{{- else if and $api.enabled ($api.database).enabled -}}
{{ empty ($api.tls).secretName | ternary "http" "https" }}://{{ include "muster.api" . }}.{{ .Release.Namespace }}.svc
{{- end -}}
{{- end -}}
