{{- define "muster.gateway" -}}
{{ printf "%s-gateway" .Release.Name | trunc 46 | trimSuffix "-" }}
{{- end -}}

{{- /* muster.componentLabels returns the labels of a component. Its argument is (list $ COMPONENT). */ -}}
{{- define "muster.componentLabels" -}}
app.kubernetes.io/name: muster
app.kubernetes.io/component: {{ last . }}
app.kubernetes.io/instance: {{ (first .).Release.Name }}
{{- end -}}

{{- /* The default Gateway of Microservices, as JSON. Its URLs use HTTPS only with a certificate that clients trust. */ -}}
{{- define "muster.defaultGateway" -}}
{{- $named := (.Values.microservices).gateway | default dict -}}
{{- if and (not $named.name) (.Values.gateway).enabled -}}
{{- $tls := .Values.gateway.tls | default dict -}}
{{- $own := dict "namespace" .Release.Namespace "name" (include "muster.gateway" .) "tls" (not (empty (or $tls.secretName $tls.issuerRef))) -}}
{{- $named = mergeOverwrite $own (pick $named "tls" "listener") -}}
{{- end -}}
{{ toJson $named }}
{{- end -}}

{{- /* muster.consoleUsesGateway reports whether the console is published on the chart's Gateway. */ -}}
{{- define "muster.consoleUsesGateway" -}}
{{- $api := .Values.api | default dict -}}
{{- if and (.Values.gateway).enabled $api.enabled ($api.httpRoute).enabled (not ($api.httpRoute).parentRefs) -}}
true
{{- end -}}
{{- end -}}

{{- /* muster.apiRoute returns the HTTPRoute of muster-api. Its argument is (list $ PARENTREFS). */ -}}
{{- define "muster.apiRoute" -}}
{{- $parents := last . -}}
{{- with first . -}}
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: {{ include "muster.api" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.apiLabels" . | nindent 4 }}
  {{- with .Values.api.httpRoute.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  parentRefs: {{- toYaml $parents | nindent 4 }}
  hostnames: {{ include "muster.apiHosts" . }}
  rules:
    - backendRefs:
        - name: {{ include "muster.api" . }}
          port: {{ empty (.Values.api.tls).secretName | ternary 80 443 }}
      {{- with .Values.api.httpRoute.requestTimeout }}
      timeouts:
        request: {{ quote . }}
      {{- end }}
{{- end -}}
{{- end -}}

{{- /*
muster.sharedDefinitions renders the CRDs of another project. Its argument is (list $ DIRECTORY).

It renders a CRD only if the CRD is missing, or if this release created it and no one has replaced it with a later
version. The CRDs are never deleted, because other software may have started to use them. Without access to the cluster,
as in Argo CD, the list of served kinds shows whether a CRD exists.
*/ -}}
{{- define "muster.sharedDefinitions" -}}
{{- $root := first . -}}
{{- if dig "enabled" true ($root.Values.crds | default dict) -}}
{{- range $file, $_ := $root.Files.Glob (printf "files/%s/*.yaml" (last .)) -}}
{{- $crd := $root.Files.Get $file | fromYaml -}}
{{- $existing := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $crd.metadata.name -}}
{{- $render := true -}}
{{- if $existing -}}
{{- $render = include "muster.owns" (list $root $existing) -}}
{{- range $key := list "gateway.networking.k8s.io/bundle-version" "controller-gen.kubebuilder.io/version" -}}
{{- $theirs := dig "metadata" "annotations" $key "" $existing -}}
{{- $ours := get $crd.metadata.annotations $key -}}
{{- if and $theirs $ours (semverCompare (printf "> %s-0, != %s" $ours $ours) $theirs) -}}
{{- $render = false -}}
{{- end -}}
{{- end -}}
{{- if ne (dig "metadata" "annotations" "gateway.networking.k8s.io/channel" "standard" $existing) "standard" -}}
{{- $render = false -}}
{{- end -}}
{{- else -}}
{{- range $crd.spec.versions -}}
{{- if $root.Capabilities.APIVersions.Has (printf "%s/%s/%s" $crd.spec.group .name $crd.spec.names.kind) -}}
{{- $render = false -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if $render }}
{{- $_ := set $crd.metadata.annotations "helm.sh/resource-policy" "keep" }}
{{- $_ := set $crd.metadata.annotations "argocd.argoproj.io/sync-options" "Prune=false,Delete=false" }}
---
{{ toYaml $crd }}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /*
muster.applyJob renders a Job that applies objects, because Helm cannot create an object in the release that creates
the object's CRD. Hooks cannot do it either: Helm recreates them in each upgrade, and leaves them at uninstallation.

Its argument is (list $ NAME NAMESPACE RESOURCES [QUOTAS]). Each resource has the keys group, version, resource and objects,
and namespace unless it is cluster-scoped. The Job's ClusterRole owns the objects, so they are deleted with it, unless
their resource has keep: true. QUOTAS has the namespace and common name of the ResourceQuotas whose counts the Job initializes.
*/ -}}
{{- define "muster.applyJob" -}}
{{- $root := index . 0 -}}
{{- $name := printf "%s-setup" (index . 1) -}}
{{- $namespace := index . 2 -}}
{{- $resources := index . 3 -}}
{{- $quotas := index (append . list) 4 -}}
{{- $labels := include "muster.componentLabels" (list $root "setup") -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ $root.Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
rules:
  - {apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles], resourceNames: [{{ $name }}], verbs: [get]}
  {{- range $r := $resources }}
  {{- if not $r.namespace }}
  {{- range $r.objects }}
  - {apiGroups: [{{ quote $r.group }}], resources: [{{ $r.resource }}], resourceNames: [{{ quote .metadata.name }}], verbs: [create, patch]}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- with $quotas }}
  - {apiGroups: [""], resources: [resourcequotas/status], resourceNames: [{{ (first .).name }}], verbs: [get, update]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ $namespace }}
  labels: {{- $labels | nindent 4 }}
