{{- include "muster.defaults" . -}}
{{- $api := .Values.api | default dict }}
{{- $ingress := $api.ingress | default dict }}
{{- $route := $api.httpRoute | default dict }}
{{- if and $api.enabled (or $ingress.enabled $route.enabled) }}
{{- if not (regexMatch `^https://[a-z0-9.-]+(:[0-9]+)?/?$` (lower ($api.publicURL | default ""))) }}
{{- fail (printf "invalid api.publicURL %q: to publish the API, use an HTTPS URL without a path, such as https://muster.example.com" ($api.publicURL | default "")) }}
{{- end }}
{{- if and $api.notebookOrigins (not (regexMatch `^https://[*][.][a-z0-9.-]+(:[0-9]+)?/?$` (lower $api.notebookOrigins))) }}
{{- fail (printf "invalid api.notebookOrigins %q: to publish notebooks, use an HTTPS URL whose first label is *, such as https://*.notebooks.example.com" $api.notebookOrigins) }}
{{- end }}
{{- $name := include "muster.api" . }}
{{- $hosts := include "muster.apiHosts" . | fromJsonArray }}
{{- $backendTLS := not (empty ($api.tls).secretName) }}
{{- $port := ternary 443 80 $backendTLS }}
{{- if $ingress.enabled }}
{{- /* By default, nginx refuses large sign-in cookies and uploads, and closes idle streams after a minute. Some versions
     do not start unless the busy buffers grow with the buffer. muster-api limits request bodies itself. */}}
{{- $annotations := dict
      "nginx.ingress.kubernetes.io/proxy-buffer-size" "32k"
      "nginx.ingress.kubernetes.io/proxy-busy-buffers-size" "64k"
      "nginx.ingress.kubernetes.io/proxy-body-size" "0"
      "nginx.ingress.kubernetes.io/proxy-request-buffering" "off"
      "nginx.ingress.kubernetes.io/proxy-read-timeout" "3600"
      "nginx.ingress.kubernetes.io/proxy-send-timeout" "3600"
      "nginx.ingress.kubernetes.io/backend-protocol" (ternary "HTTPS" "HTTP" $backendTLS) }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.apiLabels" . | nindent 4 }}
  annotations: {{- mergeOverwrite $annotations ($ingress.annotations | default dict) | toYaml | nindent 4 }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ . }}
  {{- end }}
  tls:
    - hosts: {{ toJson $hosts }}
      {{- with $ingress.tlsSecretName }}
      secretName: {{ . }}
      {{- end }}
  rules:
    {{- range $hosts }}
    - host: {{ quote . }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ $name }}
                port: {number: {{ $port }}}
    {{- end }}
{{- end }}
{{- /* gateway.yaml creates the route to the chart's own Gateway. */}}
{{- if and $route.enabled (not (include "muster.consoleUsesGateway" .)) }}
{{- if not $route.parentRefs }}
{{- fail "api.httpRoute.parentRefs is empty: set gateway.enabled=true, or name your Gateway's HTTPS listeners, such as [{namespace: infra, name: web, sectionName: https}]" }}
{{- end }}
---
{{ include "muster.apiRoute" (list . $route.parentRefs) }}
{{- end }}
{{- end }}
