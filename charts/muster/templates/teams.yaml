{{- include "muster.defaults" . -}}
{{- $labels := include "muster.componentLabels" (list . "teams") }}
{{- $seen := dict }}
{{- /* Linux limits the length of an argument, so each Job has a part of the teams. */}}
{{- range $part, $teams := .Values.teams | default list | chunk 50 }}
{{- $queues := list }}
{{- $adopted := list }}
{{- $quotas := list }}
{{- range $team := $teams }}
{{- if or (eq .name $.Release.Namespace "root") (and ($.Values.loadBalancer).addresses (eq .name (include "muster.metalLB" $))) (hasPrefix "kube-" .name) (hasKey $seen .name) }}
{{- fail (printf "invalid team name %q: it is reserved, or occurs twice in teams: use another name" .name) }}
{{- end }}
{{- $_ := set $seen .name true }}
{{- $queues = append $queues (dict "apiVersion" "scheduling.volcano.sh/v1beta1" "kind" "Queue" "spec" (.queue | default dict)
      "metadata" (dict "name" .name "annotations" (merge (dict) (.queueAnnotations | default dict) (dict "muster.sh/namespaces" .name)))) }}
{{- $meta := dict "name" .name "labels" (merge (dict "muster.sh/queue" .name) (.namespaceLabels | default dict)) }}
{{- $namespace := dict "apiVersion" "v1" "kind" "Namespace" "metadata" $meta }}
{{- if include "muster.isForeign" (list $ "Namespace" "" .name) }}
{{- $adopted = append $adopted $namespace }}
{{- else }}
{{- $_ := set $meta "annotations" (dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Prune=false,Delete=false") }}
---
{{ toYaml $namespace }}
{{- end }}
{{- with .resourceQuota }}
{{- if contains "count/" (keys . | join " ") }}
{{- $quotas = append $quotas (dict "namespace" $team.name "name" "muster-team") }}
{{- end }}
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: muster-team
  namespace: {{ quote $team.name }}
  labels: {{- $labels | nindent 4 }}
spec:
  hard: {{ toJson . }}
{{- end }}

{{- $subjects := dict }}
{{- range $role, $groups := dict "edit" .groups "view" .viewerGroups }}
{{- $members := list }}
{{- range $groups }}
{{- $members = append $members (dict "apiGroup" "rbac.authorization.k8s.io" "kind" "Group" "name" .) }}
{{- end }}
{{- $_ := set $subjects $role $members }}
{{- if and $.Values.operators.enabled (not $.Values.operators.aggregateRoles) }}
{{- $_ := set $subjects (printf "%s-%s" (include "muster.jobs" $) $role) $members }}
{{- end }}
{{- end }}
{{- if $.Values.operators.enabled }}
{{- $_ := set $subjects "muster-spark-driver" (list (dict "kind" "ServiceAccount" "namespace" .name "name" "spark")) }}
{{- if not (include "muster.isForeign" (list $ "ServiceAccount" .name "spark")) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: spark
  namespace: {{ quote .name }}
  labels: {{- $labels | nindent 4 }}
{{- end }}
{{- end }}
{{- range $role, $members := $subjects }}
{{- if $members }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: muster-team-{{ trimPrefix "muster-" $role }}
  namespace: {{ quote $team.name }}
  labels: {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role }}}
subjects: {{ toJson $members }}
{{- end }}
{{- end }}
{{- end }}
---
{{ include "muster.applyJob" (list $ (printf "%s-teams-%d" (trunc 36 $.Release.Name | trimSuffix "-") $part) $.Release.Namespace (list
      (dict "group" "scheduling.volcano.sh" "version" "v1beta1" "resource" "queues" "keep" true "objects" $queues)
      (dict "group" "" "version" "v1" "resource" "namespaces" "keep" true "objects" $adopted)) $quotas) }}
{{- end }}
