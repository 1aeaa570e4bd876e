{{- include "muster.defaults" . -}}
{{- $registry := .Values.registry | default dict }}
{{- if $registry.enabled }}
{{- $name := include "muster.registry" . }}
{{- $labels := include "muster.componentLabels" (list . "registry") }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace ($registry.secretName | default $name)).data | default dict }}
{{- if not $registry.secretName }}
{{- if not $data }}
{{- $ca := genCA "muster-registry-ca" 36500 }}
{{- $cert := genSignedCert "muster-registry" nil (list (printf "%s-api.%s.svc" $name .Release.Namespace)) 36500 $ca }}
{{- $data = dict "key" (randAlphaNum 48 | b64enc) "tls.crt" (b64enc $cert.Cert) "tls.key" (b64enc $cert.Key) "ca.crt" (b64enc $ca.Cert) }}
{{- end }}
# Upgrades keep the data, so that passwords stay valid, and old and new pods trust each other.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
data: {{- toYaml $data | nindent 2 }}
---
{{- else if $registry.caBundle }}
{{- $data = dict "ca.crt" (b64enc $registry.caBundle) }}
{{- end }}
{{- if not (get $data "ca.crt") }}
{{- fail (printf "cannot read ca.crt from the registry's Secret %q: create the Secret first, or set registry.caBundle" ($registry.secretName | default $name)) }}
{{- end }}
# This Service is separate, so that registry.service.type does not publish the aggregated API.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-api
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  selector: {{- $labels | nindent 4 }}
  ports:
    - {name: https, port: 443, targetPort: api}
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata:
  name: v1alpha1.registry.muster.sh
  labels: {{- $labels | nindent 4 }}
spec:
  group: registry.muster.sh
  version: v1alpha1
  groupPriorityMinimum: 100
  versionPriority: 100
  service:
    name: {{ $name }}-api
    namespace: {{ .Release.Namespace }}
    port: 443
  caBundle: {{ get $data "ca.crt" }}
{{- end }}
