{{- include "muster.defaults" . -}}
{{- $url := dig "microservices" "prometheus" "url" "" .Values.operators.config
      | default (dig "prometheus" "url" "" (.Values.microservices | default dict))
      | default (include "muster.metricsURL" .) }}
{{- $checks := concat
      (keys (dig "prometheus" "checks" dict (.Values.microservices | default dict) | default dict))
      (keys (dig "microservices" "prometheus" "checks" dict .Values.operators.config | default dict)) | uniq | sortAlpha }}
{{- if and .Values.operators.enabled .Values.operators.refuseAtAdmission (contains "microservice" (include "muster.controllers" .)) }}
# Rejects a canary check that can never run. muster-api recognizes this policy by its name.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .Release.Name }}.microservice-checks.muster.sh
  labels: {{- include "muster.operatorsLabels" . | nindent 4 }}
spec:
  # The operator repeats this validation.
  failurePolicy: Ignore
  matchConstraints:
    {{- with include "muster.jobNamespaces" . | fromJsonArray }}
    namespaceSelector:
      matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: {{ toJson . }}}]
    {{- end }}
    resourceRules:
    - {apiGroups: [muster.sh], apiVersions: [v1alpha1], operations: [CREATE, UPDATE], resources: [microservices]}
  validations:
  # A stored service that has a check must still accept other changes, such as a rollback.
  - expression: >-
      !object.spec.?rollout.?check.hasValue() || oldObject != null && object.spec.?rollout.?check == oldObject.spec.?rollout.?check
    {{- if $url }}
      || object.spec.rollout.check.?name.orValue("") in {{ prepend $checks "" | toJson }}
    message: >-
      spec.rollout.check: unknown check; use one of
      {{ join ", " $checks | default "the checks that an administrator adds to microservices.prometheus.checks in Muster's chart" }}
    {{- else }}
    message: >-
      spec.rollout.check: the check cannot run, because no Prometheus is configured; remove the check, or ask an administrator to set
      microservices.prometheus.url in Muster's chart
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ .Release.Name }}.microservice-checks.muster.sh
  labels: {{- include "muster.operatorsLabels" . | nindent 4 }}
spec:
  policyName: {{ .Release.Name }}.microservice-checks.muster.sh
  validationActions: [Deny]
{{- end }}
