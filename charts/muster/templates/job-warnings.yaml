{{- include "muster.defaults" . -}}
{{- $name := printf "%s-job-warnings" (include "muster.scheduler" .) }}
{{- $labels := include "muster.componentLabels" (list . "scheduler") }}
# The pod template of a Job is immutable, so only the client can convert a share to a resource claim, or name the scheduler.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - {apiGroups: [batch], apiVersions: [v1], operations: [CREATE], resources: [jobs, cronjobs]}
  validations:
    - expression: >-
        (request.kind.kind == 'Job' ? object.spec : object.spec.jobTemplate.spec).template.spec.containers.all(c,
        !c.?resources.?limits[?'muster.sh/memory-per-gpu'].hasValue())
      message: >-
        its pods will not start, because kubectl does not convert muster.sh/memory-per-gpu. Delete the object, and create it with
        muster submit -f FILE
    {{- $names := include "muster.schedulerNames" . | fromJsonArray }}
    {{- if not (has "default-scheduler" $names) }}
    - expression: >-
        [(request.kind.kind == 'Job' ? object.spec : object.spec.jobTemplate.spec).template].all(t,
        !t.?metadata.?annotations[?'muster.sh/gang-members'].hasValue() || t.spec.?schedulerName.orValue('') != 'default-scheduler')
      message: >-
        its pods have muster.sh/gang-members, but name the default scheduler, which has no queues or gangs. Set schedulerName to
        {{ first $names }}, or omit it and use muster submit
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Warn]
