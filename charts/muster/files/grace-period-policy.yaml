# The kubelet keeps the grace period with which it began to stop a pod, so a long period can only be refused, not shortened.
# The chart replaces the placeholders for the name and the user. The scheduler is exempt, because it gives Spark executors
# their notice as a grace period.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: POLICY_NAME-notice
  labels: {app.kubernetes.io/component: scheduler}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods]}
  matchConditions:
    - name: has-notice
      expression: oldObject.?status.?conditions.orValue([]).exists(c, c.type == 'muster.sh/PreemptionNotice')
    - name: is-running
      expression: "!has(oldObject.metadata.deletionTimestamp) && !(oldObject.?status.?phase.orValue('') in ['Succeeded', 'Failed'])"
    - name: not-the-scheduler
      expression: request.userInfo.username != 'SCHEDULER_USER'
    # The scheduler ends the notice of a cancelled job, but cannot see that a service was deleted or scaled down.
    - name: not-the-controller-of-a-service
      expression: >-
        !oldObject.metadata.?ownerReferences.orValue([]).exists(o, o.apiVersion == 'apps/v1') ||
        request.userInfo.username != 'system:kube-controller-manager' &&
        !request.userInfo.username.startsWith('system:serviceaccount:kube-system:')
  validations:
    # The limit equals core.GraceAfterNotice.
    - expression: request.?options.?gracePeriodSeconds.orValue(oldObject.spec.terminationGracePeriodSeconds) <= 30
      message: "the pod has a preemption notice, so its grace period must be at most 30 seconds: use --grace-period=30"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: POLICY_NAME-notice
  labels: {app.kubernetes.io/component: scheduler}
spec:
  policyName: POLICY_NAME-notice
  validationActions: [Deny]
---
# A pod can begin to terminate before its notice, and a policy cannot read the pod of an Eviction. Only a limit for the whole
# namespace covers these cases.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: POLICY_NAME-grace-period
  labels: {app.kubernetes.io/component: scheduler}
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions: [{key: muster.sh/max-grace-period-seconds, operator: Exists}]
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE, DELETE], resources: [pods, pods/eviction]}
  matchConditions:
    - name: not-the-scheduler
      expression: request.userInfo.username != 'SCHEDULER_USER'
  variables:
    - name: label
      expression: namespaceObject.metadata.labels['muster.sh/max-grace-period-seconds']
    - name: limit
      expression: "variables.label.matches('^[0-9]{1,9}$') && int(variables.label) > 30 ? int(variables.label) : 30"
    - name: containers
      expression: object.spec.containers + object.spec.?initContainers.orValue([])
  validations:
    # A pod that is older than the label can still be deleted with its own period.
    - expression: >-
        request.operation == 'DELETE' ?
          has(oldObject.metadata.deletionTimestamp) || request.?options.?gracePeriodSeconds.orValue(0) <= variables.limit ||
          request.options.gracePeriodSeconds <= oldObject.spec.terminationGracePeriodSeconds :
        request.kind.kind == 'Eviction' ?
          dyn(object).?deleteOptions.?gracePeriodSeconds.orValue(0) <= variables.limit :
        object.spec.terminationGracePeriodSeconds <= variables.limit && variables.containers.all(c,
          c.?livenessProbe.?terminationGracePeriodSeconds.orValue(0) <= variables.limit &&
          c.?startupProbe.?terminationGracePeriodSeconds.orValue(0) <= variables.limit)
      messageExpression: >-
        'the grace period must be at most ' + string(variables.limit) + ' seconds in this namespace ' +
        '(muster.sh/max-grace-period-seconds): lower terminationGracePeriodSeconds or --grace-period'
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: POLICY_NAME-grace-period
  labels: {app.kubernetes.io/component: scheduler}
spec:
  policyName: POLICY_NAME-grace-period
  validationActions: [Deny]
