{{- include "muster.defaults" . -}}
{{- if and .Values.operators.enabled (include "muster.isScraped" .) }}
{{- $name := printf "%s-components" (include "muster.operators" .) }}
{{- range include "muster.namespaces" . | splitList "," }}
---
# The operators export the readiness of the chart's workloads.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ . }}
  labels: {{- include "muster.operatorsLabels" $ | nindent 4 }}
rules:
  - {apiGroups: [apps], resources: [deployments, daemonsets], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ . }}
  labels: {{- include "muster.operatorsLabels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects: [{kind: ServiceAccount, namespace: {{ $.Release.Namespace }}, name: {{ include "muster.operators" $ }}}]
{{- end }}
{{- end }}
