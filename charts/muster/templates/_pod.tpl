{{- /*
The settings that all of the chart's pods share. pods_test.go checks that no workload omits one. The items of lists are
indented for the pod template of a Deployment or a DaemonSet.
*/ -}}

{{- /*
muster.pod renders the priority, the pull secrets and the scheduling constraints of a pod. Its argument is a dict:
  root      The chart's context.
  own       The values of a component that has its own nodeSelector and tolerations.
  optional  The top-level constraints that apply only with constrainAllPods, because earlier releases omitted them.
  daemon    True for a DaemonSet.
  critical  True if other pods on the node need this pod.
*/ -}}
{{- define "muster.pod" -}}
{{- $values := .root.Values -}}
{{- $fields := pick (.own | default $values) "nodeSelector" "tolerations" "affinity" -}}
{{- if not $values.constrainAllPods -}}
{{- range .optional }}{{ $_ := unset $fields . }}{{ end -}}
{{- end -}}
priorityClassName: {{ empty .critical | ternary $values.priorityClassName "system-node-critical" | default "" | quote }}
{{- range $field, $value := set $fields "imagePullSecrets" $values.imagePullSecrets }}
{{- with $value }}
{{ $field }}: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
{{- if .daemon }}
# Fargate nodes run no DaemonSets, and their pending pods would stall every rollout.
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms:
        - matchExpressions: [{key: eks.amazonaws.com/compute-type, operator: NotIn, values: [fargate]}]
{{- end }}
{{- end -}}

{{- /*
muster.env renders the shared variables, and then a component's own. Its argument is (list ROOT OWN...). The last
variable of each name wins, because server-side apply rejects duplicates.
*/ -}}
{{- define "muster.env" -}}
{{- $values := (first .).Values -}}
{{- $all := list -}}
{{- if $values.caConfigMapName -}}
{{- $all = append $all (dict "name" "SSL_CERT_DIR" "value" (include "muster.certificateDirs" .)) -}}
{{- end -}}
{{- with ($values.proxy).url -}}
{{- $direct := concat (list "$(KUBERNETES_SERVICE_HOST)" ".svc") ($values.proxy.exclude | default list) -}}
{{- $all = concat $all (list (dict "name" "HTTPS_PROXY" "value" .) (dict "name" "NO_PROXY" "value" (join "," $direct))) -}}
{{- end -}}
{{- range prepend (rest .) $values.extraEnv | compact }}{{ $all = concat $all . }}{{ end -}}
{{- $last := dict -}}
{{- range $i, $variable := $all }}{{ $_ := set $last (toString $variable.name) $i }}{{ end -}}
{{- range $i, $variable := $all }}
{{- if eq $i (get $last (toString $variable.name)) }}
            - {{ toJson $variable }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "muster.certificateDirs" -}}
/etc/ssl/certs:/etc/muster-ca
{{- end -}}

{{- define "muster.volumeMounts" -}}
{{- if .Values.caConfigMapName }}
            - {name: muster-ca, mountPath: /etc/muster-ca, readOnly: true}
{{- end }}
{{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
{{- end }}
{{- end -}}

{{- define "muster.volumes" -}}
{{- with .Values.caConfigMapName }}
        - {name: muster-ca, configMap: {name: {{ quote . }}}}
{{- end }}
{{- range .Values.extraVolumes }}
        - {{ toJson . }}
{{- end }}
{{- end -}}
