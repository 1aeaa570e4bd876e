{{- include "muster.defaults" . -}}
{{- /* Some clusters, such as GKE, admit pods with a system PriorityClass only in namespaces that have a ResourceQuota
     for that class. The limit is higher than the number of Muster's pods. */ -}}
{{- $classes := list }}
{{- if hasPrefix "system-" (.Values.priorityClassName | default "") }}
{{- $classes = append $classes .Values.priorityClassName }}
{{- end }}
{{- if or (.Values.node).enabled (.Values.node).network (.Values.colocation).enabled (.Values.loadBalancer).addresses }}
{{- $classes = append $classes "system-node-critical" }}
{{- end }}
{{- range and $classes (include "muster.namespaces" . | splitList ",") }}
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: {{ include "muster.scheduler" $ }}
  namespace: {{ . }}
  labels: {{- include "muster.labels" $ | nindent 4 }}
spec:
  hard:
    pods: "1000000"
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values: {{ uniq $classes | toJson }}
{{- end }}
