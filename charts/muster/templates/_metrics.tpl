{{- /* muster.componentName returns the name of a component's objects. Its argument is (list $ COMPONENT). */ -}}
{{- define "muster.componentName" -}}
{{ (first .).Release.Name | trunc 48 | trimSuffix "-" }}-{{ last . }}
{{- end -}}

{{- /* The URL of the metrics store, or an empty string if there is no store. */ -}}
{{- define "muster.metricsURL" -}}
{{- if ((.Values.metrics).store).enabled -}}
http://{{ include "muster.componentName" (list . "metrics-store") }}.{{ .Release.Namespace }}.svc:8428
{{- else -}}
{{ (.Values.metrics).url | default "" | trimSuffix "/" }}
{{- end -}}
{{- end -}}

{{- /* The path of the metrics store's token in its clients, or an empty string. The next two templates mount it. */ -}}
{{- define "muster.metricsTokenFile" -}}
{{- if (.Values.metrics).tokenSecretName }}/etc/muster-metrics/token{{ end -}}
{{- end -}}

{{- define "muster.metricsTokenMount" -}}
{{- if (.Values.metrics).tokenSecretName }}
            - {name: metrics-token, mountPath: /etc/muster-metrics, readOnly: true}
{{- end }}
{{- end -}}

{{- define "muster.metricsTokenVolume" -}}
{{- with (.Values.metrics).tokenSecretName }}
        - {name: metrics-token, secret: {secretName: {{ quote . }}, items: [{key: token, path: token}]}}
{{- end }}
{{- end -}}

{{- /* The scrape interval of the monitors. The queries for workloads need several samples per minute. */ -}}
{{- define "muster.monitorInterval" -}}
{{ .Values.metrics.serviceMonitor.interval | default (empty .Values.metrics.url | ternary "" "15s") }}
{{- end -}}

{{- define "muster.alertmanagerURL" -}}
{{- $own := printf "http://%s.%s.svc:9093" (include "muster.componentName" (list . "alertmanager")) .Release.Namespace -}}
{{ .Values.alerts.alertmanagerURL | default $own | trimSuffix "/" }}
{{- end -}}

{{- /* muster.requireURL fails unless a value is empty or a URL. Its argument is (list NAME VALUE EXAMPLE). */ -}}
{{- define "muster.requireURL" -}}
{{- if and (index . 1) (not (regexMatch `^(?i)https?://[^/\s]+(/\S*)?$` (toString (index . 1)))) -}}
{{- fail (printf "invalid %s: use an HTTP or HTTPS URL, such as %s" (first .) (last .)) -}}
{{- end -}}
{{- end -}}

{{- /*
muster.monitoringServer renders VictoriaMetrics, vmalert or Alertmanager. Its argument is a map with these keys:

  root       $
  component  The name of the component.
  values     The component's values. If they have a size, the server has a volume at /data.
  port, args The server's port and arguments.
  kind       ConfigMap or Secret: the object that holds the files.
  files      The files in /etc/muster, by name.
  overrides  A ConfigMap whose files replace those files once it exists, or an empty string.
  clients    The components that may connect, in addition to values.allowedFrom. It must not be empty.
  queries    True if the server queries the metrics store.
  rules      The ClusterRole rules. Without rules, the pod has no token.
*/ -}}
{{- define "muster.monitoringServer" -}}
{{- $root := .root -}}
{{- $name := include "muster.componentName" (list $root .component) -}}
{{- $labels := include "muster.componentLabels" (list $root .component) -}}
{{- $metadata := dict "name" $name "namespace" $root.Release.Namespace "labels" (fromYaml $labels) | toYaml | nindent 2 -}}
{{- $peers := .values.allowedFrom | default list -}}
{{- range .clients -}}
{{- $peers = append $peers (dict "podSelector" (dict "matchLabels" (include "muster.componentLabels" (list $root .) | fromYaml))) -}}
{{- end }}
---
apiVersion: v1
kind: {{ .kind }}
metadata: {{- $metadata }}
{{ eq .kind "Secret" | ternary "stringData" "data" }}: {{- toYaml .files | nindent 2 }}
---
apiVersion: v1
kind: Service
metadata: {{- $metadata }}
spec:
  selector: {{- $labels | nindent 4 }}
  ports: [{name: http, port: {{ .port }}, targetPort: http}]
---
# The server has no authentication, and holds the data of all tenants.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- $metadata }}
spec:
  podSelector:
    matchLabels: {{- $labels | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from: {{- toYaml $peers | nindent 8 }}
      ports: [{port: http}]
{{- with .rules }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
rules:
{{ . }}
{{- include "muster.bindRoles" (list $name $labels $root.Release.Namespace "") }}
{{- end }}
{{- if .values.size }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {{- $metadata }}
  annotations:
    # Keep the data when the component is disabled or the release is uninstalled.
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  {{- with .values.storageClassName }}
  storageClassName: {{ . }}
  {{- end }}
  resources:
    requests:
      storage: {{ .values.size }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- $metadata }}
spec:
  replicas: 1
  {{- if .values.size }}
  strategy:
    type: Recreate # Only one pod at a time can use the volume.
  {{- end }}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations:
        checksum/config: {{ toYaml .files | sha256sum }}
    spec:
      {{- if .rules }}
      serviceAccountName: {{ $name }}
      {{- else }}
      automountServiceAccountToken: false
      {{- end }}
      {{- include "muster.pod" (dict "root" $root) | nindent 6 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: {{ .component }}
          image: {{ include "muster.image" (list $root .values.image) | quote }}
          args: {{- concat .args (.values.extraArgs | default list) | toYaml | nindent 12 }}
          ports: [{name: http, containerPort: {{ .port }}}]
          startupProbe:
            httpGet: {port: http, path: /-/healthy}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {port: http, path: /-/healthy}
            timeoutSeconds: 10
          readinessProbe:
            httpGet: {port: http, path: /-/ready}
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env: {{- include "muster.env" (list $root) }}
          resources: {{- toYaml .values.resources | nindent 12 }}
          volumeMounts: {{- include "muster.volumeMounts" $root }}
            {{- if .queries }}{{ include "muster.metricsTokenMount" $root }}{{ end }}
            - {name: config, mountPath: /etc/muster, readOnly: true}
            {{- if .values.size }}
            - {name: data, mountPath: /data}
            {{- end }}
      volumes: {{- include "muster.volumes" $root }}
        {{- if .queries }}{{ include "muster.metricsTokenVolume" $root }}{{ end }}
        - name: config
          {{- with .overrides }}
          projected:
            sources: [{configMap: {name: {{ $name }}}}, {configMap: {name: {{ . }}, optional: true}}]
          {{- else }}
          {{ eq .kind "Secret" | ternary "secret: {secretName" "configMap: {name" }}: {{ $name }}}
          {{- end }}
        {{- if .values.size }}
        - name: data
          persistentVolumeClaim: {claimName: {{ $name }}}
        {{- end }}
{{- end -}}
