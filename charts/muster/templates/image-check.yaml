{{- include "muster.defaults" . -}}
{{- if .Values.image.checkBeforeUpgrade }}
{{- $labels := include "muster.componentLabels" (list . "image-check") }}
# Components with a volume stop before their replacement starts, so a wrong image would cause an outage.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "muster.componentName" (list . "image-check") }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 2
  # Helm keeps a failed hook, even after an uninstallation.
  activeDeadlineSeconds: 1800
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      restartPolicy: Never
      {{- include "muster.pod" (dict "root" .) | nindent 6 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: check
          image: {{ include "muster.ownImage" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [muster-operators, --help]
          env: {{- include "muster.env" (list .) }}
          volumeMounts: {{- include "muster.volumeMounts" . }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests: {cpu: 10m, memory: 32Mi}
      volumes: {{- include "muster.volumes" . }}
{{- end }}
