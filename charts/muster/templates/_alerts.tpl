{{- /* muster.alertmanagerConfig returns the configuration of the bundled Alertmanager. It does not depend on AlertRules. */ -}}
{{- define "muster.alertmanagerConfig" -}}
route:
  receiver: platform
  group_by: [alertname]
  routes:
  - matchers: ['alertname="MusterAlertRule"']
    receiver: muster
    group_by: [namespace, rule]
    group_wait: 1s
    group_interval: 10s
    repeat_interval: 4h
  # This alert always fires. The operators look for it to check that rules are evaluated.
  - matchers: ['alertname="MusterAlertEvaluator"']
    receiver: discard
receivers:
- name: discard
- name: muster
  webhook_configs:
  - url: https://{{ include "muster.operators" . }}.{{ .Release.Namespace }}.svc:10264/alerts
    send_resolved: true
    http_config:
      authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
      tls_config: {insecure_skip_verify: true}
      follow_redirects: false
- {{ merge (dict "name" "platform") (.Values.alerts.alertmanager.platformReceiver | default dict) | toJson }}
{{- end -}}

{{- /* muster.alertsConfig returns the field alerts of the operators' configuration, as JSON. */ -}}
{{- define "muster.alertsConfig" -}}
{{- $alerts := .Values.alerts -}}
{{- $config := pick $alerts "mailDomains" "administrators" "maxRules" "maxNotificationsPerHour" -}}
{{- $_ := set $config "alertmanagerURL" (include "muster.alertmanagerURL" .) -}}
{{- $_ := set $config "channels" (include "muster.alertChannels" . | fromJson).channels -}}
{{- with (.Values.api).publicURL -}}
{{- $_ := set $config "consoleURL" . -}}
{{- end -}}
{{- if ($alerts.prometheusRule).enabled -}}
{{- $name := include "muster.componentName" (list . "alert-rules") -}}
{{- $_ := set $config "prometheusRule" (dict "namespace" .Release.Namespace "name" $name "labels" $alerts.prometheusRule.labels) -}}
{{- else -}}
{{- $_ := set $config "rulesPort" 10266 -}}
{{- end -}}
{{ toJson $config }}
{{- end -}}

{{- /*
muster.alertChannels replaces each reference to a Secret in alerts.channels with the path of a file. It returns JSON with
the keys channels, and sources, which lists the sources of the projected volume at /etc/muster-alerts.

The operators do not start with an invalid configuration, so this template and the schema reject invalid channels first.
For the same reason, the Secrets are optional: a missing Secret fails only the deliveries of its channel.
*/ -}}
{{- define "muster.alertChannels" -}}
{{- $channels := list -}}
{{- $sources := list -}}
{{- $names := list -}}
{{- range $channel := .Values.alerts.channels | default list | deepCopy -}}
{{- if has $channel.name $names -}}
{{- fail (printf "alerts.channels has two channels named %q: rename one of them" $channel.name) -}}
{{- end -}}
{{- $names = append $names $channel.name -}}
{{- $types := pick $channel "smtp" "wecom" "slack" "webhook" | values -}}
{{- if ne (len $types) 1 -}}
{{- fail (printf "invalid channel %q in alerts.channels: set exactly one of smtp, wecom, slack and webhook" $channel.name) -}}
{{- end -}}
{{- $settings := first $types -}}
{{- range $file := list "url" "password" "ca" -}}
{{- with get $settings (printf "%sSecret" $file) -}}
{{- $path := printf "%s/%s" $channel.name $file -}}
{{- $sources = append $sources (dict "secret" (dict "name" .name "optional" true "items" (list (dict "key" .key "path" $path)))) -}}
{{- $_ := set (unset $settings (printf "%sSecret" $file)) (printf "%sFile" $file) (printf "/etc/muster-alerts/%s" $path) -}}
{{- end -}}
{{- end -}}
{{- $channels = append $channels $channel -}}
{{- end -}}
{{- range (.Values.alerts.administrators).channels -}}
{{- if not (has . $names) -}}
{{- fail (printf "unknown channel %q in alerts.administrators.channels: add it to alerts.channels" .) -}}
{{- end -}}
{{- end -}}
{{ dict "channels" $channels "sources" $sources | toJson }}
{{- end -}}
