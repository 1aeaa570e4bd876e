{{- include "muster.defaults" . -}}
{{- if .Values.operators.enabled }}
{{- $channelSecrets := and (.Values.alerts).enabled (include "muster.alertChannels" . | fromJson).sources }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "muster.operators" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.operatorsLabels" . | nindent 4 }}
spec:
  replicas: {{ .Values.operators.replicas }}
  selector:
    matchLabels: {{- include "muster.operatorsLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "muster.operatorsLabels" . | nindent 8 }}
      annotations:
        # The configuration is read only at startup, so this checksum restarts the pods when it changes.
        checksum/config: {{ include (print $.Template.BasePath "/operators-config.yaml") . | sha256sum }}
    spec:
      serviceAccountName: {{ include "muster.operators" . }}
      {{- include "muster.pod" (dict "root" $) | nindent 6 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: operators
          image: "{{ include "muster.ownImage" . }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [muster-operators]
          args:
            - --config=/etc/muster/operators.yaml
            {{- if include "muster.isScraped" . }}
            - --component-namespaces={{ include "muster.namespaces" . }}
            {{- end }}
            {{- range .Values.operators.extraArgs }}
            - {{ . | quote }}
            {{- end }}
          env: {{- include "muster.env" (list $) }}
            {{- with include "muster.outdated" . }}
            - name: MUSTER_OUTDATED_DEFINITIONS
              value: {{ . | quote }}
            {{- end }}
          ports:
            - name: metrics
              containerPort: 10264
            - name: health
              containerPort: 10265
          livenessProbe:
            httpGet: {port: health, path: /healthz}
            timeoutSeconds: 5
            initialDelaySeconds: 10
          readinessProbe:
            httpGet: {port: health, path: /readyz}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources: {{- toYaml .Values.operators.resources | nindent 12 }}
          volumeMounts: {{- include "muster.volumeMounts" $ }}
            {{- include "muster.metricsTokenMount" $ }}
            - name: config
              mountPath: /etc/muster
              readOnly: true
            {{- if $channelSecrets }}
            - name: alert-channels
              mountPath: /etc/muster-alerts
              readOnly: true
            {{- end }}
      volumes: {{- include "muster.volumes" $ }}
        {{- include "muster.metricsTokenVolume" $ }}
        {{- with $channelSecrets }}
        - name: alert-channels
          projected:
            sources: {{- toYaml . | nindent 14 }}
        {{- end }}
        - name: config
          configMap:
            name: {{ include "muster.operators" . }}
{{- end }}
