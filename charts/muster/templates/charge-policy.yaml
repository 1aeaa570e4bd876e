{{- include "muster.defaults" . -}}
{{- $name := printf "%s-charged-to" (include "muster.scheduler" .) }}
{{- $labels := include "muster.componentLabels" (list . "scheduler") }}
# Usage is billed to the queue in this annotation. The scheduler sets it with a Binding or the pod's status, which
# this policy does not match.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [pods]}
  validations:
    - expression: >-
        object.metadata.?annotations[?'scheduler.muster.sh/charged-to'].orValue('') ==
        oldObject.metadata.?annotations[?'scheduler.muster.sh/charged-to'].orValue('')
      message: only the scheduler sets the annotation scheduler.muster.sh/charged-to. To use another queue, create a new pod
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
