{{- include "muster.defaults" . -}}
{{- if dig "enabled" false (.Values.visibility | default dict) }}
{{- $bound := dig "queues" "bindNamespaces" false (.Values.config | default dict) }}
# The CLI reads these settings. Only one release in a cluster can serve the visibility API, so releases do not conflict.
apiVersion: v1
kind: ConfigMap
metadata:
  name: muster-scheduler
  namespace: kube-public
  labels: {{- include "muster.visibilityLabels" . | nindent 4 }}
data:
  schedulerName: {{ quote .Values.schedulerName }}
  bindNamespaces: {{ quote $bound }}
  image: "{{ include "muster.ownImage" . }}"
{{ include "muster.letAllRead" (list "muster-scheduler" (include "muster.visibilityLabels" .)) }}
---
# The scheduler's replicas identify each other by this name, which is also the name of their Lease.
apiVersion: v1
kind: Service
metadata:
  name: muster-scheduler
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.visibilityLabels" . | nindent 4 }}
spec:
  selector: {{- include "muster.labels" . | nindent 4 }}
  ports:
    - name: https
      port: 443
      targetPort: https
---
# If caBundle is not set, the scheduler writes its own certificates to it. Helm deletes the APIService first, because no
# namespace can be deleted while the APIService is unavailable.
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata:
  name: v1alpha1.visibility.muster.sh
  labels: {{- include "muster.visibilityLabels" . | nindent 4 }}
  {{- with .Values.visibility.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  group: visibility.muster.sh
  version: v1alpha1
  # The unqualified name "queues" resolves to Volcano's Queues rather than to this group.
  groupPriorityMinimum: 100
  versionPriority: 100
  service:
    name: muster-scheduler
    namespace: {{ .Release.Namespace }}
    port: 443
  {{- with .Values.visibility.certificate.caBundle }}
  caBundle: {{ b64enc . }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ .Release.Name }}-visibility
  labels: {{- include "muster.visibilityLabels" . | nindent 4 }}
rules:
{{ .Files.Get "files/visibility-rules.yaml" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ .Release.Name }}-visibility
  labels: {{- include "muster.visibilityLabels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ .Release.Name }}-visibility
subjects: {{- toYaml .Values.visibility.subjects | nindent 2 }}
{{- end }}
