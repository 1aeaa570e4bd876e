{{- define "muster.scheduler" -}}
{{ printf "%s-scheduler" .Release.Name | trunc 63 | trimSuffix "-" }}
{{- end -}}

{{- define "muster.serviceAccount" -}}
{{ .Values.serviceAccount.name | default (include "muster.scheduler" .) }}
{{- end -}}

{{- define "muster.labels" -}}
app.kubernetes.io/name: muster
app.kubernetes.io/component: scheduler
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- define "muster.visibilityLabels" -}}
app.kubernetes.io/name: muster
app.kubernetes.io/component: visibility
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- /* The scheduler's serving port. */ -}}
{{- define "muster.servingPort" -}}
{{ (dig "serving" dict (.Values.config | default dict) | default dict).port | default 10263 | int }}
{{- end -}}

{{- /* The scheduler's second port, for the API server. It is empty if the API server uses the serving port. */ -}}
{{- define "muster.visibilityPort" -}}
{{- $visibility := .Values.visibility | default dict -}}
{{- if and $visibility.enabled $visibility.port (ne (int $visibility.port) (include "muster.servingPort" . | int)) -}}
{{ int $visibility.port }}
{{- end -}}
{{- end -}}

{{- define "muster.certificateSecret" -}}
{{ dig "certificate" "secretName" "" (.Values.visibility | default dict) }}
{{- end -}}

{{- define "muster.operators" -}}
{{ printf "%s-operators" .Release.Name | trunc 63 | trimSuffix "-" }}
{{- end -}}

{{- define "muster.operatorsLabels" -}}
app.kubernetes.io/name: muster
app.kubernetes.io/component: operators
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- define "muster.apiLabels" -}}
app.kubernetes.io/name: muster
app.kubernetes.io/component: api
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- define "muster.nodeLabels" -}}
app.kubernetes.io/name: muster
app.kubernetes.io/component: node
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- define "muster.cniLabels" -}}
app.kubernetes.io/name: muster
app.kubernetes.io/component: cni
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- define "muster.jobs" -}}
{{ printf "%s-jobs" .Release.Name | trunc 58 | trimSuffix "-" }}
{{- end -}}

{{- define "muster.jobsLabels" -}}
app.kubernetes.io/name: muster
app.kubernetes.io/component: jobs
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- /* The RuntimeClass of LightVMs. */ -}}
{{- define "muster.lightVMs" -}}
{{ printf "%s-lightvm" .Release.Name | trunc 63 | trimSuffix "-" }}
{{- end -}}

{{- /* The controllers that the configuration enables. All controllers if it lists none or if --controllers is set. */ -}}
{{- define "muster.controllers" -}}
{{- $all := list "spark" "tensorflow" "lifecycle" "notebook" "microservice" "lightvm" "alerts" "prepull" "quarantine" -}}
{{- $given := dig "controllers" list .Values.operators.config -}}
{{- if contains "--controllers" (join " " .Values.operators.extraArgs) -}}
{{- $given = $all -}}
{{- end -}}
{{ join "," ($given | default $all) }}
{{- end -}}

{{- /* The namespaces that the operators watch, as a JSON list. An empty list means all namespaces. */ -}}
{{- define "muster.jobNamespaces" -}}
{{ .Values.operators.namespaces | default (dig "namespaces" list .Values.operators.config) | default list | toJson }}
{{- end -}}

{{- define "muster.logs" -}}
{{ printf "%s-logs" .Release.Name | trunc 53 | trimSuffix "-" }}
{{- end -}}

{{- define "muster.logsLabels" -}}
app.kubernetes.io/name: muster
app.kubernetes.io/component: logs
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- define "muster.logCollectorLabels" -}}
app.kubernetes.io/name: muster
app.kubernetes.io/component: log-collector
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- /* The URL of the log store. */ -}}
{{- define "muster.logsURL" -}}
{{ .Values.logs.url | default (printf "http://%s.%s.svc:9428" (include "muster.logs" .) .Release.Namespace) | trimSuffix "/" }}
{{- end -}}

{{- define "muster.sparkHistory" -}}
{{ printf "%s-spark-history" .Release.Name | trunc 63 | trimSuffix "-" }}
{{- end -}}

{{- define "muster.sparkHistoryLabels" -}}
app.kubernetes.io/name: muster
app.kubernetes.io/component: spark-history
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- define "muster.sparkHistoryURL" -}}
http://{{ include "muster.sparkHistory" . }}{{ if .Values.historyServer.namespaces }}-NAMESPACE{{ end }}.{{ .Release.Namespace }}:18080
{{- end -}}

{{- define "muster.monitoring" -}}
{{ printf "%s-monitoring" .Release.Name | trunc 63 | trimSuffix "-" }}
{{- end -}}

{{- define "muster.metricsLabels" -}}
app.kubernetes.io/name: muster
app.kubernetes.io/component: metrics
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- /* The Secret with the key that encrypts muster-api's cookies. */ -}}
{{- define "muster.apiSessionSecret" -}}
{{ .Values.api.sessionSecretName | default (printf "%s-api-session" .Release.Name) }}
{{- end -}}

{{- define "muster.api" -}}
{{ printf "%s-api" .Release.Name | trunc 63 | trimSuffix "-" }}
{{- end -}}

{{- /* The hosts of api.publicURL and api.notebookOrigins, as a JSON list. */ -}}
{{- define "muster.apiHosts" -}}
{{- $api := .Values.api | default dict -}}
{{- $hosts := list -}}
{{- range list $api.publicURL $api.notebookOrigins | compact -}}
{{- with regexFind "://[*a-z0-9.-]*[a-z0-9]" (lower .) -}}
{{- $hosts = append $hosts (trimPrefix "://" .) -}}
{{- end -}}
{{- end -}}
{{ toJson $hosts }}
{{- end -}}

{{- /* The scheduler names for which Muster enforces queues, as a JSON list. */ -}}
{{- define "muster.schedulerNames" -}}
{{- $config := .Values.config | default dict }}
{{- $names := prepend ($config.additionalSchedulerNames | default list) ($config.schedulerName | default .Values.schedulerName) }}
{{- if .Values.replaceVolcano }}
{{- $names = append $names "volcano" }}
{{- end }}
{{- toJson (uniq $names) }}
{{- end -}}

{{- /* muster.letAllRead lets every user read a ConfigMap in kube-public. Its argument is (list NAME LABELS). */ -}}
{{- define "muster.letAllRead" -}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ first . }}
  namespace: kube-public
  labels: {{- last . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ first . }}], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ first . }}
  namespace: kube-public
  labels: {{- last . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ first . }}}
subjects:
  - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:authenticated"}
{{- end -}}

{{/* Is not empty if an admission policy checks the annotation muster.sh/submitted-by. */}}
{{- define "muster.checksSubmitters" -}}
{{- if or (.Values.api | default dict).enabled ((.Values.config).queues).identifyUsers }}true{{ end }}
{{- end }}
