# Records the person who creates a workload with kubectl or spark-submit. A copied manifest names its former submitter, which is
# corrected here, so that the validating policy does not refuse it. An empty value stays, and means that the user is unknown.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: submitted-by.muster.sh
spec:
  failurePolicy: Ignore
  reinvocationPolicy: Never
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
  matchConditions:
  - name: is-missing-or-unchecked
    expression: >-
      !object.metadata.?annotations[?'muster.sh/submitted-by'].hasValue() ||
      [object.metadata.annotations['muster.sh/submitted-by']].all(user,
        user != '' && user != request.userInfo.username &&
        !(request.userInfo.username == 'muster-api:outside' && user == request.userInfo.?extra[?'muster.sh/user'][?0].orValue('')) &&
        (oldObject == null || user != oldObject.metadata.?annotations[?'muster.sh/submitted-by'].orValue('')) &&
        !authorizer.group('').resource('users').name(user).check('impersonate').allowed())
  variables:
  - name: isPerson
    expression: >-
      !request.userInfo.username.startsWith('system:') && request.userInfo.username != 'muster-api:outside' &&
      !object.metadata.?ownerReferences.orValue([]).exists(o, o.?controller.orValue(false))
  - name: previous
    expression: >-
      oldObject == null || request.kind.kind == 'Pod' && oldObject.metadata.?labels[?'spark-role'].orValue('') != 'driver'
      ? '' : oldObject.metadata.?annotations[?'muster.sh/submitted-by'].orValue('')
  - name: user
    expression: "oldObject == null && variables.isPerson ? request.userInfo.username : variables.previous"
  mutations:
  - patchType: JSONPatch
    jsonPatch:
      expression: >-
        variables.user == '' ? (object.metadata.?annotations[?'muster.sh/submitted-by'].hasValue()
          ? [JSONPatch{op: 'remove', path: '/metadata/annotations/muster.sh~1submitted-by'}] : []) :
        has(object.metadata.annotations)
          ? [JSONPatch{op: 'add', path: '/metadata/annotations/muster.sh~1submitted-by', value: variables.user}]
          : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {'muster.sh/submitted-by': variables.user}}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: workloads.submitted-by.muster.sh
spec:
  policyName: submitted-by.muster.sh
  matchResources:
    excludeResourceRules:
    - {apiGroups: [""], apiVersions: ["*"], operations: ["*"], resources: [pods]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: drivers.submitted-by.muster.sh
spec:
  policyName: submitted-by.muster.sh
  matchResources:
    objectSelector:
      matchLabels: {spark-role: driver}
    resourceRules:
    - {apiGroups: [""], apiVersions: ["*"], operations: ["*"], resources: [pods]}
