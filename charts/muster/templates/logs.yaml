{{- include "muster.defaults" . -}}
{{- $logs := .Values.logs | default dict }}
{{- if $logs.enabled }}
{{- if not (.Values.api | default dict).enabled }}
{{- fail "logs.enabled requires muster-api, which serves the stored logs: set api.enabled=true" }}
{{- end }}
{{- $name := include "muster.logs" . }}
{{- if not $logs.url }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.logsLabels" . | nindent 4 }}
spec:
  selector: {{- include "muster.logsLabels" . | nindent 4 }}
  ports:
    - name: http
      port: 9428
      targetPort: http
---
# The log store has no authentication and holds the logs of all tenants.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.logsLabels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "muster.logsLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "muster.apiLabels" . | nindent 14 }}
        - podSelector:
            matchLabels: {{- include "muster.logCollectorLabels" . | nindent 14 }}
        {{- if ((.Values.metrics).store).enabled }}
        - podSelector:
            matchLabels: {{- include "muster.componentLabels" (list . "metrics-store") | nindent 14 }}
        {{- end }}
      ports:
        - port: http
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.logsLabels" . | nindent 4 }}
  annotations:
    # Keep the stored logs when the log store is disabled or the release is uninstalled.
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  {{- with $logs.storageClassName }}
  storageClassName: {{ . }}
  {{- end }}
  resources:
    requests:
      storage: {{ $logs.size }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.logsLabels" . | nindent 4 }}
spec:
  replicas: 1
  strategy:
    type: Recreate # Only one pod at a time can use the volume. The collectors buffer logs during the restart.
  selector:
    matchLabels: {{- include "muster.logsLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "muster.logsLabels" . | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      {{- include "muster.pod" (dict "root" $ "optional" (list "nodeSelector" "affinity")) | nindent 6 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: victoria-logs
          image: {{ include "muster.image" (list . $logs.image) | quote }}
          args:
            - -storageDataPath=/var/lib/victoria-logs
            - -enableTCP6
            - -retentionPeriod={{ $logs.retention }}
            # The store deletes the oldest days of logs before the volume is full.
            - -retention.maxDiskUsagePercent=80
          ports:
            - name: http
              containerPort: 9428
          readinessProbe:
            httpGet: {port: http, path: /health}
          startupProbe:
            httpGet: {port: http, path: /health}
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: {port: http, path: /health}
            timeoutSeconds: 10
            failureThreshold: 6
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env: {{- include "muster.env" (list $) }}
          resources: {{- toYaml $logs.resources | nindent 12 }}
          volumeMounts: {{- include "muster.volumeMounts" $ }}
            - {name: data, mountPath: /var/lib/victoria-logs}
      volumes: {{- include "muster.volumes" $ }}
        - name: data
          persistentVolumeClaim:
            claimName: {{ $name }}
---
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-collector
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.logCollectorLabels" . | nindent 4 }}
  {{- with ($logs.collectorServiceAccount).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-collector
  labels: {{- include "muster.logCollectorLabels" . | nindent 4 }}
rules:
{{ .Files.Get "files/log-collector-rules.yaml" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}-collector
  labels: {{- include "muster.logCollectorLabels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}-collector
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-collector
    namespace: {{ .Release.Namespace }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ $name }}-collector
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.logCollectorLabels" . | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "muster.logCollectorLabels" . | nindent 6 }}
  updateStrategy:
    rollingUpdate:
      maxUnavailable: 10%
  template:
    metadata:
      labels: {{- include "muster.logCollectorLabels" . | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}-collector
      {{- include "muster.pod" (dict "root" $ "own" $logs "daemon" true) | nindent 6 }}
      securityContext:
        # Only root can read pod logs on a node.
        runAsUser: 0
        runAsGroup: 0
        # With SELinux, the default type container_t may neither read the node's logs nor write to a hostPath.
        seLinuxOptions:
          type: spc_t
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: collector
          image: "{{ include "muster.ownImage" . }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [muster-node]
          args:
            - logs
            - --store={{ include "muster.logsURL" . }}
            - --buffer={{ $logs.buffer }}
            {{- with $logs.dailyLimit }}
            {{- if not (regexMatch `^(?i)[0-9]+(\.[0-9]+)?(e\+?[0-9]+|[kmgtp]i?)?b?$` (toString .)) }}
            {{- fail (printf "invalid logs.dailyLimit %q: use a size such as 2GiB" (toString .)) }}
            {{- end }}
            - --daily-limit={{ . }}
            {{- end }}
            - --monitor-address=:10274
          ports:
            - {name: monitor, containerPort: 10274}
          {{- include "muster.monitorProbes" $ }}
          env: {{- include "muster.env" (list $) }}
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources: {{- toYaml $logs.collectorResources | nindent 12 }}
          volumeMounts: {{- include "muster.volumeMounts" $ }}
            - {name: logs, mountPath: /var/log, readOnly: true}
            - {name: data, mountPath: /var/lib/muster-logs}
      volumes: {{- include "muster.volumes" $ }}
        - name: logs
          hostPath: {path: /var/log}
        - name: data
          # The collector of earlier releases left its read positions in this directory.
          hostPath: {path: /var/lib/vlagent, type: DirectoryOrCreate}
{{- end }}
