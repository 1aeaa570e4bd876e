{{- include "muster.defaults" . -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "muster.serviceAccount" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "muster.scheduler" . }}
  labels: {{- include "muster.labels" . | nindent 4 }}
rules:
{{ .Files.Get "files/scheduler-cluster-rules.yaml" }}
{{- if ne "None" (dig "autoscaling" "request" "None" .Values.config) }}
{{ .Files.Get "files/scheduler-autoscaling-rules.yaml" }}
{{- end }}
{{- if dig "prePull" "enabled" .Values.prePull.enabled .Values.config }}
{{ .Files.Get "files/scheduler-pre-pull-rules.yaml" }}
{{- end }}
{{- if or .Values.colocation.enabled ((.Values.config).colocation).enabled ((.Values.config).colocation).lending }}
{{ .Files.Get "files/scheduler-lending-rules.yaml" }}
{{- end }}
{{- if include "muster.checksSubmitters" . }}
{{ .Files.Get "files/scheduler-users-rules.yaml" }}
{{- end }}
{{- if has "volcano" (include "muster.schedulerNames" . | fromJsonArray) }}
{{ .Files.Get "files/scheduler-volcano-rules.yaml" }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "muster.scheduler" . }}
  labels: {{- include "muster.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "muster.scheduler" . }}
subjects:
  - kind: ServiceAccount
    name: {{ include "muster.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "muster.scheduler" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.labels" . | nindent 4 }}
rules:
{{ .Files.Get "files/scheduler-namespace-rules.yaml" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "muster.scheduler" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "muster.scheduler" . }}
subjects:
  - kind: ServiceAccount
    name: {{ include "muster.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
---
# Lets the scheduler read the CAs that authenticate clients and requests proxied by the API server.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "muster.scheduler" . }}-authentication-reader
  namespace: kube-system
  labels: {{- include "muster.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: extension-apiserver-authentication-reader
subjects:
  - kind: ServiceAccount
    name: {{ include "muster.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
