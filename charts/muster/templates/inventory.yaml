{{- include "muster.defaults" . -}}
{{- /* muster doctor reports the listed objects that are missing. A setup Job's argument holds the objects that it applies. */ -}}
{{- $objects := list }}
{{- range $file := list
      "alerts" "api" "api-publish" "colocation" "gateway" "load-balancer" "logs" "metrics-store" "mirror" "monitoring" "network" "node"
      "operators-admission" "operators-deployment" "registry" "registry-api" "registry-publish" "scheduler-visibility" "spark-history" }}
{{- range $text := include (printf "%s/%s.yaml" $.Template.BasePath $file) $ | splitList "\n---" }}
{{- if regexMatch `(?m)^kind: (APIService|DaemonSet|Deployment|HTTPRoute|Ingress|Job|Service)$` $text }}
{{- $object := fromYaml $text }}
{{- $objects = append $objects $object }}
{{- if eq $object.kind "Job" }}
{{- range ((first $object.spec.template.spec.containers).args | first | fromJson).resources }}
{{- $objects = concat $objects (eq .resource "httproutes" | ternary .objects list) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if and .Values.operators.enabled (.Values.alerts).enabled }}
{{- range (include "muster.alertChannels" . | fromJson).sources }}
{{- $objects = append $objects (dict "kind" "Secret" "metadata" (dict "namespace" $.Release.Namespace "name" .secret.name)) }}
{{- end }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "muster.componentName" (list . "inventory") }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.componentLabels" (list . "inventory") | nindent 4 }}
data:
  objects: |
    {{- range uniq $objects }}
    {{- if ne .kind "Job" }}
    - {{ dict "kind" .kind "namespace" (.metadata.namespace | default "") "name" .metadata.name | toJson }}
    {{- end }}
    {{- end }}
