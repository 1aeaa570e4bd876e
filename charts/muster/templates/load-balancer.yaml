{{- include "muster.defaults" . -}}
{{- $balancer := .Values.loadBalancer | default dict }}
{{- if and $balancer.peers (not $balancer.addresses) }}
{{- fail "loadBalancer.peers is set, but loadBalancer.addresses is empty: list the addresses to announce" }}
{{- end }}
{{- if $balancer.addresses }}
{{- /* MetalLB reads all Secrets of its namespace from every node, so it has a namespace of its own. */}}
{{- $name := include "muster.metalLB" . }}
{{- $labels := include "muster.componentLabels" (list . "load-balancer") }}
{{- $speakerLabels := include "muster.componentLabels" (list . "load-balancer-speaker") }}
{{- /* Its pods cannot read the ConfigMaps and Secrets of the release's namespace. */}}
{{- $literals := list }}
{{- range .Values.extraEnv }}{{ if not .valueFrom }}{{ $literals = append $literals . }}{{ end }}{{ end }}
{{- $shared := dict "Values" (dict "proxy" .Values.proxy "extraEnv" $literals) }}

{{- $addresses := list }}
{{- $ranges := dict }}
{{- range kindIs "slice" $balancer.addresses | ternary $balancer.addresses (list $balancer.addresses) }}
{{- $text := toString . | nospace }}
{{- $range := include "muster.ipv4Range" $text }}
{{- if $range }}
{{- include "muster.refuseOverlap" (list $ranges $range $text) }}
{{- $_ := set $ranges $text $range }}
{{- else if not (regexMatch `^[0-9a-fA-F]*:[0-9a-fA-F:]+(/[0-9]+|-[0-9a-fA-F:]+)$` $text) }}
{{- fail (printf "invalid loadBalancer.addresses entry %q: use a range such as 192.0.2.100-192.0.2.150, a network such as 192.0.2.64/28, or one IPv4 address" $text) }}
{{- else if $balancer.peers }}
{{- fail (printf "invalid loadBalancer.addresses entry %q: MetalLB's built-in BGP announces only IPv4 addresses" $text) }}
{{- end }}
{{- $addresses = append $addresses (regexMatch `[-/]` $text | ternary $text (printf "%s/32" $text)) }}
{{- end }}
{{- range $node := (lookup "v1" "Node" "" "").items }}
{{- range dig "status" "addresses" list $node }}
{{- with include "muster.ipv4Range" .address }}
{{- include "muster.refuseOverlap" (list $ranges . (printf "the address of node %s" $node.metadata.name)) }}
{{- end }}
{{- end }}
{{- end }}
{{- if .Capabilities.APIVersions.Has "muster.sh/v1alpha1/IPPool" }}
{{- range (lookup "muster.sh/v1alpha1" "IPPool" "" "").items }}
{{- $subnet := include "muster.ipv4Range" .spec.subnet | splitList " " }}
{{- $first := .spec.first | default "" | include "muster.ipv4" | default (first $subnet) }}
{{- $last := .spec.last | default "" | include "muster.ipv4" | default (last $subnet) }}
{{- include "muster.refuseOverlap" (list $ranges (printf "%s %s" $first $last) (printf "IPPool %s" .metadata.name)) }}
{{- end }}
{{- end }}
{{- include "muster.refuseOtherLoadBalancer" $name }}
{{- with and $balancer.keepAssigned (include "muster.displacedServices" .) }}
{{- fail (printf "loadBalancer.addresses lacks the addresses of these Services: %s: add the addresses, or set loadBalancer.keepAssigned=false and change the DNS records" .) }}
{{- end }}
{{- include "muster.sharedDefinitions" (list . "metallb") }}
---
apiVersion: v1
kind: Namespace
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
    # The speakers use the host's network.
    pod-security.kubernetes.io/enforce: privileged
    pod-security.kubernetes.io/audit: privileged
    pod-security.kubernetes.io/warn: privileged
---
{{- $meta := dict "name" "default" "namespace" $name "labels" (fromYaml $labels) }}
{{- $pool := dict "apiVersion" "metallb.io/v1beta1" "kind" "IPAddressPool" "metadata" $meta "spec" (dict "addresses" $addresses "avoidBuggyIPs" true) }}
{{- $advertisement := dict "apiVersion" "metallb.io/v1beta1" "metadata" $meta "spec" (dict "ipAddressPools" (list "default"))
      "kind" (empty $balancer.peers | ternary "L2Advertisement" "BGPAdvertisement") }}
{{- $peers := list }}
{{- range $i, $peer := $balancer.peers | default list }}
{{- if not (and (kindIs "map" $peer) (include "muster.ipv4" (toString $peer.peerAddress)) $peer.peerASN $peer.myASN) }}
{{- fail (printf "invalid loadBalancer.peers[%d]: set an IPv4 peerAddress, peerASN and myASN, such as {peerAddress: 192.0.2.1, peerASN: 64500, myASN: 64501}" $i) }}
{{- end }}
{{- if $peer.password }}
{{- fail (printf "invalid loadBalancer.peers[%d].password: it would be visible in a pod's arguments; use passwordSecret" $i) }}
{{- end }}
{{- $peers = append $peers (dict "apiVersion" "metallb.io/v1beta2" "kind" "BGPPeer" "metadata" (merge (dict "name" (printf "peer-%d" $i)) $meta) "spec" $peer) }}
{{- end }}
{{- $group := dict "group" "metallb.io" "version" "v1beta1" "namespace" $name }}
{{ include "muster.applyJob" (list . $name $name (list
      (merge (dict "resource" "ipaddresspools" "objects" (list $pool)) $group)
      (merge (dict "resource" "l2advertisements" "objects" (empty $peers | ternary (list $advertisement) list)) $group)
      (merge (dict "resource" "bgpadvertisements" "objects" (empty $peers | ternary list (list $advertisement))) $group)
      (merge (dict "resource" "bgppeers" "version" "v1beta2" "objects" $peers) $group))) }}

