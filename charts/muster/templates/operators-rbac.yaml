{{- include "muster.defaults" . -}}
{{- if .Values.operators.enabled }}
{{- $namespaces := include "muster.jobNamespaces" . | fromJsonArray }}
{{- $quarantine := dig "quarantine" "enabled" .Values.quarantine.enabled .Values.operators.config }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "muster.operators" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.operatorsLabels" . | nindent 4 }}
  {{- with (.Values.operators.serviceAccount).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "muster.operators" . }}
  labels: {{- include "muster.operatorsLabels" . | nindent 4 }}
rules:
{{ .Files.Get "files/operators-cluster-rules.yaml" }}
{{- if not (or .Values.operators.restrictSparkConf (dig "spark" "restrictSparkConf" false .Values.operators.config)) }}
{{ .Files.Get "files/operators-secret-rules.yaml" }}
{{- end }}
{{- if or .Values.operators.readSparkConfigMaps (dig "spark" "readSparkConfigMaps" false .Values.operators.config) }}
{{ .Files.Get "files/operators-config-map-rules.yaml" }}
{{- end }}
{{- if contains "tensorflow" (include "muster.controllers" .) }}
{{ .Files.Get "files/operators-tensorflow-rules.yaml" }}
{{- end }}
{{- if contains "lifecycle" (include "muster.controllers" .) }}
{{ .Files.Get "files/operators-lifecycle-rules.yaml" }}
{{- end }}
{{- if contains "notebook" (include "muster.controllers" .) }}
{{ .Files.Get "files/operators-notebook-rules.yaml" }}
{{- end }}
{{- if contains "microservice" (include "muster.controllers" .) }}
{{ .Files.Get "files/operators-microservice-rules.yaml" }}
{{- end }}
{{- if contains "lightvm" (include "muster.controllers" .) }}
{{ .Files.Get "files/operators-lightvm-rules.yaml" }}
{{- end }}
{{- if contains "alerts" (include "muster.controllers" .) }}
{{ .Files.Get "files/operators-alerts-rules.yaml" }}
{{- end }}
{{- $ingress := dig "spark" "ingress" dict .Values.operators.config | default dict }}
{{- if or $ingress.urlFormat $ingress.ofPorts }}
{{ .Files.Get "files/operators-ingress-rules.yaml" }}
{{- end }}
{{- if $namespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "muster.operators" . }}-global
  labels: {{- include "muster.operatorsLabels" . | nindent 4 }}
rules:
{{- end }}
{{ .Files.Get "files/operators-global-rules.yaml" }}
{{- if dig "prePull" "enabled" .Values.prePull.enabled .Values.operators.config }}
{{ .Files.Get "files/operators-pre-pull-rules.yaml" }}
{{- end }}
{{- if $quarantine }}
{{ .Files.Get "files/operators-quarantine-rules.yaml" }}
{{- end }}
{{- with include "muster.outdated" . }}
# An earlier chart installed these CRDs. After they are updated, the next upgrade removes this permission.
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: [{{ . }}]
  verbs: [get, update]
{{- end }}
{{- range $namespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "muster.operators" $ }}-jobs
  namespace: {{ . }}
  labels: {{- include "muster.operatorsLabels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "muster.operators" $ }}
subjects:
  - kind: ServiceAccount
    name: {{ include "muster.operators" $ }}
    namespace: {{ $.Release.Namespace }}
{{- end }}
---
# The roleRef of a binding is immutable, so each role needs a binding with a different name.
{{- $everywhere := printf "%s%s" (include "muster.operators" .) (ternary "-global" "" (gt (len $namespaces) 0)) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $everywhere }}
  labels: {{- include "muster.operatorsLabels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $everywhere }}
subjects:
  - kind: ServiceAccount
    name: {{ include "muster.operators" . }}
    namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "muster.operators" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.operatorsLabels" . | nindent 4 }}
rules:
{{ .Files.Get "files/operators-namespace-rules.yaml" }}
{{- if $quarantine }}
{{ .Files.Get "files/operators-quarantine-namespace-rules.yaml" }}
{{- end }}
{{- if ((.Values.alerts).prometheusRule).enabled }}
- apiGroups: [monitoring.coreos.com]
  resources: [prometheusrules]
  resourceNames: [{{ include "muster.componentName" (list . "alert-rules") }}]
  verbs: [get, create, patch]
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "muster.operators" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.operatorsLabels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "muster.operators" . }}
subjects:
  - kind: ServiceAccount
    name: {{ include "muster.operators" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
