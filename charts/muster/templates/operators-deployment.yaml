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
      priorityClassName: {{ .Values.priorityClassName }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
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
            {{- range .Values.operators.extraArgs }}
            - {{ . | quote }}
            {{- end }}
          {{- with include "muster.outdated" . }}
          env:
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
            initialDelaySeconds: 10
          readinessProbe:
            httpGet: {port: health, path: /readyz}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources: {{- toYaml .Values.operators.resources | nindent 12 }}
          volumeMounts:
            - name: config
              mountPath: /etc/muster
              readOnly: true
            {{- if $channelSecrets }}
            - name: alert-channels
              mountPath: /etc/muster-alerts
              readOnly: true
            {{- end }}
      volumes:
        {{- with $channelSecrets }}
        - name: alert-channels
          projected:
            sources: {{- toYaml . | nindent 14 }}
        {{- end }}
        - name: config
          configMap:
            name: {{ include "muster.operators" . }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
