apiVersion: v1
kind: ServiceAccount
metadata:
  name: muster-colocation
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: colocation
    app.kubernetes.io/instance: muster
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-colocation
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: colocation
    app.kubernetes.io/instance: muster
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
  - {apiGroups: [""], resources: [pods], verbs: [list, watch]}
  - {apiGroups: [""], resources: [events], verbs: [create, patch]}
  - {apiGroups: [muster.sh], resources: [colocationstates], verbs: [create, patch, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: muster-colocation
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: colocation
    app.kubernetes.io/instance: muster
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: muster-colocation}
subjects:
  - {kind: ServiceAccount, name: muster-colocation, namespace: muster}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: muster-colocation
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: colocation
    app.kubernetes.io/instance: muster
spec:
  selector:
    matchLabels:
      app.kubernetes.io/component: colocation
      app.kubernetes.io/instance: muster
      app.kubernetes.io/name: muster
  template:
    metadata:
      labels:
        app.kubernetes.io/component: colocation
        app.kubernetes.io/instance: muster
        app.kubernetes.io/name: muster
    spec:
      serviceAccountName: muster-colocation
      hostPID: true
      hostNetwork: true
      priorityClassName: "system-node-critical"
      tolerations:
        - operator: Exists
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: eks.amazonaws.com/compute-type, operator: NotIn, values: [fargate]}]
      securityContext:
        runAsUser: 0
        runAsGroup: 0
        seLinuxOptions: {type: spc_t}
        seccompProfile: {type: RuntimeDefault}
        appArmorProfile: {type: Unconfined}
      containers:
        - name: colocation
          image: "muster.local/muster:local"
          imagePullPolicy: IfNotPresent
          command: [muster-node, colocation]
          args:
            - --root=/proc/1/root
            - --nri-socket=/nri/nri.sock
            - --state-dir=/state
            - --allowed-sysctls=net.core.somaxconn,net.ipv4.tcp_tw_reuse
            - --batch-read-bytes-per-second=0
            - --batch-write-bytes-per-second=0
            - --batch-read-iops=0
            - --batch-write-iops=0
            - --bytes-per-inode=8Ki
            - --pressure-percent=25
            - --lending=true
            - --margin-percent=20
            - --half-life=10s
            - --evict-after=10s
          env:
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              add: [SYS_PTRACE, SYS_ADMIN, NET_ADMIN, DAC_OVERRIDE, FOWNER]
          resources:
            requests:
              cpu: 100m
              memory: 64Mi
          volumeMounts:
            - {name: nri, mountPath: /nri, readOnly: true}
            - {name: state, mountPath: /state}
      volumes:
        - name: nri
          hostPath: {path: "/var/run/nri", type: DirectoryOrCreate}
        - name: state
          hostPath: {path: /run/muster-colocation, type: DirectoryOrCreate}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: pods.lent-capacity.muster.sh
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: colocation
    app.kubernetes.io/instance: muster
