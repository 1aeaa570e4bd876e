{{- include "muster.defaults" . -}}
{{- $gateway := .Values.gateway | default dict }}
{{- if $gateway.enabled }}
{{- $name := include "muster.gateway" . }}
{{- $labels := include "muster.componentLabels" (list . "gateway") }}
{{- $tls := $gateway.tls | default dict }}
{{- $secret := $tls.secretName | default (printf "%s-%s" $name (empty $tls.issuerRef | ternary "self-signed" "tls")) }}
{{- $console := include "muster.consoleUsesGateway" . }}
{{- $registry := include "muster.registryUsesGateway" . }}

{{- range $plural := list "gatewayclasses" "gateways" "httproutes" "grpcroutes" "tlsroutes" "referencegrants" "backendtlspolicies" }}
{{- with lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" (printf "%s.gateway.networking.k8s.io" $plural) }}
{{- $version := dig "metadata" "annotations" "gateway.networking.k8s.io/bundle-version" "v1.5.0" . }}
{{- if semverCompare "< 1.5.0-0" $version }}
{{- fail (printf "gateway.enabled needs Gateway API 1.5 or later, but the CRD %s is from %s, and the chart does not change existing CRDs: upgrade the CRDs, or set gateway.enabled=false and name the cluster's Gateway in microservices.gateway" .metadata.name $version) }}
{{- end }}
{{- if eq $plural "gatewayclasses" }}
{{- range (lookup "gateway.networking.k8s.io/v1" "GatewayClass" "" "").items }}
{{- if and (eq .spec.controllerName "traefik.io/gateway-controller") (ne .metadata.name $name) }}
{{- fail (printf "the cluster already has Traefik (GatewayClass %s), and two installations would serve each other's Gateways: set gateway.enabled=false, and name the existing Gateway in microservices.gateway" .metadata.name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if not (regexMatch `^(\d+|(\d+(\.\d+)?(ns|us|ms|s|m|h))+)$` (toString $gateway.readTimeout)) }}
{{- fail (printf "invalid gateway.readTimeout %q: use a duration in hours, minutes or seconds, such as 24h or 90s" (toString $gateway.readTimeout)) }}
{{- end }}
{{- if and $console (.Values.api.tls).secretName }}
{{- fail "api.tls.secretName cannot be used with the chart's Gateway, which connects to muster-api over HTTP: move the certificate to gateway.tls.secretName" }}
{{- end }}
{{- if and $registry (.Values.registry.tls).secretName }}
{{- fail "registry.tls.secretName cannot be used with the chart's Gateway, which connects to the registry over HTTP: move the certificate to gateway.tls.secretName" }}
{{- end }}
{{- include "muster.sharedDefinitions" (list . "gateway-api") }}

{{- if $tls.issuerRef }}
{{- $hosts := concat ($tls.dnsNames | default list) (empty $console | ternary list (include "muster.apiHosts" . | fromJsonArray)) | uniq }}
{{- if $registry }}
{{- $hosts = append $hosts (include "muster.registryHostname" .) | uniq }}
{{- end }}
{{- if not $hosts }}
{{- fail "gateway.tls.dnsNames is empty: list the hosts that cert-manager requests a certificate for, such as [\"*.apps.example.com\"]" }}
{{- end }}
{{- if and (lookup "v1" "Namespace" "" "kube-system") (not (.Capabilities.APIVersions.Has "cert-manager.io/v1")) }}
{{- fail "gateway.tls.issuerRef needs cert-manager, which is not installed: install it, or name a Secret in gateway.tls.secretName instead" }}
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  secretName: {{ $secret }}
  dnsNames: {{ toJson $hosts }}
  issuerRef: {{ toJson $tls.issuerRef }}
{{- else if not $tls.secretName }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace $secret).data }}
{{- if not $data }}
{{- $certificate := genSelfSignedCert $name nil (list "gateway.invalid") 3650 }}
{{- $data = dict "tls.crt" (b64enc $certificate.Cert) "tls.key" (b64enc $certificate.Key) }}
{{- end }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
type: kubernetes.io/tls
data: {{- toYaml $data | nindent 2 }}
{{- end }}
---
{{- $meta := dict "name" $name "labels" (fromYaml $labels) }}
{{- $allowed := dict "namespaces" (dict "from" "All") }}
{{- with $gateway.namespaceLabels }}
{{- $selected := dict }}
{{- range $key, $value := . }}
{{- $_ := set $selected $key (toString $value) }}
{{- end }}
{{- $allowed = dict "namespaces" (dict "from" "Selector" "selector" (dict "matchLabels" $selected)) }}
{{- end }}
{{- $api := "gateway.networking.k8s.io/v1" }}
{{- $class := dict "apiVersion" $api "kind" "GatewayClass" "metadata" $meta "spec" (dict "controllerName" "traefik.io/gateway-controller") }}
{{- $meta = merge (dict "namespace" .Release.Namespace) $meta }}
{{- $object := dict "apiVersion" $api "kind" "Gateway" "metadata" $meta "spec" (dict "gatewayClassName" $name "listeners" (list
      (dict "name" "http" "protocol" "HTTP" "port" 80 "allowedRoutes" $allowed)
      (dict "name" "https" "protocol" "HTTPS" "port" 443 "allowedRoutes" $allowed "tls" (dict "certificateRefs" (list (dict "name" $secret))))
      (dict "name" "health" "protocol" "HTTP" "port" 8081))) }}
{{- /* Traefik's own health check succeeds before Traefik has loaded any route. The readiness probe therefore reaches the
     check through a route. */}}
{{- $routes := list (dict "apiVersion" $api "kind" "HTTPRoute" "metadata" $meta "spec" (dict
      "parentRefs" (list (dict "name" $name "sectionName" "health"))
      "rules" (list (dict "backendRefs" (list (dict "group" "traefik.io" "kind" "TraefikService" "name" "ping@internal")))))) }}
{{- if $console }}
{{- $routes = append $routes (include "muster.apiRoute" (list . (list (dict "name" $name "sectionName" "https"))) | fromYaml) }}
{{- end }}
{{- if $registry }}
{{- /* Helm owns a route with the registry's own name if an earlier revision had parentRefs. */}}
{{- $parent := dict "name" $name "sectionName" (empty .Values.registry.plainHTTP | ternary "https" "http") }}
{{- $routes = append $routes (include "muster.registryRoute" (list . (printf "%s-registry" $name) (list $parent)) | fromYaml) }}
{{- end }}
{{- $group := dict "group" "gateway.networking.k8s.io" "version" "v1" }}
{{ include "muster.applyJob" (list . $name .Release.Namespace (list
      (merge (dict "resource" "gatewayclasses" "objects" (list $class)) $group)
      (merge (dict "resource" "gateways" "namespace" .Release.Namespace "objects" (list $object)) $group)
      (merge (dict "resource" "httproutes" "namespace" .Release.Namespace "objects" $routes) $group))) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
rules:
{{ .Files.Get "files/gateway-rules.yaml" }}
{{- include "muster.bindRoles" (list $name $labels .Release.Namespace "") }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
data:
  # The pods of a lost node remain endpoints for about a minute. Traefik tries another pod if it has sent nothing yet.
  middlewares.yaml: |
    http: {middlewares: {retry: {retry: {attempts: 4}}}}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
  {{- with $gateway.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $gateway.service.type }}
  {{- if ne $gateway.service.type "ClusterIP" }}
  externalTrafficPolicy: {{ $gateway.service.externalTrafficPolicy }}
  {{- end }}
  selector: {{- $labels | nindent 4 }}
  ports:
    - {name: http, port: 80, targetPort: http}
    - {name: https, port: 443, targetPort: https}
---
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
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  replicas: {{ $gateway.replicas }}
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9100"
    spec:
      serviceAccountName: {{ $name }}
      terminationGracePeriodSeconds: 60
      {{- include "muster.pod" (dict "root" $ "own" $gateway) | nindent 6 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
        # Traefik must listen on the ports that the Gateway's listeners name.
        sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "0"}]
      containers:
        - name: traefik
          image: {{ include "muster.image" (list . $gateway.image) | quote }}
          args:
            - --global.checkNewVersion=false
            - --global.sendAnonymousUsage=false
            - --providers.kubernetesGateway.labelSelector=app.kubernetes.io/name=muster,app.kubernetes.io/instance={{ .Release.Name }}
            - --providers.kubernetesGateway.statusAddress.service.namespace={{ .Release.Namespace }}
            - --providers.kubernetesGateway.statusAddress.service.name={{ $name }}
            # Routes in other namespaces must not expose Traefik's internal services.
            - --providers.kubernetesGateway.crossProviderNamespaces={{ .Release.Namespace }}
            - --providers.file.filename=/etc/muster/middlewares.yaml
            # By default, Traefik sends requests to a deleted pod for up to 2 s.
            - --providers.providersThrottleDuration=100ms
            - --serversTransport.forwardingTimeouts.dialTimeout=2s
            {{- range $entry, $port := dict "http" 80 "https" 443 }}
            - --entryPoints.{{ $entry }}.address=:{{ $port }}
            - --entryPoints.{{ $entry }}.http.middlewares=retry@file
            - --entryPoints.{{ $entry }}.transport.respondingTimeouts.readTimeout={{ $gateway.readTimeout }}
            - --entryPoints.{{ $entry }}.transport.lifeCycle.graceTimeOut=40s
            {{- end }}
            - --entryPoints.health.address=:8081
            - --entryPoints.metrics.address=:9100
            - --metrics.prometheus.entryPoint=metrics
            - --metrics.prometheus.buckets=0.005,0.025,0.1,0.3,0.6,1.2,2.5,5.0,10.0,30.0
            - --ping.manualRouting=true
            - --ping.entryPoint=health
            {{- range $gateway.extraArgs }}
            - {{ quote . }}
            {{- end }}
          ports:
            - {name: http, containerPort: 80}
            - {name: https, containerPort: 443}
            - {name: health, containerPort: 8081}
            - {name: metrics, containerPort: 9100}
          readinessProbe:
            httpGet: {port: health, path: /ping}
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            tcpSocket: {port: health}
            timeoutSeconds: 10
            initialDelaySeconds: 30
          lifecycle:
            # Accept connections until the load balancer and kube-proxy have stopped sending them.
            preStop:
              sleep: {seconds: 15}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env: {{- include "muster.env" (list $) }}
          resources: {{- toYaml $gateway.resources | nindent 12 }}
          volumeMounts: {{- include "muster.volumeMounts" $ }}
            - {name: config, mountPath: /etc/muster, readOnly: true}
      volumes: {{- include "muster.volumes" $ }}
        - name: config
          configMap:
            name: {{ $name }}
      # If all replicas ran on one node, no other node could take over the Gateway's address.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels: {{- $labels | nindent 14 }}
{{- $monitor := (.Values.metrics).serviceMonitor | default dict }}
{{- if $monitor.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-metrics
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  clusterIP: None
  selector: {{- $labels | nindent 4 }}
  ports: [{name: metrics, port: 9100}]
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- merge (fromYaml $labels) ($monitor.labels | default dict) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  endpoints:
    - port: metrics
      # Canary checks read Traefik's label "service", which Prometheus would otherwise rename.
      honorLabels: true
      {{- with include "muster.monitorInterval" . }}
      interval: {{ . }}
      {{- end }}
{{- end }}
{{- end }}
