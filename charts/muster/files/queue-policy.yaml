# Stops tenants from bypassing the quota of their queue, in namespaces with the label muster.sh/queue.
# The chart replaces the values of the variables schedulers and readsKueue. Otherwise the file applies as it is.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: muster-queues-pods
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions: [{key: muster.sh/queue, operator: Exists}]
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [pods]}
  matchConditions:
    - name: not-a-mirror-pod
      expression: "!('system:nodes' in request.userInfo.groups)"
    - name: not-from-the-daemonset-controller
      expression: >-
        !(request.userInfo.username in ['system:serviceaccount:kube-system:daemon-set-controller', 'system:kube-controller-manager'] &&
        object.metadata.?ownerReferences.orValue([]).exists(o, o.kind == 'DaemonSet'))
    # The operators also create pods from tenants' templates, so the identity of the caller is not enough.
    # A Spark driver owns the pre-pull pods that check an edit of its application.
    - name: not-a-new-pre-pull-pod
      expression: >-
        !(request.operation == 'CREATE' &&
        !has(object.spec.initContainers) && object.spec.containers.all(c, c.?command.orValue([]) == ['/dev/null']) &&
        object.metadata.?ownerReferences.orValue([]).exists(o, o.?controller.orValue(false) && (
        o.kind == 'ImagePull' && authorizer.group('muster.sh').resource('imagepulls').subresource('status').check('patch').allowed() ||
        o.kind == 'Pod' && !has(object.spec.resources) && !has(object.spec.resourceClaims) && !has(object.spec.overhead) &&
        object.spec.containers.all(c, !has(c.ports) && dyn(c).resources.?requests.orValue({}).all(name, amount, amount == '0')) &&
        authorizer.group('sparkoperator.k8s.io').resource('sparkapplications').subresource('status').
        namespace(request.namespace).check('update').allowed())))
  variables:
    - name: schedulers
      expression: '["muster"]'
    - name: readsKueue
      expression: 'false'
    - name: created
      expression: request.operation == 'CREATE'
    - name: changedKeys
      expression: >-
        ['muster.sh/queue', 'scheduling.x-k8s.io/pod-group', 'spark-app-selector', 'spark-role',
        'jobset.sigs.k8s.io/jobset-name', 'jobset.sigs.k8s.io/jobset-uid',
        'leaderworkerset.sigs.k8s.io/name', 'leaderworkerset.sigs.k8s.io/group-index'
        ].filter(k, object.metadata.?labels[?k] != oldObject.metadata.?labels[?k]) +
        ['scheduling.volcano.sh/queue-name', 'scheduling.k8s.io/group-name', 'scheduling.volcano.sh/group-name',
        'muster.sh/gang-members', 'scheduling.volcano.sh/group-min-member'
        ].filter(k, object.metadata.?annotations[?k] != oldObject.metadata.?annotations[?k]) +
        ['kueue.x-k8s.io/pod-group-name', 'kueue.x-k8s.io/queue-name', 'kueue.x-k8s.io/pod-group-total-count'
        ].filter(k, variables.readsKueue && (object.metadata.?labels[?k] != oldObject.metadata.?labels[?k] ||
        object.metadata.?annotations[?k] != oldObject.metadata.?annotations[?k]))
  validations:
    - expression: "!variables.created || object.spec.schedulerName in variables.schedulers"
      messageExpression: "'spec.schedulerName must be ' + variables.schedulers[0] + ', because other schedulers ignore queues'"
      reason: Forbidden
    - expression: "!variables.created || !has(object.spec.nodeName)"
      message: spec.nodeName skips the quota check of the queue. Use a node selector instead
      reason: Forbidden
    - expression: "!variables.created || !object.spec.?priorityClassName.orValue('').startsWith('system-')"
      message: spec.priorityClassName must not be a system class, because such pods are charged to no queue. Use another class
      reason: Forbidden
    - expression: >-
        object.metadata.?ownerReferences.orValue([]).all(o, o.kind != 'DaemonSet' ||
        !variables.created && o in oldObject.metadata.?ownerReferences.orValue([]))
      message: only the DaemonSet controller may name a DaemonSet in metadata.ownerReferences. Remove the reference
      reason: Forbidden
    - expression: variables.created || !has(oldObject.spec.nodeName) || size(variables.changedKeys) == 0
      messageExpression: "variables.changedKeys[0] + ' cannot change after the pod is scheduled. Create a new pod instead'"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: muster-queues-pods
spec:
  policyName: muster-queues-pods
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: muster-queues-podgroups
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions: [{key: muster.sh/queue, operator: Exists}]
    resourceRules:
      - apiGroups: [scheduling.volcano.sh, scheduling.x-k8s.io, scheduling.k8s.io]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [podgroups]
  variables:
    - name: sameQueue
      expression: >-
        object.?spec.?queue == oldObject.?spec.?queue &&
        object.metadata.?labels[?'muster.sh/queue'] == oldObject.metadata.?labels[?'muster.sh/queue'] &&
        object.metadata.?annotations[?'scheduling.volcano.sh/queue-name'] == oldObject.metadata.?annotations[?'scheduling.volcano.sh/queue-name']
    - name: started
      expression: >-
        oldObject.?status.?phase.orValue('') in ['Running', 'Unknown'] ||
        oldObject.?status.?conditions.orValue([]).exists(c, c.type == 'PodGroupInitiallyScheduled' && c.status == 'True')
  validations:
    - expression: "!variables.started || variables.sameQueue"
      message: the queue of a running PodGroup cannot change. Create a new PodGroup instead
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: muster-queues-podgroups
spec:
  policyName: muster-queues-podgroups
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: muster-queues-daemonsets
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions: [{key: muster.sh/queue, operator: Exists}]
    resourceRules:
      - {apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [daemonsets]}
  validations:
    # A user who may update Queues can raise any quota anyway.
    - expression: >-
        request.operation == 'UPDATE' && object.spec == oldObject.spec ||
        authorizer.group('scheduling.volcano.sh').resource('queues').check('update').allowed()
      message: pods of a DaemonSet are charged to no queue, so only users who may update Queues can create or change one here. Use a Deployment instead
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: muster-queues-daemonsets
spec:
  policyName: muster-queues-daemonsets
  validationActions: [Deny]