{{- if $ranges }}
---
# A VM and a Service with the same address would both respond to ARP requests.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-ippools
  labels: {{- $labels | nindent 4 }}
spec:
  matchConstraints:
    resourceRules:
      - {apiGroups: [muster.sh], apiVersions: ["*"], resources: [ippools], operations: [CREATE, UPDATE]}
  matchConditions:
    - {name: changed, expression: "oldObject == null || object.spec != oldObject.spec"}
  variables:
    - name: ends
      expression: >-
        [object.spec.?first.orValue(object.spec.subnet.split('/')[0]), object.spec.?last.orValue('255.255.255.255')]
        .map(address, address.split('.').map(part, int(part))).map(p, ((p[0] * 256 + p[1]) * 256 + p[2]) * 256 + p[3])
  validations:
    {{- range $text, $range := $ranges }}
    {{- $first := splitList " " $range | first | int64 }}
    {{- $start := printf "%d.%d.%d.%d" (div $first 16777216) (mod (div $first 65536) 256) (mod (div $first 256) 256) (mod $first 256) }}
    - expression: >-
        variables.ends[0] > {{ splitList " " $range | last }} || variables.ends[1] < {{ $first }} ||
        variables.ends[0] < {{ $first }} && !cidr(object.spec.subnet).containsIP('{{ $start }}')
      message: "the pool overlaps the load balancer's addresses {{ $text }}: exclude them with spec.first and spec.last"
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-ippools
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $name }}-ippools
  validationActions: [Deny]
{{- end }}

{{- range $part, $rules := .Files.Get "files/load-balancer-rules.yaml" | fromYaml }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-{{ $part }}
  namespace: {{ $name }}
  labels: {{- $labels | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-{{ $part }}
  labels: {{- $labels | nindent 4 }}
rules: {{- toYaml $rules.cluster | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-{{ $part }}
  namespace: {{ $name }}
  labels: {{- $labels | nindent 4 }}
rules: {{- toYaml $rules.namespace | nindent 2 }}
{{- include "muster.bindRoles" (list (printf "%s-%s" $name $part) $labels $name $name) }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-controller
  namespace: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  replicas: 1
  strategy:
    type: Recreate # The controller has no leader election. Assigned addresses keep working without it.
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}-controller
      {{- include "muster.pod" (dict "root" $ "optional" (list "affinity")) | nindent 6 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: controller
          image: {{ include "muster.image" (list . $balancer.controllerImage) | quote }}
          args:
            # The webhook would refuse the address pool until this pod is ready, and needs permission to change CRDs.
            - --webhook-mode=disabled
            - --port=0
            - --deployment={{ $name }}-controller
            - --ml-secret-name=memberlist
          env: {{- include "muster.env" (list $shared) }}
            - {name: METALLB_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          readinessProbe:
            httpGet: {port: 17472, path: /readyz}
          livenessProbe:
            httpGet: {port: 17472, path: /healthz}
            timeoutSeconds: 10
            initialDelaySeconds: 30
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources: {{- toYaml $balancer.resources | nindent 12 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-speaker
  namespace: {{ $name }}
  labels: {{- $speakerLabels | nindent 4 }}
data:
  # The speakers do not announce addresses on the virtual interfaces of pods and network plugins.
  excludel2.yaml: |
    announcedInterfacesToExclude: ["^lo$", "^(docker|cbr|dummy|virbr|lxc|veth|cali|tunl|flannel|kube-ipvs|cni|nodelocaldns)"]
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ $name }}-speaker
  namespace: {{ $name }}
  labels: {{- $speakerLabels | nindent 4 }}
spec:
  selector:
    matchLabels: {{- $speakerLabels | nindent 6 }}
  template:
    metadata:
      labels: {{- $speakerLabels | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}-speaker
      hostNetwork: true
      terminationGracePeriodSeconds: 2
      {{- $selector := merge (dict "kubernetes.io/os" "linux") ($balancer.nodeSelector | default dict) }}
      {{- include "muster.pod" (dict "root" $ "own" (dict "nodeSelector" $selector "tolerations" $balancer.tolerations) "daemon" true) | nindent 6 }}
      securityContext:
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: speaker
          image: {{ include "muster.image" (list . $balancer.speakerImage) | quote }}
          args:
            - --port=0
            - --ml-labels=app.kubernetes.io/component=load-balancer-speaker
            - --ml-secret-key-path=/etc/memberlist
            - --ignore-exclude-lb={{ $balancer.ignoreExcludeLabel | default false }}
          env: {{- include "muster.env" (list $shared) }}
            - {name: METALLB_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: METALLB_NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: METALLB_ML_BIND_ADDR, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          ports:
            - {name: memberlist-tcp, containerPort: 7946}
            - {name: memberlist-udp, containerPort: 7946, protocol: UDP}
          readinessProbe:
            httpGet: {host: 127.0.0.1, port: 17472, path: /readyz}
          livenessProbe:
            httpGet: {host: 127.0.0.1, port: 17472, path: /healthz}
            timeoutSeconds: 10
            initialDelaySeconds: 30
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              add: [NET_RAW] # for ARP and NDP
          resources: {{- toYaml $balancer.resources | nindent 12 }}
          volumeMounts:
            - {name: memberlist, mountPath: /etc/memberlist, readOnly: true}
            - {name: config, mountPath: /etc/metallb, readOnly: true}
      volumes:
        - name: memberlist
          secret:
            secretName: memberlist # The controller creates this Secret.
        - name: config
          configMap:
            name: {{ $name }}-speaker
{{- end }}
