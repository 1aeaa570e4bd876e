{{- include "muster.defaults" . -}}
{{- /* Values that are reused from an older chart have no node key. */ -}}
{{- $node := .Values.node | default dict }}
{{- if $node.enabled }}
{{- $name := printf "%s-node" .Release.Name | trunc 63 | trimSuffix "-" }}
{{- $dra := $node.dra | default "none" }}
{{- if not (has $dra (list "none" "labelled" "all")) }}
{{- fail (printf "invalid node.dra %q: use none, labelled or all" $dra) }}
{{- end }}
{{- if and $node.gpuShares (or (not $node.gpus) (eq $dra "none")) }}
{{- fail "node.gpuShares requires GPUs that are offered through DRA: set node.gpus to true, and node.dra to labelled or all" }}
{{- end }}
{{- $claimedVFs := and $node.vfs $node.draVFs }}
{{- $claims := and (or $node.gpus $claimedVFs) (ne $dra "none") }}
{{- $offers := or $node.gpus $node.vfs }}
{{- $plugin := or $node.vfs $node.addresses }}
{{- $kubeletDir := $node.kubeletDir | default "/var/lib/kubelet" | clean }}
{{- $hookDir := $node.hookDir | default "/var/lib/muster" | clean }}
{{- range $value, $path := dict "kubeletDir" $kubeletDir "hookDir" $hookDir }}
{{- if not (isAbs $path) }}
{{- fail (printf "node.%s is %q; use an absolute path" $value $path) }}
{{- end }}
{{- end }}
{{- $image := printf "%s:%s" (include "muster.image" (list . (required "image.repository is required: set it to the Muster image that you built" .Values.image.repository))) (.Values.image.tag | default .Chart.AppVersion) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.nodeLabels" . | nindent 4 }}
  {{- with ($node.serviceAccount).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- include "muster.nodeLabels" . | nindent 4 }}
rules:
{{ .Files.Get "files/node-cluster-rules.yaml" }}
{{- if $claims }}
{{ .Files.Get "files/node-claims-rules.yaml" }}
{{- end }}
{{- if $plugin }}
{{ .Files.Get "files/node-networks-rules.yaml" }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels: {{- include "muster.nodeLabels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
    namespace: {{ .Release.Namespace }}
---
# Restricts the daemon's token to changing the data that it reports about its own node.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "muster.nodeLabels" . | nindent 4 }}
spec:
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [nodes]}
      - {apiGroups: [topology.node.k8s.io], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [noderesourcetopologies]}
      - {apiGroups: [events.k8s.io], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [events]}
      - {apiGroups: [resource.k8s.io], apiVersions: ["*"], operations: [CREATE, UPDATE, DELETE], resources: [resourceslices]}
  matchConditions:
    - name: muster-node
      expression: request.userInfo.username == "system:serviceaccount:{{ .Release.Namespace }}:{{ $name }}"
  variables:
    - name: node
      expression: >-
        "authentication.kubernetes.io/node-name" in request.userInfo.extra ? request.userInfo.extra["authentication.kubernetes.io/node-name"][0] : ""
    - name: about
      expression: >-
        request.resource.resource == "events" ? object.reportingInstance
        : request.resource.resource == "resourceslices" ? (request.operation == "DELETE" ? oldObject.spec.nodeName : object.spec.nodeName)
        : object.metadata.name
    - name: before
      expression: "oldObject != null && has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}"
    - name: after
      expression: "has(object.metadata.labels) ? object.metadata.labels : {}"
  validations:
    - expression: variables.node != "" && variables.node == variables.about
      message: muster-node may report only on the node that it runs on
    - expression: >-
        request.resource.resource != "nodes" || object.spec == oldObject.spec
        && variables.after.all(k, k.startsWith("nvidia.com/") || k in variables.before && variables.before[k] == variables.after[k])
        && variables.before.all(k, k.startsWith("nvidia.com/") || k in variables.after)
      message: muster-node may change only the node labels that start with nvidia.com/
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- include "muster.nodeLabels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- if $claims }}
{{- range $class, $spec := .Files.Get "files/device-classes.yaml" | fromYaml }}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: {{ $class }}
  labels: {{- include "muster.nodeLabels" $ | nindent 4 }}
spec: {{- toYaml $spec | nindent 2 }}
{{- end }}
{{- end }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.nodeLabels" . | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "muster.nodeLabels" . | nindent 6 }}
  updateStrategy:
    rollingUpdate:
      # The new pod advertises the node's GPUs before the old pod stops.
      maxSurge: 10%
      maxUnavailable: 0
  template:
    metadata:
      labels: {{- include "muster.nodeLabels" . | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}
      # The token is mounted only in the container that needs it.
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      {{- if $node.gpuShares }}
      # The NVIDIA driver reports memory usage by the host's process IDs.
      hostPID: true
      {{- end }}
      {{- include "muster.pod" (dict "root" $ "own" $node "daemon" true "critical" true) | nindent 6 }}
      securityContext:
        # The kubelet's sockets are owned by root.
        runAsUser: 0
        runAsGroup: 0
        # SELinux denies the default type, container_t, access to the node's files and sockets.
        seLinuxOptions:
          type: spc_t
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: node
          image: {{ $image | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [muster-node, run]
          args:
            - --root=/host
            - --kubelet=$(HOST_IP)
            - --monitor-address=:10274
            {{- if $node.gpus }}
            - --gpus=/run/muster/gpus.json
            - --gpu-replicas={{ $node.gpuReplicas | default 1 }}
            - --mig-strategy={{ $node.migStrategy | default "none" }}
            {{- end }}
            {{- if $claims }}
            - {{ printf "--drivers=%s/plugins" $kubeletDir | quote }}
            {{- end }}
            {{- if and $claims (eq $dra "all") }}
            - --dra
            {{- end }}
            {{- if $node.gpuShares }}
            - --gpu-shares
            {{- end }}
            {{- if and $claims $claimedVFs }}
            - --dra-vfs
            {{- end }}
            {{- if $node.vfs }}
            - --vfs=/etc/muster/vfs
            - --multus=/var/run/k8s.cni.cncf.io/devinfo/dp
            {{- end }}
            {{- if $plugin }}
            - --networks=/run/muster-cni/networks.sock
            {{- end }}
            {{- range $node.extraArgs }}
            - {{ . | quote }}
            {{- end }}
          env: {{- include "muster.env" (list $) }}
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            - name: HOST_IP
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
            {{- if $claims }}
            - name: POD_UID
              valueFrom: {fieldRef: {fieldPath: metadata.uid}}
            {{- end }}
          ports:
            - {name: metrics, containerPort: 10265}
            - {name: monitor, containerPort: 10274}
          {{- include "muster.monitorProbes" $ }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources: {{- toYaml $node.resources | nindent 12 }}
          volumeMounts: {{- include "muster.volumeMounts" $ }}
            - {name: token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
            - {name: sys, mountPath: /host/sys, readOnly: true}
            - {name: memory, mountPath: /host/proc/meminfo, readOnly: true}
            - {name: pod-resources, mountPath: /var/lib/kubelet/pod-resources, readOnly: true}
            {{- if $offers }}
            - {name: plugins, mountPath: /var/lib/kubelet/plugins_registry}
            {{- end }}
            {{- if $node.vfs }}
            - {name: vfs, mountPath: /etc/muster/vfs, readOnly: true}
            - {name: multus, mountPath: /var/run/k8s.cni.cncf.io/devinfo/dp}
            {{- end }}
            {{- if $plugin }}
            - {name: networks, mountPath: /run/muster-cni}
            {{- end }}
            {{- if $claims }}
            # The kubelet connects to the path that the driver announces, so the path must be the same as on the node.
            - {name: drivers, mountPath: {{ printf "%s/plugins" $kubeletDir | quote }}}
            {{- end }}
            {{- if or $node.gpus $claims }}
            - {name: cdi, mountPath: /var/run/cdi}
            {{- end }}
            {{- if $node.gpus }}
            - {name: gpus, mountPath: /run/muster, readOnly: true}
            {{- end }}
        {{- if $node.gpus }}
        # This container can access the host's devices. It has no token and does not use the network.
        - name: gpus
          image: {{ $image | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [muster-node, gpus]
          args:
            - --root=/host
            - --driver-root={{ $node.driverRoot | default "/" }}
            - --file=/run/muster/gpus.json
            - {{ printf "--hooks=%s" $hookDir | quote }}
            {{- if $node.gpuShares }}
            - --pod-memory
            {{- end }}
            {{- with $node.mockGPUs }}
            - --mock-gpus={{ . }}
            {{- end }}
          env: {{- include "muster.env" (list $) }}
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
          securityContext:
            privileged: true
            readOnlyRootFilesystem: true
          resources: {{- toYaml $node.resources | nindent 12 }}
          volumeMounts: {{- include "muster.volumeMounts" $ }}
            - {name: host, mountPath: /host, readOnly: true, mountPropagation: HostToContainer}
            - {name: hooks, mountPath: {{ $hookDir | quote }}}
            - {name: gpus, mountPath: /run/muster}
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
        {{- if $offers }}
        - name: plugins
          hostPath: {path: {{ printf "%s/plugins_registry" $kubeletDir | quote }}}
        {{- end }}
        {{- if $node.vfs }}
        - name: vfs
          configMap: {name: {{ $node.vfs | quote }}, optional: true} # The ConfigMap may be created later.
        - name: multus
          hostPath: {path: /var/run/k8s.cni.cncf.io/devinfo/dp, type: DirectoryOrCreate}
        {{- end }}
        {{- if $plugin }}
        - name: networks
          hostPath: {path: /run/muster-cni, type: DirectoryOrCreate}
        {{- end }}
        {{- if $claims }}
        - name: drivers
          hostPath: {path: {{ printf "%s/plugins" $kubeletDir | quote }}, type: DirectoryOrCreate}
        {{- end }}
        {{- if or $node.gpus $claims }}
        - name: cdi
          hostPath: {path: /var/run/cdi, type: DirectoryOrCreate}
        {{- end }}
        {{- if $node.gpus }}
        - name: gpus
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
        - name: hooks
          hostPath: {path: {{ $hookDir | quote }}, type: DirectoryOrCreate}
        - name: host
          hostPath: {path: /}
        {{- end }}
{{- if $plugin }}
---
# Installs the CNI plugin that the container runtime runs on the node. The plugin attaches virtual functions to pods and
# assigns fixed IP addresses to LightVMs.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ printf "%s-cni" .Release.Name | trunc 63 | trimSuffix "-" }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "muster.cniLabels" . | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "muster.cniLabels" . | nindent 6 }}
  updateStrategy:
    rollingUpdate:
      maxUnavailable: 10%
  template:
    metadata:
      labels: {{- include "muster.cniLabels" . | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      # If the cluster's default network uses this plugin, a new node cannot set up pod networking until the plugin is
      # installed.
      hostNetwork: true
      {{- include "muster.pod" (dict "root" $ "own" $node "daemon" true "critical" true) | nindent 6 }}
      securityContext:
        # The CNI directory is owned by root.
        runAsUser: 0
        runAsGroup: 0
        # SELinux denies the default type, container_t, access to the node's files and sockets.
        seLinuxOptions:
          type: spc_t
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: cni
          image: {{ $image | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          # muster-node runs in a pod network namespace, so it receives no events about the host's interfaces.
          command: [muster-cni, keep, /cni, /run/muster-cni/links]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env: {{- include "muster.env" (list $) }}
          resources: {{- toYaml $node.resources | nindent 12 }}
          volumeMounts: {{- include "muster.volumeMounts" $ }}
            - {name: cni, mountPath: /cni}
            - {name: news, mountPath: /run/muster-cni}
      volumes: {{- include "muster.volumes" $ }}
        - name: news
          hostPath: {path: /run/muster-cni, type: DirectoryOrCreate}
        - name: cni
          hostPath: {path: {{ $node.cniPrograms | default "/opt/cni/bin" | quote }}, type: DirectoryOrCreate}
{{- if $node.vfs }}
{{- $definition := .Files.Get "files/network-attachment-definitions.yaml" }}
{{- $there := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" "network-attachment-definitions.k8s.cni.cncf.io" }}
{{- if or (not $there) (include "muster.owns" (list . $there)) }}
---
{{ $definition }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