rules:
  {{- range $resources }}
  {{- if .namespace }}
  - {apiGroups: [{{ .group }}], resources: [{{ .resource }}], verbs: [list, create, patch, delete]}
  {{- end }}
  {{- end }}
{{ include "muster.bindRoles" (list $name $labels $root.Release.Namespace $namespace) }}
---
{{- $pod := include "muster.applyPod" (list $root $name $resources $quotas) }}
apiVersion: batch/v1
kind: Job
metadata:
  # A Job cannot be changed, so each revision has a new Job.
  name: {{ $name }}-{{ printf "%d %s" $root.Release.Revision $pod | sha256sum | trunc 8 }}
  namespace: {{ $root.Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec: {{- $pod | nindent 6 }}
{{- end -}}

{{- define "muster.applyPod" -}}
{{- $name := index . 1 -}}
{{- $resources := index . 2 -}}
{{- $quotas := index . 3 -}}
{{- with first . -}}
serviceAccountName: {{ $name }}
restartPolicy: OnFailure
{{- include "muster.pod" (dict "root" . "optional" (list "affinity")) | nindent 0 }}
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  seccompProfile:
    type: RuntimeDefault
containers:
  - name: apply
    image: {{ include "muster.ownImage" . | quote }}
    imagePullPolicy: {{ .Values.image.pullPolicy }}
    command: [muster-operators, apply]
    args:
      - {{ dict "owner" $name "resources" $resources "quotas" $quotas | toJson | toJson }}
    env: {{- include "muster.env" (list .) }}
    volumeMounts: {{- include "muster.volumeMounts" . }}
    securityContext:
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities:
        drop: [ALL]
    resources:
      requests: {cpu: 10m, memory: 32Mi}
volumes: {{- include "muster.volumes" . }}
{{- end -}}
{{- end -}}

{{- /* muster.bindRoles binds the ClusterRole NAME, and the Role NAME if ROLE_NAMESPACE is not empty, to the service
     account NAME. Its argument is (list NAME LABELS ACCOUNT_NAMESPACE ROLE_NAMESPACE). */ -}}
{{- define "muster.bindRoles" -}}
{{- $args := . -}}
{{- range $kind := empty (last .) | ternary (list "ClusterRole") (list "ClusterRole" "Role") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata:
  name: {{ first $args }}
  {{- if eq $kind "Role" }}
  namespace: {{ last $args }}
  {{- end }}
  labels: {{- index $args 1 | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ first $args }}}
subjects: [{kind: ServiceAccount, namespace: {{ index $args 2 }}, name: {{ first $args }}}]
{{- end }}
{{- end -}}
