{{- include "muster.defaults" . -}}
{{- with .Values.historyServer }}
{{- if .enabled }}
{{- if and .namespaces (or .volume (not (contains "NAMESPACE" .logDirectory))) }}
{{- fail "with historyServer.namespaces, historyServer.logDirectory must be in an object store and contain the word NAMESPACE, such as s3a://events-NAMESPACE/" }}
{{- end }}
{{- if and (hasPrefix "file:" .logDirectory) (not .volume) }}
{{- fail "historyServer.volume is required if historyServer.logDirectory is a local directory: use a volume that the drivers also mount, such as {persistentVolumeClaim: {claimName: spark-events}}" }}
{{- end }}
{{- $account := .serviceAccountName }}
{{- if and (not $account) (.serviceAccount).annotations }}
{{- $account = include "muster.sparkHistory" $ }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "muster.sparkHistoryLabels" $ | nindent 4 }}
  annotations: {{- toYaml .serviceAccount.annotations | nindent 4 }}
{{- end }}
{{- range $team := .namespaces | default (list "") }}
{{- with $.Values.historyServer }}
{{- $name := include "muster.sparkHistory" $ }}
{{- $labels := include "muster.sparkHistoryLabels" $ }}
{{- $directory := .logDirectory }}
{{- $allowed := .allowedFrom | default list }}
{{- if $team }}
{{- $name = printf "%s-%s" $name $team }}
{{- if gt (len $name) 63 }}
{{- fail (printf "historyServer.namespaces: the Service name %s has more than 63 characters" $name) }}
{{- end }}
{{- $labels = printf "%s\nmuster.sh/history-of: %q" $labels $team }}
{{- $directory = replace "NAMESPACE" $team $directory }}
{{- $allowed = append $allowed (dict "namespaceSelector" (dict "matchLabels" (dict "kubernetes.io/metadata.name" $team))) }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
data:
  spark.properties: |
    {{- $fixed := dict "spark.history.fs.logDirectory" $directory "spark.history.ui.port" "18080" }}
    {{- range $key, $value := merge $fixed .sparkConf }}
    {{ $key }}={{ $value }}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  selector: {{- $labels | nindent 4 }}
  ports:
    - name: http
      port: 18080
      targetPort: http
{{- with $allowed }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- $labels | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        {{- toYaml . | nindent 8 }}
        {{- if ($.Values.api | default dict).enabled }}
        - podSelector:
            matchLabels: {{- include "muster.apiLabels" $ | nindent 14 }}
        {{- end }}
      ports:
        - port: http
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  replicas: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations:
        # The settings are read only at startup, so this checksum restarts the pod when they change.
        checksum/config: {{ list .logDirectory .sparkConf | toJson | sha256sum }}
    spec:
      {{- with $account }}
      serviceAccountName: {{ . }}
      {{- end }}
      automountServiceAccountToken: false
      # The environment variables for Services can have the same names as Spark's settings.
      enableServiceLinks: false
      {{- include "muster.pod" (dict "root" $ "optional" (list "nodeSelector" "affinity")) | nindent 6 }}
      securityContext: {{- toYaml .podSecurityContext | nindent 8 }}
      containers:
        - name: history-server
          image: {{ include "muster.image" (list $ (required "historyServer.image is required: use an image with Spark in /opt/spark, such as docker.io/library/spark:4.0.4" .image)) | quote }}
          imagePullPolicy: {{ .pullPolicy }}
          command: [/opt/spark/bin/spark-class, org.apache.spark.deploy.history.HistoryServer]
          args: [--properties-file, /etc/spark-history/spark.properties]
          env:
            - name: SPARK_DAEMON_MEMORY
              value: {{ .memory | quote }}
            {{- include "muster.env" (list $ .env) }}
          ports:
            - name: http
              containerPort: 18080
          livenessProbe:
            tcpSocket: {port: http}
            timeoutSeconds: 10
            initialDelaySeconds: 60
          readinessProbe:
            tcpSocket: {port: http}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources: {{- toYaml .resources | nindent 12 }}
          volumeMounts: {{- include "muster.volumeMounts" $ }}
            - name: settings
              mountPath: /etc/spark-history
              readOnly: true
            - name: scratch
              mountPath: /tmp
            {{- if .volume }}
            - name: events
              mountPath: {{ regexReplaceAll "^file:/*" .logDirectory "/" }}
            {{- end }}
      volumes: {{- include "muster.volumes" $ }}
        - name: settings
          configMap:
            name: {{ $name }}
        - name: scratch
          emptyDir: {}
        {{- if .volume }}
        - name: events
          {{- toYaml .volume | nindent 10 }}
        {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
