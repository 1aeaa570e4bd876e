# Usage is billed to the user in the annotation muster.sh/submitted-by. muster-api sends requests with the caller's
# credentials, so only the API server can distinguish a true value from one written with kubectl.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: submitted-by.muster.sh
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    # generated for all: apiVersions: ["*"], operations: [CREATE, UPDATE]
    - {apiGroups: [""], resources: [pods], apiVersions: ["*"], operations: [CREATE, UPDATE]}
    - {apiGroups: [batch], resources: [cronjobs, jobs], apiVersions: ["*"], operations: [CREATE, UPDATE]}
    - {apiGroups: [jobset.x-k8s.io], resources: [jobsets], apiVersions: ["*"], operations: [CREATE, UPDATE]}
    - {apiGroups: [kubeflow.org], resources: [pytorchjobs, tfjobs], apiVersions: ["*"], operations: [CREATE, UPDATE]}
    - {apiGroups: [muster.sh], resources: [lightvms, microservices, notebooks], apiVersions: ["*"], operations: [CREATE, UPDATE]}
    - {apiGroups: [ray.io], resources: [rayjobs], apiVersions: ["*"], operations: [CREATE, UPDATE]}
    - {apiGroups: [sparkoperator.k8s.io], resources: [scheduledsparkapplications, sparkapplications, sparkconnects], apiVersions: ["*"], operations: [CREATE, UPDATE]}
    - {apiGroups: [trainer.kubeflow.org], resources: [trainjobs], apiVersions: ["*"], operations: [CREATE, UPDATE]}
    # end
  variables:
  - name: user
    expression: object.metadata.?annotations[?'muster.sh/submitted-by'].orValue('')
  # A pod is a job only as a Spark driver. Other pods are not checked, so their old value proves nothing.
  - name: previous
    expression: >-
      oldObject == null || request.kind.kind == 'Pod' && oldObject.metadata.?labels[?'spark-role'].orValue('') != 'driver'
      ? '' : oldObject.metadata.?annotations[?'muster.sh/submitted-by'].orValue('')
  # muster-api acts for users of an OpenID Connect issuer under one shared name.
  - name: requester
    expression: >-
      request.userInfo.username == 'muster-api:outside'
      ? request.userInfo.?extra[?'muster.sh/user'][?0].orValue('') : request.userInfo.username
  validations:
  # A requester who may impersonate the user, such as an administrator who restores a backup, may name that user.
  - expression: >-
      variables.user in ['', variables.previous, variables.requester] ||
      authorizer.group('').resource('users').name(variables.user).check('impersonate').allowed()
    reason: Forbidden
    message: "the annotation muster.sh/submitted-by names another user: remove it, or set it to your own user name"
  # The CronJob controller would copy the annotation to Jobs with its own permissions.
  - expression: >-
      request.kind.kind != 'CronJob' ||
      object.spec.jobTemplate.?metadata.?annotations[?'muster.sh/submitted-by'].orValue('') in
      ['', oldObject == null ? '' : oldObject.spec.jobTemplate.?metadata.?annotations[?'muster.sh/submitted-by'].orValue('')]
    reason: Forbidden
    message: "spec.jobTemplate cannot have the annotation muster.sh/submitted-by: remove it"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: workloads.submitted-by.muster.sh
spec:
  policyName: submitted-by.muster.sh
  validationActions: [Deny]
  matchResources:
    excludeResourceRules:
    - {apiGroups: [""], apiVersions: ["*"], operations: ["*"], resources: [pods]}
---
# The selector spares all other pods of the cluster the evaluation.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: drivers.submitted-by.muster.sh
spec:
  policyName: submitted-by.muster.sh
  validationActions: [Deny]
  matchResources:
    objectSelector:
      matchLabels: {spark-role: driver}
    resourceRules:
    - {apiGroups: [""], apiVersions: ["*"], operations: ["*"], resources: [pods]}
