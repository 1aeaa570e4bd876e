{{- include "muster.defaults" . -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "muster.scheduler" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: {{- include "muster.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "muster.labels" . | nindent 8 }}
      annotations:
        # The configuration is read only at startup, so this checksum restarts the pods when it changes.
        checksum/config: {{ include (print $.Template.BasePath "/scheduler-config.yaml") . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "muster.serviceAccount" . }}
      {{- include "muster.pod" (dict "root" $) | nindent 6 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: scheduler
          image: "{{ include "muster.image" (list . (required "image.repository is required: set it to the Muster image that you built" .Values.image.repository)) }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [muster-scheduler]
          args:
            - --config=/etc/muster/scheduler.yaml
            {{- with include "muster.visibilityPort" . }}
            - --visibility-port={{ . }}
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ . | quote }}
            {{- end }}
          ports:
            {{- /* The Service targets the name https, so it reaches old and new pods while an upgrade changes the port. */}}
            {{- with include "muster.visibilityPort" . }}
            - name: serving
              containerPort: {{ include "muster.servingPort" $ }}
            - name: https
              containerPort: {{ . }}
            {{- else }}
            - name: https
              containerPort: {{ include "muster.servingPort" . }}
            {{- end }}
          livenessProbe:
            httpGet: {scheme: HTTPS, port: https, path: /livez}
            timeoutSeconds: 5
            initialDelaySeconds: 10
          readinessProbe:
            httpGet: {scheme: HTTPS, port: https, path: /readyz}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env: {{- include "muster.env" (list $) }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts: {{- include "muster.volumeMounts" $ }}
            - name: config
              mountPath: /etc/muster
              readOnly: true
            - name: tmp
              mountPath: /tmp
            {{- if include "muster.certificateSecret" . }}
            - name: certificate
              mountPath: /etc/muster-tls
              readOnly: true
            {{- end }}
      volumes: {{- include "muster.volumes" $ }}
        - name: config
          configMap:
            name: {{ include "muster.scheduler" . }}
        - name: tmp
          emptyDir: {}
        {{- with include "muster.certificateSecret" . }}
        - name: certificate
          secret:
            secretName: {{ . }}
        {{- end }}
