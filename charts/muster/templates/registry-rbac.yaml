{{- include "muster.defaults" . -}}
{{- $registry := .Values.registry | default dict }}
{{- if $registry.enabled }}
{{- $name := include "muster.registry" . }}
{{- $labels := include "muster.componentLabels" (list . "registry") }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
  {{- with ($registry.serviceAccount).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
rules:
  - {apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create]}
  - {apiGroups: [authorization.k8s.io], resources: [subjectaccessreviews], verbs: [create]}
  - {apiGroups: [""], resources: [namespaces, pods], verbs: [list, watch]}
  # Garbage collection keeps the images of workloads that have no pods now.
  - {apiGroups: [""], resources: [podtemplates, replicationcontrollers], verbs: [list]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [muster-spark-defaults], verbs: [list]}
  - {apiGroups: [apps], resources: [controllerrevisions, daemonsets, deployments, replicasets, statefulsets], verbs: [list]}
  # generated for all: verbs: [list]
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  - {apiGroups: [batch], resources: [cronjobs, jobs], verbs: [list]}
  - {apiGroups: [jobset.x-k8s.io], resources: [jobsets], verbs: [list]}
  - {apiGroups: [kubeflow.org], resources: [pytorchjobs, tfjobs], verbs: [list]}
  - {apiGroups: [muster.sh], resources: [lightvms, microservices, notebooks], verbs: [list]}
  - {apiGroups: [ray.io], resources: [rayjobs], verbs: [list]}
  - {apiGroups: [sparkoperator.k8s.io], resources: [scheduledsparkapplications, sparkapplications, sparkconnects], verbs: [list]}
  - {apiGroups: [trainer.kubeflow.org], resources: [trainjobs], verbs: [list]}
  # end
  # With server-side apply, resourceNames also restricts create.
  - {apiGroups: [""], resources: [secrets], resourceNames: [muster-registry-pull], verbs: [list, watch, create, patch]}
  - {apiGroups: [registry.muster.sh], resources: [auditevents], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [muster-registry], verbs: [get, update]}
{{ include "muster.bindRoles" (list $name $labels .Release.Namespace .Release.Namespace) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-authentication
  namespace: kube-system
  labels: {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: extension-apiserver-authentication-reader}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-view
  labels: {{- $labels | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - {apiGroups: [registry.muster.sh], resources: [repositories], verbs: [get, list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-edit
  labels: {{- $labels | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  - {apiGroups: [registry.muster.sh], resources: [repositories], verbs: [get, list, create, delete]}
  - {apiGroups: [registry.muster.sh], resources: [auditevents], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-user
  labels: {{- $labels | nindent 4 }}
rules:
  - {apiGroups: [registry.muster.sh], resources: [logins], verbs: [create]}
  - {apiGroups: [registry.muster.sh], resources: [caches], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}-user
  labels: {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }}-user}
subjects:
  - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:authenticated"}
{{- end }}
