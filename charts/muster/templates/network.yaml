{{- include "muster.defaults" . -}}
{{- $node := .Values.node | default dict }}
{{- $mode := $node.network | default "" }}
{{- if not (has $mode (list "" "observe" "enforce")) }}
{{- fail (printf "invalid node.network %v: use observe to compare nodes with NetworkProfiles, enforce to also apply them, or an empty value" $mode) }}
{{- end }}
{{- if and $node.enabled $mode }}
{{- $kubeletDir := $node.kubeletDir | default "/var/lib/kubelet" | clean }}
{{- $enforce := eq $mode "enforce" }}
{{- $name := printf "%s-network" .Release.Name | trunc 63 | trimSuffix "-" }}
{{- $labels := dict "app.kubernetes.io/name" "muster" "app.kubernetes.io/component" "network" "app.kubernetes.io/instance" .Release.Name | toYaml }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
  {{- with ($node.serviceAccount).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
rules:
{{ .Files.Get "files/network-cluster-rules.yaml" }}
{{- if $enforce }}
{{ .Files.Get "files/network-eviction-rules.yaml" }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
    namespace: {{ .Release.Namespace }}
---
# Restricts the daemon's token to reporting on the node that it runs on.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  matchConstraints:
    resourceRules:
      - {apiGroups: [muster.sh], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [networkstates, networkprofiles/status]}
  matchConditions:
    - name: muster-node
      expression: request.userInfo.username == "system:serviceaccount:{{ .Release.Namespace }}:{{ $name }}"
  variables:
    - name: node
      expression: >-
        "authentication.kubernetes.io/node-name" in request.userInfo.extra
        ? request.userInfo.extra["authentication.kubernetes.io/node-name"][0] : ""
    - name: before
      expression: "oldObject != null && has(oldObject.status) && has(oldObject.status.refused) ? oldObject.status.refused : []"
  validations:
    - expression: request.resource.resource != "networkstates" || object.metadata.name == variables.node
      message: muster-node may report only on the node that it runs on
    - expression: >-
        request.resource.resource != "networkprofiles" || !has(object.status) || !has(object.status.refused)
        || object.status.refused.all(r, r.node == variables.node || variables.before.exists(b, b.node == r.node && b.reason == r.reason))
      message: muster-node may report a refused profile only for the node that it runs on
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: false
      # The daemon reverts unfinished changes before it exits.
      terminationGracePeriodSeconds: 15
      # The daemon reads and configures the host's network interfaces.
      hostNetwork: true
      {{- include "muster.pod" (dict "root" $ "own" $node "daemon" true "critical" true) | nindent 6 }}
      securityContext:
        # The kernel's files are owned by root.
        runAsUser: 0
        runAsGroup: 0
        # SELinux denies the default type, container_t, access to the node's files and sockets.
        seLinuxOptions:
          type: spc_t
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: network
          image: {{ printf "%s:%s" (include "muster.image" (list . (required "image.repository is required: set it to the Muster image that you built" .Values.image.repository))) (.Values.image.tag | default .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [muster-node, network]
          args:
            - --root=/host
            {{- if $enforce }}
            - --journal=/var/lib/muster/network
            {{- end }}
            {{- if include "muster.isScraped" $ }}
            - --monitor-address=:10276
          ports: [{name: monitor, containerPort: 10276}]
          {{- include "muster.monitorProbes" $ }}
            {{- end }}
          env: {{- include "muster.env" (list $) }}
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              {{- if $enforce }}
              add: [NET_ADMIN]
              {{- end }}
          resources: {{- toYaml $node.resources | nindent 12 }}
          volumeMounts: {{- include "muster.volumeMounts" $ }}
            - {name: token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
            - {name: sys, mountPath: /host/sys, readOnly: {{ not $enforce }}}
            - {name: memory, mountPath: /host/proc/meminfo, readOnly: true}
            - {name: pod-resources, mountPath: /var/lib/kubelet/pod-resources, readOnly: true}
            - {name: interrupts, mountPath: /host/proc/irq, readOnly: {{ not $enforce }}}
            {{- if $enforce }}
            - {name: journal, mountPath: /var/lib/muster/network}
            {{- end }}
      volumes: {{- include "muster.volumes" $ }}
        - name: token
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 3600}
              - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
              - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
        - name: sys
          hostPath: {path: /sys}
        # Kernels without NUMA support report memory only in this file.
        - name: memory
          hostPath: {path: /proc/meminfo, type: File}
        - name: pod-resources
          # With a wrong node.kubeletDir, the pod does not start and does not replace a working pod.
          hostPath: {path: {{ printf "%s/pod-resources" $kubeletDir | quote }}, type: Directory}
        - name: interrupts
          hostPath: {path: /proc/irq}
        {{- if $enforce }}
        - name: journal
          hostPath: {path: /var/lib/muster/network, type: DirectoryOrCreate}
        {{- end }}
{{- end }}
