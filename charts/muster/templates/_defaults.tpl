{{- /*
muster.defaults adds the defaults that are missing from .Values. Every template includes it in its first line.

"helm upgrade --reuse-values" replaces this chart's values.yaml with the values of the installed release, which lack
every newer value. files/defaults.yaml is a copy that Helm does not replace. If valuesDigest is current, Helm has used
this chart's values.yaml: a key is then missing only because the user has removed it with null, and nothing is added.
*/ -}}
{{- define "muster.defaults" -}}
{{- $file := .Files.Get "files/defaults.yaml" -}}
{{- if not (contains (printf "\nvaluesDigest: %v\n" .Values.valuesDigest) (replace "\r" "" $file)) -}}
{{- $defaults := fromYaml $file -}}
{{- include "muster.removeOutdatedChecks" . -}}
{{- include "muster.addMissing" (list .Values $defaults) -}}
{{- $_ := set .Values "valuesDigest" $defaults.valuesDigest -}}
{{- end -}}
{{- end -}}

{{- /*
muster.addMissing copies the keys that the first map lacks from the second map, at any depth. Sprig's merge would also
overwrite false, 0 and empty values. A key whose value is null is removed, as Helm does for the keys that it knows.
*/ -}}
{{- define "muster.addMissing" -}}
{{- $values := first . -}}
{{- range $key, $default := last . -}}
{{- if not (hasKey $values $key) -}}
{{- $_ := set $values $key $default -}}
{{- else if kindIs "invalid" (get $values $key) -}}
{{- $_ := unset $values $key -}}
{{- else if and (kindIs "map" $default) (kindIs "map" (get $values $key)) -}}
{{- include "muster.addMissing" (list (get $values $key) $default) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /*
muster.removeOutdatedChecks removes the queries of canary checks that are unchanged defaults of an earlier release, so
that the current defaults replace them. It identifies each query by the start of its SHA-256 digest.
*/ -}}
{{- define "muster.removeOutdatedChecks" -}}
{{- $checks := (((.Values.microservices).prometheus).checks) | default dict -}}
{{- range $name, $digest := dict "traefik" "8a7635b9b89e" "envoy" "7bab0466253f" -}}
{{- $check := get $checks $name | default dict -}}
{{- if hasPrefix $digest (sha256sum (toString $check.query)) -}}
{{- $_ := unset $check "query" -}}
{{- end -}}
{{- end -}}
{{- end -}}
