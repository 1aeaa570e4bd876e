{{- include "muster.defaults" . -}}
{{- $registry := .Values.registry | default dict }}
{{- if $registry.enabled }}
{{- $name := include "muster.registry" . }}
{{- $labels := include "muster.componentLabels" (list . "registry") }}
{{- $hostname := include "muster.registryHostname" . }}
{{- $backendTLS := not (empty ($registry.tls).secretName) }}
{{- $port := ternary 443 80 $backendTLS }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
  {{- with ($registry.service).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ ($registry.service).type | default "ClusterIP" }}
  selector: {{- $labels | nindent 4 }}
  ports:
    - {name: {{ ternary "https" "http" $backendTLS }}, port: {{ $port }}, targetPort: registry}
{{- if ($registry.ingress).enabled }}
{{- /* By default, nginx refuses large layers and buffers them on its disk. */}}
{{- $annotations := dict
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
  labels: {{- $labels | nindent 4 }}
  annotations: {{- mergeOverwrite $annotations ($registry.ingress.annotations | default dict) | toYaml | nindent 4 }}
spec:
  {{- with $registry.ingress.className }}
  ingressClassName: {{ . }}
  {{- end }}
  {{- if not $registry.plainHTTP }}
  tls:
    - hosts: [{{ quote $hostname }}]
      {{- with $registry.ingress.tlsSecretName }}
      secretName: {{ . }}
      {{- end }}
  {{- end }}
  rules:
    - host: {{ quote $hostname }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ $name }}
                port: {number: {{ $port }}}
{{- end }}
{{- /* gateway.yaml creates the route to the chart's own Gateway. */}}
{{- if and ($registry.httpRoute).enabled (not (include "muster.registryUsesGateway" .)) }}
{{- if not $registry.httpRoute.parentRefs }}
{{- fail "registry.httpRoute.parentRefs is empty: set gateway.enabled=true, or name your Gateway's HTTPS listeners, such as [{namespace: infra, name: web, sectionName: https}]" }}
{{- end }}
---
{{ include "muster.registryRoute" (list . $name $registry.httpRoute.parentRefs) }}
{{- end }}
{{- end }}
