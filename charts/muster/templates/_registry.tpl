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

{{- /* muster.registryUsesGateway reports whether the registry is published on the chart's Gateway. */ -}}
{{- define "muster.registryUsesGateway" -}}
{{- $registry := .Values.registry | default dict -}}
{{- if and (.Values.gateway).enabled $registry.enabled ($registry.httpRoute).enabled (not ($registry.httpRoute).parentRefs) -}}
true
{{- end -}}
{{- end -}}

{{- /* muster.registryRoute returns the HTTPRoute of the registry. Its argument is (list $ NAME PARENTREFS). */ -}}
{{- define "muster.registryRoute" -}}
{{- $root := first . -}}
{{- $registry := $root.Values.registry -}}
{{- $hostname := include "muster.registryHostname" $root -}}
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: {{ index . 1 }}
  namespace: {{ $root.Release.Namespace }}
  labels: {{- include "muster.componentLabels" (list $root "registry") | nindent 4 }}
spec:
  parentRefs: {{- toYaml (last .) | nindent 4 }}
  hostnames: [{{ quote $hostname }}]
  rules:
    - backendRefs:
        - {name: {{ include "muster.registry" $root }}, port: {{ empty ($registry.tls).secretName | ternary 80 443 }}}
      {{- if has $hostname (include "muster.apiHosts" $root | fromJsonArray) }}
      # The console has the other paths of this host.
      matches: [{path: {type: PathPrefix, value: /v2}}, {path: {type: Exact, value: /token}}]
      {{- end }}
      {{- with $registry.httpRoute.requestTimeout }}
      timeouts:
        request: {{ . }}
      {{- end }}
{{- end -}}
