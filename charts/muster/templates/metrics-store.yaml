{{- include "muster.defaults" . -}}
{{- $metrics := .Values.metrics | default dict }}
{{- include "muster.requireURL" (list "metrics.url" $metrics.url "http://prometheus.monitoring:9090") }}
{{- if and (or $metrics.tokenSecretName $metrics.tenant) (not $metrics.url) }}
{{- fail "metrics.tokenSecretName and metrics.tenant apply to an existing store: set metrics.url, or remove them" }}
{{- end }}
{{- if ($metrics.store).enabled }}
{{- if $metrics.url }}
{{- fail "metrics.store.enabled and metrics.url are both set: set metrics.store.enabled=false to use your Prometheus, or metrics.url=\"\" to use the chart's store" }}
{{- end }}
{{- if not (regexMatch `^[1-9][0-9]*[dwy]$` (toString $metrics.store.retention)) }}
{{- fail (printf "invalid metrics.store.retention %q: use days, weeks or years, such as 30d, 8w or 1y" (toString $metrics.store.retention)) }}
{{- end }}
{{- $_ := required "metrics.store.size is required: set it to a size such as 20Gi" $metrics.store.size }}
{{- /*
By default, queries do not see the last 30 s, and a deleted pod's address is scraped for another 30 s. A target can repeat
a sample, and the descriptions of its metrics are not needed.
*/ -}}
{{- $args := list
  "-storageDataPath=/data" (printf "-retentionPeriod=%s" $metrics.store.retention) "-promscrape.config=/etc/muster/scrape.yaml"
  "-search.latencyOffset=3s" "-promscrape.kubernetesSDCheckInterval=5s" "-dedup.minScrapeInterval=1ms" "-enableMetadata=false"
  "-promscrape.suppressScrapeErrorsDelay=10m" "-promscrape.suppressDuplicateScrapeTargetErrors" "-http.disableCORS" "-enableTCP6" }}
{{- $files := dict "scrape.yaml" (include "muster.scrapeConfig" .) }}
{{- if $metrics.store.dailySeriesLimit }}
{{- if not .Values.operators.enabled }}
{{- fail "metrics.store.dailySeriesLimit needs the operators: set operators.enabled=true, or remove the limit" }}
{{- end }}
{{- $_ := set $files "limits.yaml" "[]" }}
{{- $args = append $args "-relabelConfig=/etc/muster/limits.yaml" }}
{{- end }}
{{- include "muster.monitoringServer" (dict
  "root" . "component" "metrics-store" "values" $metrics.store "port" 8428 "args" $args
  "kind" "ConfigMap" "files" $files "overrides" (empty $metrics.store.dailySeriesLimit | ternary "" "muster-operators-series")
  "clients" (list "api" "operators" "vmalert") "rules" (.Files.Get "files/metrics-store-rules.yaml")) }}
{{- end }}
