{{- /* muster.image prefixes an image name with global.imageRegistry, or replaces the registry in the name. */ -}}
{{- define "muster.image" -}}
{{- $registry := ((first .).Values.global | default dict).imageRegistry | default "" | trimSuffix "/" -}}
{{- $image := last . -}}
{{- $host := splitList "/" $image | first -}}
{{- if and $registry (not (and (contains "/" $image) (or (contains "." $host) (contains ":" $host) (eq "localhost" $host)))) -}}
{{- $image = printf "%s/%s" $registry $image -}}
{{- else if and $registry (first .).Values.global.replaceRegistries (ne $host (splitList "/" $registry | first)) -}}
{{- $image = print $registry (trimPrefix $host $image) -}}
{{- end -}}
{{ $image }}
{{- end -}}

{{- /* The image with Muster's binaries. */ -}}
{{- define "muster.ownImage" -}}
{{ include "muster.image" (list . (required "image.repository is required: set it to the Muster image that you built" .Values.image.repository)) }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end -}}
