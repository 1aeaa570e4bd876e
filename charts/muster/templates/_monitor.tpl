{{- /* muster.isScraped reports whether the chart configures a metrics store to scrape the components. */ -}}
{{- define "muster.isScraped" -}}
{{- if or ((.Values.metrics).store).enabled ((.Values.metrics).serviceMonitor).enabled -}}
true
{{- end -}}
{{- end -}}

{{- /*
muster.monitored lists the components that serve metrics without authentication, on a port named monitor. Their series name no
tenant. A component on the host's network opens that port only if it is scraped.
*/ -}}
{{- define "muster.monitored" -}}
registry,mirror,mirror-tracker,log-collector,colocation,network
{{- end -}}

{{- /* muster.monitorProbes renders the probes of a container that has no other health check. */ -}}
{{- define "muster.monitorProbes" }}
          readinessProbe:
            httpGet: {port: monitor, path: /healthz}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {port: monitor, path: /healthz}
            timeoutSeconds: 10
            failureThreshold: 6
{{- end -}}

{{- /* muster.namespaces lists the namespaces in which the chart has pods. */ -}}
{{- define "muster.namespaces" -}}
{{ .Release.Namespace }}{{ if (.Values.loadBalancer).addresses }},{{ include "muster.metalLB" . }}{{ end }}
{{- end -}}

{{- define "muster.metalLB" -}}
{{ printf "%s-metallb" .Release.Name | trunc 46 | trimSuffix "-" }}
{{- end -}}
