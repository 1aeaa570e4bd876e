{{- include "muster.defaults" . -}}
{{- $api := .Values.api | default dict }}
{{- if $api.enabled }}
{{- $name := include "muster.api" . }}
{{- $secret := dig "tls" "secretName" "" $api }}
{{- $oidc := $api.oidc | default dict }}
{{- $groups := $oidc.impersonateGroups | default list }}
{{- range and $groups .Values.teams }}
{{- $groups = concat $groups (.groups | default list) (.viewerGroups | default list) | uniq }}
{{- end }}
{{- $artifacts := $api.artifacts | default dict }}
{{- if and $artifacts.volume $artifacts.bucket }}
{{- fail "api.artifacts.volume and api.artifacts.bucket are both set: set only one of them" }}
{{- end }}
{{- if and $artifacts.volume (hasKey $artifacts.volume "emptyDir") (gt (int $api.replicas) 1) }}
{{- fail "api.artifacts.volume is an emptyDir, which replicas cannot share: use a ReadWriteMany claim, or set api.replicas to 1" }}
{{- end }}
{{- $database := $api.database | default dict }}
{{- $onVolume := and $database.enabled (not $database.secretName) }}
{{- if and $onVolume (gt (int $api.replicas) 1) }}
{{- fail (printf "api.replicas=%d needs a PostgreSQL database, because replicas cannot share an SQLite file: set api.database.secretName, set api.replicas=1, or disable the history with api.database.enabled=false" (int $api.replicas)) }}
{{- end }}
{{- $resources := $api.resources | default dict | deepCopy }}
{{- $requested := ($resources.requests | default dict).memory }}
{{- $limit := include "muster.bytes" ($resources.limits | default dict).memory | int64 }}
{{- /* Values that were written for a chart without a default limit may request more than that limit. */ -}}
{{- if and $limit (gt (include "muster.bytes" $requested | int64) $limit) }}
{{- $_ := set $resources.limits "memory" $requested }}
{{- $limit = include "muster.bytes" $requested | int64 }}
{{- end }}
{{- $env := $api.env | default list }}
{{- $setMemoryLimit := gt $limit 0 }}
{{- range $env }}
{{- if eq .name "GOMEMLIMIT" }}
{{- $setMemoryLimit = false }}
{{- end }}
{{- end }}
{{- if $setMemoryLimit }}
{{- $env = append $env (dict "name" "GOMEMLIMIT" "value" (printf "%dMiB" (div (mul $limit 9) 10485760))) }}
{{- end }}
{{- /* "muster-api backup" and "muster-api restore" find the data through these variables. */ -}}
{{- if or $onVolume $artifacts.volume $artifacts.bucket }}
{{- $env = prepend $env (dict "name" "MUSTER_API_ARTIFACTS" "value" ($artifacts.bucket | default "/var/lib/muster/artifacts")) }}
{{- end }}
{{- if $onVolume }}
{{- $env = prepend $env (dict "name" "MUSTER_API_DATABASE" "value" "/var/lib/muster/history.db") }}
{{- else if $database.enabled }}
{{- $env = prepend $env (dict "name" "MUSTER_API_DATABASE_FILE" "value" (printf "/etc/muster/database/%s" $database.secretKey)) }}
{{- end }}
{{- $flag := "" }}
{{- range $api.extraArgs }}
{{- $parts := ternary (list $flag .) (regexSplit "=" (toString .) 2) (ne $flag "") }}
{{- $flag = "" }}
{{- if has (first $parts) (list "--database" "--database-file" "--artifacts") }}
{{- if eq (len $parts) 1 }}
{{- $flag = first $parts }}
{{- else }}
{{- $env = append $env (dict "name" (first $parts | replace "--" "MUSTER_API_" | replace "-" "_" | upper) "value" (last $parts | toString)) }}
{{- end }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.apiLabels" . | nindent 4 }}
  {{- with ($api.serviceAccount).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- include "muster.apiLabels" . | nindent 4 }}
rules:
{{ .Files.Get "files/api-cluster-rules.yaml" }}
{{- with $groups }}
{{ $.Files.Get "files/api-impersonation-rules.yaml" }}
- apiGroups: [""]
  resources: [groups]
  resourceNames: {{ toJson . }}
  verbs: [impersonate]
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels: {{- include "muster.apiLabels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
    namespace: {{ .Release.Namespace }}
{{- with $api.templates }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-templates
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "muster.apiLabels" $ | nindent 4 }}
data:
  {{- range $template, $manifest := . }}
  {{ $template }}.yaml: {{ toYaml $manifest | quote }}
  {{- end }}
{{- end }}
{{- $profiles := dig "profiles" dict (.Values.notebooks | default dict) }}
{{- with $profiles }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-notebooks
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "muster.apiLabels" $ | nindent 4 }}
data:
  profiles.yaml: {{ toYaml . | quote }}
{{- end }}
{{- with $api.kernels }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-kernels
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "muster.apiLabels" $ | nindent 4 }}
data:
  {{- range $kernel, $spec := . }}
  {{- if $spec }}
  {{ $kernel }}.yaml: {{ toYaml $spec | quote }}
  {{- end }}
  {{- end }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.apiLabels" . | nindent 4 }}
spec:
  selector: {{- include "muster.apiLabels" . | nindent 4 }}
  ports:
    - name: {{ if $secret }}https{{ else }}http{{ end }}
      port: {{ if $secret }}443{{ else }}80{{ end }}
      targetPort: api
---
{{- if $onVolume }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}-history
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.apiLabels" . | nindent 4 }}
  annotations:
    # Keep the job history when muster-api is disabled or the release is uninstalled.
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  {{- with $database.storageClassName }}
  storageClassName: {{ . }}
  {{- end }}
  resources:
    requests:
      storage: {{ $database.size }}
---
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.apiLabels" . | nindent 4 }}
spec:
  replicas: {{ $api.replicas }}
  {{- if $onVolume }}
  # Only one pod at a time can mount the volume.
  strategy:
    rollingUpdate:
      maxSurge: 0
      maxUnavailable: 1
  {{- end }}
  selector:
    matchLabels: {{- include "muster.apiLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "muster.apiLabels" . | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}
      # On shutdown, the server keeps serving for 5 seconds, and then waits up to 20 seconds for open requests.
      terminationGracePeriodSeconds: 30
      {{- include "muster.pod" (dict "root" $) | nindent 6 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        {{- if or $onVolume $artifacts.volume }}
        fsGroup: 65532
        {{- end }}
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: api
          image: "{{ include "muster.ownImage" . }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [muster-api]
          args:
            - --address=:8080
            - --scheduler-name={{ .Values.schedulerName }}
            {{- if $secret }}
            - --tls-cert-file=/etc/muster/tls/tls.crt
            - --tls-private-key-file=/etc/muster/tls/tls.key
            {{- end }}
            - --session-key-file=/etc/muster/session/key
            {{- with $api.publicURL }}
            - --public-url={{ . }}
            {{- end }}
            {{- if $oidc.clientSecretName }}
            - --oidc-client-secret-file=/etc/muster/oidc/client-secret
            {{- end }}
            {{- if $oidc.caConfigMapName }}
            - --oidc-ca-file=/etc/muster/oidc-ca/ca.crt
            {{- end }}
            {{- range $flag, $value := dict "issuer-url" $oidc.issuerURL "client-id" $oidc.clientID "username-claim" $oidc.usernameClaim "username-prefix" $oidc.usernamePrefix "groups-claim" $oidc.groupsClaim "groups-prefix" $oidc.groupsPrefix }}
            {{- if and $oidc.issuerURL $value }}
            - {{ printf "--oidc-%s=%s" $flag $value | quote }}
            {{- end }}
            {{- end }}
            {{- if and $oidc.issuerURL $oidc.scopes }}
            - {{ printf "--oidc-scopes=%s" (join "," $oidc.scopes) | quote }}
            {{- end }}
            {{- range $groups }}
            - {{ printf "--impersonate-groups=%s" . | quote }}
            {{- end }}
            {{- range $field := list "groups" "viewerGroups" }}
            {{- range $team := $.Values.teams }}
            {{- range index $team $field }}
            - {{ printf "--default-namespace=%s=%s" $team.name . | quote }}
            {{- end }}
            {{- end }}
            {{- end }}
            {{- range $api.corsOrigins }}
            - {{ printf "--cors-origins=%s" . | quote }}
            {{- end }}
            {{- if $onVolume }}
            - --database=/var/lib/muster/history.db
            {{- else if $database.enabled }}
            - --database-file=/etc/muster/database/{{ $database.secretKey }}
            {{- end }}
            {{- if $database.enabled }}
            - --history-days={{ $database.days }}
            {{- with $database.maxAuditRows }}
            - --max-audit-rows={{ int . }}
            {{- end }}
            {{- end }}
            {{- if or $onVolume $artifacts.volume $artifacts.bucket }}
            - --artifacts={{ $artifacts.bucket | default "/var/lib/muster/artifacts" }}
            - --artifacts-address={{ $artifacts.url | default (printf "%s://%s.%s.svc" (ternary "https" "http" (ne $secret "")) $name .Release.Namespace) }}
            {{- end }}
            - --scheduler-namespace={{ .Release.Namespace }}
            {{- if dig "queues" "bindNamespaces" false (.Values.config | default dict) }}
            - --bind-namespaces
            {{- end }}
            {{- if .Values.historyServer.enabled }}
            - --history-server={{ include "muster.sparkHistoryURL" . }}
            {{- end }}
            {{- if (.Values.logs | default dict).enabled }}
            - --log-store={{ include "muster.logsURL" . }}
            {{- end }}
            {{- with include "muster.metricsURL" . }}
            - {{ printf "--prometheus=%s" . | quote }}
            {{- end }}
            {{- with include "muster.metricsTokenFile" . }}
            - --prometheus-token-file={{ . }}
            {{- end }}
            {{- with (.Values.metrics).tenant }}
            - {{ printf "--prometheus-tenant=%v" . | quote }}
            {{- end }}
            {{- if $api.templates }}
            - --templates=/etc/muster/templates
            {{- end }}
            - --notebook-image={{ include "muster.ownImage" . }}
            {{- if $profiles }}
            - --notebook-profiles=/etc/muster/notebooks/profiles.yaml
            {{- end }}
            {{- with $api.notebookOrigins }}
            - {{ printf "--notebook-origins=%s" . | quote }}
            {{- end }}
            {{- if $api.kernels }}
            - --kernels=/etc/muster/kernels
            {{- end }}
            {{- range $key, $value := $api.sparkConf }}
            - {{ printf "--spark-conf=%s=%v" $key $value | quote }}
            {{- end }}
            {{- range $api.extraArgs }}
            - {{ . | quote }}
            {{- end }}
          ports:
            - name: api
              containerPort: 8080
          livenessProbe:
            httpGet: {port: api, path: /livez{{ if $secret }}, scheme: HTTPS{{ end }}}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {port: api, path: /readyz{{ if $secret }}, scheme: HTTPS{{ end }}}
            periodSeconds: 2
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env: {{- include "muster.env" (list $ $env) }}
          resources: {{- toYaml $resources | nindent 12 }}
          volumeMounts: {{- include "muster.volumeMounts" $ }}
            {{- include "muster.metricsTokenMount" $ }}
            - name: session
              mountPath: /etc/muster/session
              readOnly: true
            {{- if $secret }}
            - name: tls
              mountPath: /etc/muster/tls
              readOnly: true
            {{- end }}
            {{- if $oidc.clientSecretName }}
            - name: oidc
              mountPath: /etc/muster/oidc
              readOnly: true
            {{- end }}
            {{- if $oidc.caConfigMapName }}
            - name: oidc-ca
              mountPath: /etc/muster/oidc-ca
              readOnly: true
            {{- end }}
            {{- if $onVolume }}
            - name: history
              mountPath: /var/lib/muster
            {{- else if $database.enabled }}
            - name: database
              mountPath: /etc/muster/database
              readOnly: true
            {{- end }}
            {{- if $artifacts.volume }}
            - name: artifacts
              mountPath: /var/lib/muster/artifacts
            {{- end }}
            {{- if $api.templates }}
            - name: templates
              mountPath: /etc/muster/templates
              readOnly: true
            {{- end }}
            {{- if $profiles }}
            - name: notebooks
              mountPath: /etc/muster/notebooks
              readOnly: true
            {{- end }}
            {{- if $api.kernels }}
            - name: kernels
              mountPath: /etc/muster/kernels
              readOnly: true
            {{- end }}
      volumes: {{- include "muster.volumes" $ }}
        {{- include "muster.metricsTokenVolume" $ }}
        {{- with $artifacts.volume }}
        - name: artifacts
          {{- toYaml . | nindent 10 }}
        {{- end }}
        - name: session
          secret:
            secretName: {{ include "muster.apiSessionSecret" . }}
        {{- if $secret }}
        - name: tls
          secret:
            secretName: {{ $secret }}
        {{- end }}
        {{- with $oidc.clientSecretName }}
        - name: oidc
          secret:
            secretName: {{ . }}
        {{- end }}
        {{- with $oidc.caConfigMapName }}
        - name: oidc-ca
          configMap:
            name: {{ . }}
        {{- end }}
        {{- if $onVolume }}
        - name: history
          persistentVolumeClaim:
            claimName: {{ $name }}-history
        {{- else if $database.enabled }}
        - name: database
          secret:
            secretName: {{ $database.secretName }}
        {{- end }}
        {{- if $api.templates }}
        - name: templates
          configMap:
            name: {{ $name }}-templates
        {{- end }}
        {{- if $profiles }}
        - name: notebooks
          configMap:
            name: {{ $name }}-notebooks
        {{- end }}
        {{- if $api.kernels }}
        - name: kernels
          configMap:
            name: {{ $name }}-kernels
        {{- end }}
{{- end }}
