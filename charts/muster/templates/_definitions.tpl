{{- /* muster.definition returns the name of the CRD in a file. The file is named GROUP_PLURAL.yaml. */ -}}
{{- define "muster.definition" -}}
{{- $parts := base . | trimSuffix ".yaml" | splitList "_" -}}
{{ last $parts }}.{{ first $parts }}
{{- end -}}

{{- /* muster.owns reports whether this release created an object, according to Helm's annotations. */ -}}
{{- define "muster.owns" -}}
{{- $release := (first .).Release -}}
{{- $annotations := (last .).metadata.annotations | default dict -}}
{{- if and (eq $release.Name (index $annotations "meta.helm.sh/release-name" | default "")) (eq $release.Namespace (index $annotations "meta.helm.sh/release-namespace" | default "")) -}}
true
{{- end -}}
{{- end -}}

{{- /* muster.outdated lists the outdated CRDs that an earlier chart installed. This release does not own them, so
     muster-operators updates them instead of Helm. CRDs that Volcano or Kubeflow installed, and modified CRDs,
     are not listed. */ -}}
{{- define "muster.outdated" -}}
{{- $names := list -}}
{{- if dig "enabled" true (.Values.crds | default dict) -}}
{{- range $file, $_ := .Files.Glob "files/crds/*.yaml" -}}
{{- $existing := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" (include "muster.definition" $file) -}}
{{- if and $existing (not (include "muster.owns" (list $ $existing))) -}}
{{- $schema := $existing.spec.versions | toJson | sha256sum -}}
{{- if and (contains $schema ($.Files.Get "files/earlier-definitions.txt")) (ne $schema (($.Files.Get $file | fromYaml).spec.versions | toJson | sha256sum)) -}}
{{- $names = append $names $existing.metadata.name -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{ join "," $names }}
{{- end -}}

{{- /* muster.isForeign reports whether a core object exists that Helm would refuse to adopt. Its argument is
     (list $ KIND NAMESPACE NAME). */ -}}
{{- define "muster.isForeign" -}}
{{- $existing := lookup "v1" (index . 1) (index . 2) (index . 3) -}}
{{- if and $existing (not (include "muster.owns" (list (first .) $existing))) -}}
true
{{- end -}}
{{- end -}}
