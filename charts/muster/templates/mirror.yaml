{{- include "muster.defaults" . -}}
{{- $mirror := .Values.mirror | default dict }}
{{- if $mirror.enabled }}
{{- $name := printf "%s-mirror" .Release.Name | trunc 53 | trimSuffix "-" }}
{{- $secret := $mirror.secretName | default $name }}
{{- $labels := dict "app.kubernetes.io/name" "muster" "app.kubernetes.io/instance" .Release.Name }}
{{- $mirrorLabels := merge (dict "app.kubernetes.io/component" "mirror") $labels | toYaml }}
{{- $trackerLabels := merge (dict "app.kubernetes.io/component" "mirror-tracker") $labels | toYaml }}
{{- if not $mirror.secretName }}
{{- $there := lookup "v1" "Secret" .Release.Namespace $name | default dict }}
# Upgrades keep the key, so that old and new pods trust each other.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $mirrorLabels | nindent 4 }}
data:
  key: {{ dig "data" "key" (randAlphaNum 48 | b64enc) $there }}
---
{{- end }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-tracker
  namespace: {{ .Release.Namespace }}
  labels: {{- $trackerLabels | nindent 4 }}
spec:
  selector: {{- $trackerLabels | nindent 4 }}
  ports:
    - {name: https, port: 10273, targetPort: https}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-tracker
  namespace: {{ .Release.Namespace }}
  labels: {{- $trackerLabels | nindent 4 }}
automountServiceAccountToken: {{ not (empty $mirror.rackLabel) }}
---
{{- if $mirror.rackLabel }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-tracker
  labels: {{- $trackerLabels | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}-tracker
  labels: {{- $trackerLabels | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}-tracker
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-tracker
    namespace: {{ .Release.Namespace }}
---
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-tracker
  namespace: {{ .Release.Namespace }}
  labels: {{- $trackerLabels | nindent 4 }}
spec:
  replicas: 1 # The relay trees are in the tracker's memory. Without a tracker, nodes use the registry.
  selector:
    matchLabels: {{- $trackerLabels | nindent 6 }}
  template:
    metadata:
      labels: {{- $trackerLabels | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}-tracker
      {{- include "muster.pod" (dict "root" $ "optional" (list "affinity")) | nindent 6 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: tracker
          image: "{{ include "muster.ownImage" . }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [muster-node]
          args:
            - mirror
            - tracker
            - --secret-file=/etc/muster-mirror/key
            - {{ printf "--rack-label=%s" ($mirror.rackLabel | default "") | quote }}
            - --monitor-address=:10274
          ports:
            - {name: https, containerPort: 10273}
            - {name: monitor, containerPort: 10274}
          livenessProbe:
            httpGet: {port: monitor, path: /healthz}
            timeoutSeconds: 10
          readinessProbe:
            tcpSocket: {port: https}
            periodSeconds: 2
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env: {{- include "muster.env" (list $) }}
          resources: {{- toYaml $mirror.trackerResources | nindent 12 }}
          volumeMounts: {{- include "muster.volumeMounts" $ }}
            - {name: secret, mountPath: /etc/muster-mirror, readOnly: true}
      volumes: {{- include "muster.volumes" $ }}
        - name: secret
          secret: {secretName: {{ $secret | quote }}}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $mirrorLabels | nindent 4 }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $mirrorLabels | nindent 4 }}
spec:
  selector:
    matchLabels: {{- $mirrorLabels | nindent 6 }}
  updateStrategy:
    rollingUpdate:
      maxUnavailable: 10%
  template:
    metadata:
      labels: {{- $mirrorLabels | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: false
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      dnsConfig:
        options:
          # By default, the name of a registry would first be looked up among the Services of tenants.
          - {name: ndots, value: "1"}
      {{- include "muster.pod" (dict "root" $ "own" $mirror "daemon" true) | nindent 6 }}
      securityContext:
        # containerd's configuration belongs to root.
        runAsUser: 0
        runAsGroup: 0
        # With SELinux, the default type container_t may not write to a hostPath.
        seLinuxOptions:
          type: spc_t
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: mirror
          image: "{{ include "muster.ownImage" . }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [muster-node]
          args:
            - mirror
            - --tracker={{ $name }}-tracker.{{ .Release.Namespace }}.svc:10273
            - --secret-file=/etc/muster-mirror/key
            - --port={{ $mirror.port }}
            - --peer-port={{ $mirror.peerPort }}
            - {{ printf "--registry-config=%s" $mirror.registryConfig | quote }}
            - {{ printf "--cache-size=%v" $mirror.cacheSize | quote }}
            - --min-free-percent={{ $mirror.minFreePercent }}
            {{- if include "muster.isScraped" $ }}
            - --monitor-address=:10274
          ports: [{name: monitor, containerPort: 10274}]
            {{- end }}
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            - name: NODE_IP
              valueFrom:
                fieldRef: {fieldPath: status.hostIP}
            {{- include "muster.env" (list $ $mirror.env) }}
          readinessProbe:
            httpGet: {host: 127.0.0.1, port: {{ $mirror.port }}, scheme: HTTPS, path: /healthz}
            periodSeconds: 2
            timeoutSeconds: 2
          # A frozen mirror delays each request of containerd, until the kubelet kills the mirror.
          livenessProbe:
            httpGet: {host: 127.0.0.1, port: {{ $mirror.port }}, scheme: HTTPS, path: /healthz}
            timeoutSeconds: 5
            terminationGracePeriodSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources: {{- toYaml $mirror.resources | nindent 12 }}
          volumeMounts: {{- include "muster.volumeMounts" $ }}
            - {name: secret, mountPath: /etc/muster-mirror, readOnly: true}
            - {name: cache, mountPath: /var/lib/muster-mirror}
            - {name: registry-config, mountPath: {{ $mirror.registryConfig | quote }}}
            - {name: docker-certs, mountPath: /etc/docker/certs.d, readOnly: true}
      volumes: {{- include "muster.volumes" $ }}
        - name: secret
          secret: {secretName: {{ $secret | quote }}}
        - name: cache
          hostPath: {path: {{ $mirror.cacheDir | quote }}, type: DirectoryOrCreate}
        - name: registry-config
          hostPath: {path: {{ $mirror.registryConfig | quote }}, type: DirectoryOrCreate}
        - name: docker-certs
          hostPath: {path: /etc/docker/certs.d, type: DirectoryOrCreate}
{{- end }}
