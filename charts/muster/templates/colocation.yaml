{{- include "muster.defaults" . -}}
{{- $values := .Values.colocation }}
{{- if and $values.lending.enabled (not $values.enabled) }}
{{- fail "colocation.lending.enabled requires colocation.enabled=true" }}
{{- end }}
{{- if $values.enabled }}
{{- $name := printf "%s-colocation" .Release.Name | trunc 63 | trimSuffix "-" }}
{{- $labels := include "muster.componentLabels" (list . "colocation") }}
{{- $selector := dict "app.kubernetes.io/name" "muster" "app.kubernetes.io/component" "colocation" "app.kubernetes.io/instance" .Release.Name | toYaml }}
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
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
  - {apiGroups: [""], resources: [pods], verbs: [list, watch]}
  - {apiGroups: [""], resources: [events], verbs: [create, patch]}
  - {apiGroups: [muster.sh], resources: [colocationstates], verbs: [create, patch, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace }}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  matchConstraints:
    resourceRules:
      - {apiGroups: [muster.sh], apiVersions: ["*"], operations: [CREATE, UPDATE, DELETE], resources: [colocationstates]}
  matchConditions:
    - name: muster-node
      expression: request.userInfo.username == "system:serviceaccount:{{ .Release.Namespace }}:{{ $name }}"
  validations:
    - expression: request.name in request.userInfo.?extra[?"authentication.kubernetes.io/node-name"].orValue([])
      message: muster-node may report only on the node that it runs on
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
    matchLabels: {{- $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- $selector | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}
      # The agent reads the mounts of containers, and reaches the host's files through /proc/1/root.
      hostPID: true
      hostNetwork: true
      {{- include "muster.pod" (dict "root" $ "own" $values "daemon" true "critical" true) | nindent 6 }}
      securityContext:
        runAsUser: 0
        runAsGroup: 0
        seLinuxOptions: {type: spc_t}
        seccompProfile: {type: RuntimeDefault}
        # The default profile denies access to /proc/1/root.
        appArmorProfile: {type: Unconfined}
      containers:
        - name: colocation
          image: {{ printf "%s:%s" (include "muster.image" (list . (required "image.repository is required: set it to the Muster image that you built" .Values.image.repository))) (.Values.image.tag | default .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [muster-node, colocation]
          args:
            - --root=/proc/1/root
            - --nri-socket=/nri/{{ base $values.nriSocket }}
            - --state-dir=/state
            - --allowed-sysctls={{ join "," $values.allowedSysctls }}
            - --batch-read-bytes-per-second={{ $values.batch.readBytesPerSecond }}
            - --batch-write-bytes-per-second={{ $values.batch.writeBytesPerSecond }}
            - --batch-read-iops={{ int64 $values.batch.readIOPS }}
            - --batch-write-iops={{ int64 $values.batch.writeIOPS }}
            - --bytes-per-inode={{ $values.bytesPerInode }}
            - --pressure-percent={{ $values.pressurePercent }}
            - --lending={{ $values.lending.enabled }}
            - --margin-percent={{ $values.lending.marginPercent }}
            - --half-life={{ $values.lending.halfLife }}
            - --evict-after={{ $values.lending.evictAfter }}
            {{- if include "muster.isScraped" $ }}
            - --monitor-address=:10275
          ports: [{name: monitor, containerPort: 10275}]
          {{- include "muster.monitorProbes" $ }}
            {{- end }}
          env: {{- include "muster.env" (list $) }}
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              # For /proc/1/root; for quotas and network namespaces; for sysctls; and for the project IDs of tenants' files.
              add: [SYS_PTRACE, SYS_ADMIN, NET_ADMIN, DAC_OVERRIDE, FOWNER]
          resources: {{- toYaml $values.resources | nindent 12 }}
          volumeMounts: {{- include "muster.volumeMounts" $ }}
            - {name: nri, mountPath: /nri, readOnly: true}
            - {name: state, mountPath: /state}
      volumes: {{- include "muster.volumes" $ }}
        - name: nri
          hostPath: {path: {{ dir $values.nriSocket | quote }}, type: DirectoryOrCreate}
        - name: state
          hostPath: {path: /run/muster-colocation, type: DirectoryOrCreate}
{{- end }}
