{{- include "muster.defaults" . -}}
{{- $api := .Values.api | default dict }}
{{- if and $api.enabled ($api.database).enabled }}
{{- $name := printf "%s-gpu-hours" (include "muster.api" .) }}
# muster-api writes the GPU hours of the queues here, and the scheduler compares them with their budgets.
apiVersion: v1
kind: ConfigMap
metadata:
  name: muster-gpu-hours
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.apiLabels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.apiLabels" . | nindent 4 }}
rules:
- {apiGroups: [""], resources: [configmaps], resourceNames: [muster-gpu-hours], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.apiLabels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "muster.api" . }}, namespace: {{ .Release.Namespace }}}
{{- end }}
