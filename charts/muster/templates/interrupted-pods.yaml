{{- include "muster.defaults" . -}}
{{- /*
A program that handles SIGTERM often exits with code 0. Its controller would count an evicted or deleted pod as complete, and
dependent jobs would start. Only admission can correct the phase before the controller sees it.
A pod whose containers have exited earlier gets the condition muster.sh/Finished, because it can be evicted while a sidecar stops.
The Job controller applies a podFailurePolicy also to the pods that it has deleted for a suspension. Such a pod has lost its finalizer, and
gets the condition muster.sh/Dismissed, which Muster's default policy ignores.
The selectors spare all other pods the evaluation.
*/}}
{{- if .Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy" }}
{{- range $kind, $selector := dict
      "jobs" (dict "key" "batch.kubernetes.io/job-name" "operator" "Exists")
      "pytorchjobs" (dict "key" "training.kubeflow.org/operator-name" "operator" "In" "values" (list "pytorchjob-controller")) }}
{{- $name := printf "%s-interrupted-%s" (include "muster.scheduler" $) $kind }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "muster.componentLabels" (list $ "scheduler") | nindent 4 }}
spec:
  failurePolicy: Ignore
  reinvocationPolicy: Never
  matchConstraints:
    objectSelector: {matchExpressions: [{{ toJson $selector }}]}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [pods/status]}
  matchConditions:
    - name: belongs-to-muster
      expression: >-
        oldObject.spec.schedulerName in {{ include "muster.schedulerNames" $ }} ||
        oldObject.metadata.?annotations[?'muster.sh/gang-members'].hasValue() || oldObject.metadata.?labels[?'muster.sh/queue'].hasValue()
    - name: may-have-just-ended
      expression: >-
        oldObject.status.phase != 'Succeeded' && has(object.status.containerStatuses) && has(object.status.conditions) &&
        (object.status.phase == 'Failed' || object.status.containerStatuses.all(c, has(c.state.terminated))) &&
        !object.status.conditions.exists(c, c.type in ['muster.sh/Finished', 'muster.sh/Dismissed'])
  variables:
    - name: exitedWith0
      expression: object.status.containerStatuses.all(c, has(c.state.terminated) && c.state.terminated.exitCode == 0)
    - name: interrupted
      expression: >-
        has(oldObject.metadata.deletionTimestamp) ||
        object.status.conditions.exists(c, c.type == 'DisruptionTarget' && c.?reason.orValue('') == 'TerminationByKubelet')
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          variables.interrupted && object.status.phase == 'Succeeded' ? [JSONPatch{op: 'replace', path: '/status/phase', value: 'Failed'}] :
          variables.exitedWith0 && !variables.interrupted && object.status.phase == 'Running' ?
          [JSONPatch{op: 'add', path: '/status/conditions/-', value: {'type': 'muster.sh/Finished', 'status': 'True'}}] : []
    {{- if eq $kind "jobs" }}
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          object.status.phase == 'Failed' && has(oldObject.metadata.deletionTimestamp) &&
          !('batch.kubernetes.io/job-tracking' in oldObject.metadata.?finalizers.orValue([])) ?
          [JSONPatch{op: 'add', path: '/status/conditions/-', value: {'type': 'muster.sh/Dismissed', 'status': 'True'}}] : []
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- include "muster.componentLabels" (list $ "scheduler") | nindent 4 }}
spec:
  policyName: {{ $name }}
{{- end }}
{{- end }}
