{{- include "muster.defaults" . -}}
{{- $registry := .Values.registry | default dict }}
{{- if $registry.enabled }}
{{- $name := include "muster.registry" . }}
{{- $labels := include "muster.componentLabels" (list . "registry") }}
{{- $storage := $registry.storage | default dict }}
{{- $tlsSecret := ($registry.tls).secretName }}
{{- if not (regexMatch `^(localhost|[a-z0-9-]+([.][a-z0-9-]+)+)(:[0-9]+)?$` ($registry.host | default "")) }}
{{- fail (printf "invalid registry.host %q: use a lowercase host name with an optional port, such as registry.example.com" ($registry.host | default "")) }}
{{- end }}
{{- if and (gt (int $registry.replicas) 1) (not $storage.bucket) }}
{{- fail (printf "registry.replicas=%d needs an S3 bucket, because replicas cannot share a volume: set registry.storage.bucket, or set registry.replicas=1" (int $registry.replicas)) }}
{{- end }}
{{- if and $storage.bucket (not (hasPrefix "s3://" $storage.bucket)) }}
{{- fail (printf "invalid registry.storage.bucket %q: use a URL such as s3://BUCKET/PREFIX?region=eu-west-1" $storage.bucket) }}
{{- end }}
{{- $credentials := dict }}
{{- range $cache, $upstream := $registry.caches }}
{{- if not (and (contains "." $cache) ($upstream).url) }}
{{- fail (printf "invalid cache %q in registry.caches: a cache needs a name with a dot and a url, such as {docker.io: {url: https://registry-1.docker.io}}" $cache) }}
{{- end }}
{{- with $upstream.secretName }}
{{- $_ := set $credentials $cache . }}
{{- end }}
{{- end }}
{{- if $storage.bucket }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
{{- else }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
  annotations:
    # Keep the images when the registry is disabled or the release is uninstalled.
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  {{- with $storage.storageClassName }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests:
      storage: {{ $storage.size }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  replicas: {{ int $registry.replicas }}
  strategy:
    type: {{ empty $storage.bucket | ternary "Recreate" "RollingUpdate" }}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}
      {{- include "muster.pod" (dict "root" $ "optional" (list "affinity")) | nindent 6 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: registry
          image: "{{ include "muster.ownImage" . }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [muster-registry]
          args:
            - --host={{ $registry.host }}
            {{- if $registry.plainHTTP }}
            - --plain-http
            {{- end }}
            {{- if $tlsSecret }}
            - --tls-cert-file=/etc/muster-registry/tls/tls.crt
            - --tls-private-key-file=/etc/muster-registry/tls/tls.key
            {{- end }}
            - --api-address=:{{ int $registry.apiPort }}
            - --api-cert-dir=/etc/muster-registry/secret
            - --key-file=/etc/muster-registry/secret/key
            - --advertise-ip=$(POD_IP)
            - --monitor-address=:10274
            - --namespace={{ .Release.Namespace }}
            - {{ printf "--storage=%s" ($storage.bucket | default "/var/lib/muster-registry") | quote }}
            - --quota={{ $registry.quota | default 0 }}
            - --keep-untagged={{ $registry.keepUntagged | default 0 }}
            {{- /* Stopped workloads get images from values, such as the profiles of notebooks. */}}
            {{- $pinned := printf `%s/[a-z0-9._/-]+(:[\w.-]+)?@sha256:[0-9a-f]{64}` (regexQuoteMeta $registry.host) }}
            {{- range regexFindAll $pinned (toJson .Values) -1 | uniq }}
            - --keep-image={{ . }}
            {{- end }}
            {{- if $registry.lockOrphanedImages }}
            - --lock-orphaned-images
            {{- end }}
            {{- with $registry.immutableTags }}
            - {{ printf "--immutable-tags=%s" (join "," .) | quote }}
            {{- end }}
            {{- range $cache, $upstream := $registry.caches }}
            - {{ printf "--cache=%s=%s" $cache $upstream.url | quote }}
            {{- end }}
            - --cache-size={{ $registry.cacheSize }}
            {{- if $credentials }}
            - --cache-credentials=/etc/muster-registry/caches
            {{- end }}
            {{- with include "muster.registryAuditURL" . }}
            - {{ printf "--audit-url=%s" . | quote }}
            {{- end }}
            {{- range $registry.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            - name: POD_IP
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            {{- $dirs := printf "%s:/etc/muster-registry/ca" (include "muster.certificateDirs" .) }}
            {{- $trust := and $registry.caConfigMapName (list (dict "name" "SSL_CERT_DIR" "value" $dirs)) }}
            {{- include "muster.env" (list $ $trust $registry.env) }}
          ports:
            - {name: registry, containerPort: 5000}
            - {name: api, containerPort: {{ int $registry.apiPort }}}
            - {name: monitor, containerPort: 10274}
          {{- $probe := dict "port" "registry" "path" "/healthz" "scheme" (empty $tlsSecret | ternary "HTTP" "HTTPS") | toJson }}
          startupProbe:
            httpGet: {{ $probe }}
            periodSeconds: 2
            failureThreshold: 300
          readinessProbe:
            httpGet: {{ $probe }}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {{ $probe }}
            timeoutSeconds: 5
            failureThreshold: 6
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources: {{- toYaml $registry.resources | nindent 12 }}
          volumeMounts: {{- include "muster.volumeMounts" $ }}
            - {name: secret, mountPath: /etc/muster-registry/secret, readOnly: true}
            {{- if not $storage.bucket }}
            - {name: storage, mountPath: /var/lib/muster-registry}
            {{- end }}
            {{- if $tlsSecret }}
            - {name: tls, mountPath: /etc/muster-registry/tls, readOnly: true}
            {{- end }}
            {{- if $registry.caConfigMapName }}
            - {name: ca, mountPath: /etc/muster-registry/ca, readOnly: true}
            {{- end }}
            {{- if $credentials }}
            - {name: caches, mountPath: /etc/muster-registry/caches, readOnly: true}
            {{- end }}
      volumes: {{- include "muster.volumes" $ }}
        - name: secret
          secret: {secretName: {{ $registry.secretName | default $name | quote }}}
        {{- if not $storage.bucket }}
        - name: storage
          persistentVolumeClaim: {claimName: {{ $name }}}
        {{- end }}
        {{- with $tlsSecret }}
        - name: tls
          secret: {secretName: {{ quote . }}}
        {{- end }}
        {{- with $registry.caConfigMapName }}
        - name: ca
          configMap: {name: {{ quote . }}}
        {{- end }}
        {{- with $credentials }}
        - name: caches
          projected:
            sources:
              {{- range $cache, $secret := . }}
              - secret:
                  name: {{ quote $secret }}
                  items:
                    - {key: username, path: "{{ $cache }}/username"}
                    - {key: password, path: "{{ $cache }}/password"}
              {{- end }}
        {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- $labels | nindent 14 }}
{{- end }}