spec:
  failurePolicy: Fail
  reinvocationPolicy: IfNeeded # A webhook may add a container later.
  matchConstraints:
    objectSelector:
      matchLabels: {muster.sh/lent-capacity: "true"}
      matchExpressions: [{key: spark-role, operator: NotIn, values: [driver]}]
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  matchConditions:
    - name: no-pod-level-resources
      expression: "!has(object.spec.resources)"
  mutations:
    - patchType: ApplyConfiguration
      applyConfiguration:
        expression: >-
          Object{spec: Object.spec{containers: object.spec.?containers.orValue([])
          .filter(c, quantity(c.?resources.?requests.?cpu.orValue('0')).isGreaterThan(quantity('0')))
          .map(c, Object.spec.containers{name: c.name, resources: Object.spec.containers.resources{
          requests: {'cpu': '0', 'muster.sh/lent-millicpu': string(int(quantity(c.resources.requests.cpu).asApproximateFloat() * 1000.0 + 0.999)) },
          limits: {'cpu': string(c.resources.?limits.?cpu.orValue(c.resources.requests.cpu)), 'muster.sh/lent-millicpu': string(int(quantity(c.resources.requests.cpu).asApproximateFloat() * 1000.0 + 0.999)) }
          } }) } }
    - patchType: ApplyConfiguration
      applyConfiguration:
        expression: >-
          Object{spec: Object.spec{containers: object.spec.?containers.orValue([])
          .filter(c, quantity(c.?resources.?requests.?memory.orValue('0')).isGreaterThan(quantity('0')))
          .map(c, Object.spec.containers{name: c.name, resources: Object.spec.containers.resources{
          requests: {'memory': '0', 'muster.sh/lent-memory': string(int(quantity(c.resources.requests.memory).asApproximateFloat() * 1.0 + 0.999)) },
          limits: {'memory': string(c.resources.?limits.?memory.orValue(c.resources.requests.memory)), 'muster.sh/lent-memory': string(int(quantity(c.resources.requests.memory).asApproximateFloat() * 1.0 + 0.999)) }
          } }) } }
    - patchType: ApplyConfiguration
      applyConfiguration:
        expression: >-
          Object{spec: Object.spec{initContainers: object.spec.?initContainers.orValue([])
          .filter(c, quantity(c.?resources.?requests.?cpu.orValue('0')).isGreaterThan(quantity('0')))
          .map(c, Object.spec.initContainers{name: c.name, resources: Object.spec.initContainers.resources{
          requests: {'cpu': '0', 'muster.sh/lent-millicpu': string(int(quantity(c.resources.requests.cpu).asApproximateFloat() * 1000.0 + 0.999)) },
          limits: {'cpu': string(c.resources.?limits.?cpu.orValue(c.resources.requests.cpu)), 'muster.sh/lent-millicpu': string(int(quantity(c.resources.requests.cpu).asApproximateFloat() * 1000.0 + 0.999)) }
          } }) } }
    - patchType: ApplyConfiguration
      applyConfiguration:
        expression: >-
          Object{spec: Object.spec{initContainers: object.spec.?initContainers.orValue([])
          .filter(c, quantity(c.?resources.?requests.?memory.orValue('0')).isGreaterThan(quantity('0')))
          .map(c, Object.spec.initContainers{name: c.name, resources: Object.spec.initContainers.resources{
          requests: {'memory': '0', 'muster.sh/lent-memory': string(int(quantity(c.resources.requests.memory).asApproximateFloat() * 1.0 + 0.999)) },
          limits: {'memory': string(c.resources.?limits.?memory.orValue(c.resources.requests.memory)), 'muster.sh/lent-memory': string(int(quantity(c.resources.requests.memory).asApproximateFloat() * 1.0 + 0.999)) }
          } }) } }
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: jobs.lent-capacity.muster.sh
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: colocation
    app.kubernetes.io/instance: muster
