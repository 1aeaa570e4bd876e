{{- include "muster.defaults" . -}}
{{- $values := .Values.colocation }}
{{- if $values.enabled }}
{{- $labels := include "muster.componentLabels" (list . "colocation") }}
# Reports mistakes when a pod is created. The scheduler and the agent do not rely on this policy.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: pods.colocation.muster.sh
  labels: {{- $labels | nindent 4 }}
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
        .filter(name, !(name in {{ append ($values.allowedSysctls | default list) "" | toJson }}))
  validations:
    - expression: size(variables.refusedSysctls) == 0
      messageExpression: >-
        'the annotation muster.sh/sysctls cannot set "' + variables.refusedSysctls[0] +
        '": use NAME=VALUE with a name that an administrator has added to colocation.allowedSysctls
        ({{ join ", " $values.allowedSysctls | default "none" }})'
    {{- if $values.lending.enabled }}
    - expression: >-
        variables.lent != 'true' || object.metadata.labels[?'spark-role'] == optional.of('driver') ||
        ['muster.sh/lent-millicpu', 'muster.sh/lent-memory'].all(name, object.spec.containers.exists(c, c.?resources.?requests[?name].hasValue()))
      message: a pod on lent capacity needs CPU and memory requests in its containers, and cannot have spec.resources
    - expression: variables.lent != 'true' || object.spec.schedulerName in {{ include "muster.schedulerNames" . }}
      message: only Muster's scheduler can use lent capacity; set spec.schedulerName to {{ include "muster.schedulerNames" . | fromJsonArray | first }}
    {{- end }}
---
# A mistyped class would remove the protection of running services.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: values.colocation.muster.sh
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
      - {apiGroups: [batch, kubeflow.org, sparkoperator.k8s.io], apiVersions: ["*"], operations: [CREATE], resources: [jobs, tfjobs, sparkapplications]}
      - {apiGroups: [scheduling.volcano.sh], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [queues]}
  validations:
    {{- range $kind, $names := dict "label" (list "class" "lent-capacity") "annotation" (list "granted-class" "allow-lent-capacity") }}
    - expression: object.metadata.?{{ $kind }}s[?'muster.sh/{{ first $names }}'].orValue('standard') in ['batch', 'standard', 'latency-sensitive']
      message: the {{ $kind }} muster.sh/{{ first $names }} must be batch, standard or latency-sensitive
    - expression: object.metadata.?{{ $kind }}s[?'muster.sh/{{ last $names }}'].orValue('false') in ['true', 'false']
      message: the {{ $kind }} muster.sh/{{ last $names }} must be "true" or "false"
    {{- end }}
{{- range list "pods" "values" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ . }}.colocation.muster.sh
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ . }}.colocation.muster.sh
  validationActions: [Deny]
{{- end }}
{{- if $values.lending.enabled }}
{{- if not (.Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy") }}
{{- fail "colocation.lending.enabled requires Kubernetes 1.36. With helm template, add --api-versions admissionregistration.k8s.io/v1/MutatingAdmissionPolicy" }}
{{- end }}
---
# The function podclass.Admitted predicts the result of this policy for pods that do not exist yet.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: pods.lent-capacity.muster.sh
  labels: {{- $labels | nindent 4 }}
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
    {{- range $list := list "containers" "initContainers" }}
    {{- range $from, $to := dict "cpu" "muster.sh/lent-millicpu" "memory" "muster.sh/lent-memory" }}
    {{- /* Rounds up. An explicit zero satisfies ResourceQuotas, and keeps the limit from becoming the request. */}}
    {{- $amount := printf "string(int(quantity(c.resources.requests.%s).asApproximateFloat() * %s + 0.999))" $from (eq $from "cpu" | ternary "1000.0" "1.0") }}
    - patchType: ApplyConfiguration
      applyConfiguration:
        expression: >-
          Object{spec: Object.spec{ {{- $list }}: object.spec.?{{ $list }}.orValue([])
          .filter(c, quantity(c.?resources.?requests.?{{ $from }}.orValue('0')).isGreaterThan(quantity('0')))
          .map(c, Object.spec.{{ $list }}{name: c.name, resources: Object.spec.{{ $list }}.resources{
          requests: {'{{ $from }}': '0', '{{ $to }}': {{ $amount }} },
          limits: {'{{ $from }}': string(c.resources.?limits.?{{ $from }}.orValue(c.resources.requests.{{ $from }})), '{{ $to }}': {{ $amount }} }
          } }) } }
    {{- end }}
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: jobs.lent-capacity.muster.sh
  labels: {{- $labels | nindent 4 }}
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
    # Without a failure policy, Kubernetes counts an evicted pod toward backoffLimit.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          has(object.spec.podFailurePolicy) || object.spec.template.spec.restartPolicy != 'Never' ? [] : [
          JSONPatch{op: 'add', path: '/spec/podReplacementPolicy', value: 'Failed'},
          JSONPatch{op: 'add', path: '/spec/podFailurePolicy', value: {'rules': [{'action': 'Ignore'}]} },
          JSONPatch{op: 'add', path: '/spec/podFailurePolicy/rules/0/onPodConditions', value: [{'type': 'DisruptionTarget', 'status': 'True'}]}]
{{- range list "jobs" "pods" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: {{ . }}.lent-capacity.muster.sh
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ . }}.lent-capacity.muster.sh
{{- end }}
{{- end }}
{{- end }}
