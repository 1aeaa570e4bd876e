{{- include "muster.defaults" . -}}
{{- if and (include "muster.checksSubmitters" .) (.Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy") }}
{{ .Files.Get "files/record-submitter.yaml" | replace "submitted-by.muster.sh" (printf "%s.submitted-by.muster.sh" .Release.Name) }}
{{- end }}