spec:
  failurePolicy: Ignore
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
      - {apiGroups: [batch], apiVersions: [v1], operations: [CREATE], resources: [jobs]}
  matchConditions:
    - name: lent
      expression: >-
        object.metadata.?labels[?'muster.sh/lent-capacity']
        .or(object.spec.template.?metadata.?labels[?'muster.sh/lent-capacity']).orValue('') == 'true'
  mutations:
    - patchType: ApplyConfiguration
      applyConfiguration:
        expression: >-
          Object{spec: Object.spec{template: Object.spec.template{metadata: Object.spec.template.metadata{
          labels: {'muster.sh/lent-capacity': 'true'} } } } }
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          has(object.spec.podFailurePolicy) || object.spec.template.spec.restartPolicy != 'Never' ? [] : [
          JSONPatch{op: 'add', path: '/spec/podReplacementPolicy', value: 'Failed'},
          JSONPatch{op: 'add', path: '/spec/podFailurePolicy', value: {'rules': [{'action': 'Ignore'}]} },
          JSONPatch{op: 'add', path: '/spec/podFailurePolicy/rules/0/onPodConditions', value: [{'type': 'DisruptionTarget', 'status': 'True'}]}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: jobs.lent-capacity.muster.sh
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: colocation
    app.kubernetes.io/instance: muster
spec:
  policyName: jobs.lent-capacity.muster.sh
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: pods.lent-capacity.muster.sh
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: colocation
    app.kubernetes.io/instance: muster
spec:
  policyName: pods.lent-capacity.muster.sh
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: pods.colocation.muster.sh
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: colocation
    app.kubernetes.io/instance: muster
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  variables:
    - name: lent
      expression: object.metadata.?labels[?'muster.sh/lent-capacity'].orValue('false')
    - name: refusedSysctls
      expression: >-
        object.metadata.?annotations[?'muster.sh/sysctls'].orValue('').split(',').map(e, e.split('=')[0].trim())
        .filter(name, !(name in ["net.core.somaxconn","net.ipv4.tcp_tw_reuse",""]))
  validations:
    - expression: size(variables.refusedSysctls) == 0
      messageExpression: >-
        'the annotation muster.sh/sysctls cannot set "' + variables.refusedSysctls[0] +
        '": use NAME=VALUE with a name that an administrator has added to colocation.allowedSysctls
        (net.core.somaxconn, net.ipv4.tcp_tw_reuse)'
    - expression: >-
        variables.lent != 'true' || object.metadata.labels[?'spark-role'] == optional.of('driver') ||
        ['muster.sh/lent-millicpu', 'muster.sh/lent-memory'].all(name, object.spec.containers.exists(c, c.?resources.?requests[?name].hasValue()))
      message: a pod on lent capacity needs CPU and memory requests in its containers, and cannot have spec.resources
    - expression: variables.lent != 'true' || object.spec.schedulerName in ["muster"]
      message: only Muster's scheduler can use lent capacity; set spec.schedulerName to muster
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: values.colocation.muster.sh
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: colocation
    app.kubernetes.io/instance: muster
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
      - {apiGroups: [batch, kubeflow.org, sparkoperator.k8s.io], apiVersions: ["*"], operations: [CREATE], resources: [jobs, tfjobs, sparkapplications]}
      - {apiGroups: [scheduling.volcano.sh], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [queues]}
  validations:
    - expression: object.metadata.?annotations[?'muster.sh/granted-class'].orValue('standard') in ['batch', 'standard', 'latency-sensitive']
      message: the annotation muster.sh/granted-class must be batch, standard or latency-sensitive
    - expression: object.metadata.?annotations[?'muster.sh/allow-lent-capacity'].orValue('false') in ['true', 'false']
      message: the annotation muster.sh/allow-lent-capacity must be "true" or "false"
    - expression: object.metadata.?labels[?'muster.sh/class'].orValue('standard') in ['batch', 'standard', 'latency-sensitive']
      message: the label muster.sh/class must be batch, standard or latency-sensitive
    - expression: object.metadata.?labels[?'muster.sh/lent-capacity'].orValue('false') in ['true', 'false']
      message: the label muster.sh/lent-capacity must be "true" or "false"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: muster-colocation
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: colocation
    app.kubernetes.io/instance: muster
spec:
  matchConstraints:
    resourceRules:
      - {apiGroups: [muster.sh], apiVersions: ["*"], operations: [CREATE, UPDATE, DELETE], resources: [colocationstates]}
  matchConditions:
    - name: muster-node
      expression: request.userInfo.username == "system:serviceaccount:muster:muster-colocation"
  validations:
    - expression: request.name in request.userInfo.?extra[?"authentication.kubernetes.io/node-name"].orValue([])
      message: muster-node may report only on the node that it runs on
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: pods.colocation.muster.sh
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: colocation
    app.kubernetes.io/instance: muster
spec:
  policyName: pods.colocation.muster.sh
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: values.colocation.muster.sh
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: colocation
    app.kubernetes.io/instance: muster
spec:
  policyName: values.colocation.muster.sh
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: muster-colocation
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: colocation
    app.kubernetes.io/instance: muster
spec:
  policyName: muster-colocation
  validationActions: [Deny]
