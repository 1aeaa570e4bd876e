{{- include "muster.defaults" . -}}
{{- $registry := .Values.registry | default dict }}
{{- if $registry.enabled }}
{{- $name := include "muster.registry" . }}
{{- $labels := include "muster.componentLabels" (list . "registry") }}
# Without this policy, the registry could get the token of any service account, by creating a Secret of that type.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: secret-type.registry.muster.sh
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [secrets]}
  matchConditions:
    - name: from-registry
      expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ $name }}'
  validations:
    - expression: object.type == 'kubernetes.io/dockerconfigjson'
      reason: Forbidden
      message: the registry may write only Secrets of type kubernetes.io/dockerconfigjson
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: secret-type.registry.muster.sh
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: secret-type.registry.muster.sh
  validationActions: [Deny]
{{- if .Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: pull-secret.registry.muster.sh
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Ignore
  reinvocationPolicy: IfNeeded # A webhook may add a container later.
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  matchConditions:
    - name: uses-registry
      expression: >-
        object.spec.containers.exists(c, c.?image.orValue('').startsWith('{{ $registry.host }}/')) ||
        object.spec.?initContainers.orValue([]).exists(c, c.?image.orValue('').startsWith('{{ $registry.host }}/')) ||
        object.spec.?volumes.orValue([]).exists(v, v.?image.?reference.orValue('').startsWith('{{ $registry.host }}/'))
    - name: lacks-secret
      expression: "!object.spec.?imagePullSecrets.orValue([]).exists(s, s.?name.orValue('') == 'muster-registry-pull')"
    # The API server refuses a mirror pod that refers to a Secret.
    - name: not-mirror-pod
      expression: "!object.metadata.?annotations[?'kubernetes.io/config.mirror'].hasValue()"
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          object.spec.?imagePullSecrets.orValue([]).size() > 0
          ? [JSONPatch{op: 'add', path: '/spec/imagePullSecrets/-', value: {'name': 'muster-registry-pull'} }]
          : [JSONPatch{op: 'add', path: '/spec/imagePullSecrets', value: [{'name': 'muster-registry-pull'}]}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: pull-secret.registry.muster.sh
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: pull-secret.registry.muster.sh
{{- end }}
{{- end }}
