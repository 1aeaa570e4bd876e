# Limits the changes that muster-operators makes to nodes. The chart replaces the placeholders for the name and the user.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: POLICY_NAME
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [nodes]}
  matchConditions:
    - name: muster-operators
      expression: request.userInfo.username == 'OPERATORS_USER'
  variables:
    # For the new and the old node, the parts that must not change.
    - name: taints
      expression: >-
        [object, oldObject].map(n, n.spec.?taints.orValue([]).filter(t, t.key != 'muster.sh/quarantine' || t.effect == 'NoExecute'))
    - name: annotations
      expression: >-
        [object, oldObject].map(n, n.metadata.?annotations.orValue({}).transformMap(k, v, k != 'muster.sh/quarantine', v))
    - name: spec
      expression: "[object, oldObject].map(n, dyn(n.spec).transformMap(k, v, k != 'taints', v))"
  validations:
    - expression: >-
        variables.taints[0] == variables.taints[1] && variables.annotations[0] == variables.annotations[1] &&
        variables.spec[0] == variables.spec[1] && object.metadata.?labels == oldObject.metadata.?labels &&
        dyn(object.metadata).?ownerReferences == dyn(oldObject.metadata).?ownerReferences &&
        object.metadata.?finalizers == oldObject.metadata.?finalizers
      message: muster-operators may change only the taint and the annotation muster.sh/quarantine, and may not use NoExecute
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: POLICY_NAME
spec:
  policyName: POLICY_NAME
  validationActions: [Deny]
