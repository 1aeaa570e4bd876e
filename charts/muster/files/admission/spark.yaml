# Rejects at admission the SparkApplications, schedule templates and SparkConnects that the operator would reject later.
# This file is not a template, so tools other than Helm can apply it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: spark.muster.sh
spec:
  # The operator repeats all of these checks.
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
    - apiGroups: [sparkoperator.k8s.io]
      apiVersions: [v1beta2]
      operations: [CREATE, UPDATE]
      resources: [sparkapplications, scheduledsparkapplications]
    - apiGroups: [sparkoperator.k8s.io]
      apiVersions: [v1alpha1]
      operations: [CREATE, UPDATE]
      resources: [sparkconnects]
  matchConditions:
  # A stored object that is invalid must still accept updates of its labels, finalizers and status.
  - name: new-or-edited
    expression: oldObject == null || object.spec != oldObject.spec
  variables:
  - name: kind
    expression: request.resource.resource
  - name: spec
    expression: "variables.kind == 'scheduledsparkapplications' ? dyn(object).spec.template : dyn(object).spec"
  - name: path
    expression: "variables.kind == 'scheduledsparkapplications' ? 'spec.template' : 'spec'"
  - name: driver
    expression: "variables.kind == 'sparkconnects' ? 'server' : 'driver'"
  - name: sparkConf
    expression: variables.spec.?sparkConf.orValue({})
  - name: roles
    expression: "[variables.driver, 'executor'].filter(role, role in variables.spec)"
  # Dependencies on the client's file system, which the operator cannot read.
  - name: localLists
    expression: >-
      ['jars', 'files', 'pyFiles', 'archives'].filter(list, variables.spec.?deps[?list].orValue([]).exists(file,
        file != '' && !file.contains(',') && !file.matches('^\\s*([^/:]*:|$)') || file.startsWith('file:')))
  # A setting can refer to other settings as ${key}. Only the operator can resolve such references.
  - name: wrongSizes
    expression: >-
      [[variables.driver, 'memory'], [variables.driver, 'memoryOverhead'], [variables.driver, 'memoryLimit'],
       ['executor', 'memory'], ['executor', 'memoryOverhead'], ['executor', 'memoryLimit']].filter(at,
        !variables.spec[?at[0]][?at[1]].orValue('').matches('(?i)^(\\s*[0-9]+([kmgtp]i?b?|b)?\\s*|.*[$][{].*|)$'))
  - name: wrongQuantities
    expression: >-
      [['driver', 'coreRequest'], ['driver', 'coreLimit'], ['executor', 'coreRequest'], ['executor', 'coreLimit']].filter(at,
        variables.spec[?at[0]][?at[1]].orValue('').matches('^[^$]+$') && !isQuantity(variables.spec[at[0]][at[1]]))
  - name: wrongGPUs
    expression: >-
      variables.roles.filter(role, has(variables.spec[role].gpu) &&
        variables.spec[role].gpu.quantity > 0 && !variables.spec[role].gpu.name.matches('^[-._a-z0-9]+/[-._a-zA-Z0-9]+$'))
  - name: operatorsSettings
    expression: >-
      ['spark.master', 'spark.kubernetes.authenticate.oauthToken', 'spark.kubernetes.authenticate.oauthTokenFile',
       'spark.driver.bindAddress'].filter(key, key in variables.sparkConf)
  - name: allocation
    expression: variables.spec.?dynamicAllocation.orValue({})
  - name: instances
    expression: variables.spec.?executor.?instances.orValue(0)
  validations:
  - expression: object.metadata.name.size() <= 63 && object.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
    message: "metadata.name: must be a valid Service name; use at most 63 lowercase letters, digits and hyphens, and start with a letter"
  - expression: >-
      variables.kind != 'sparkapplications' ||
      object.metadata.?annotations[?'muster.sh/infrastructure-retries'].orValue('0').matches('^([0-9]{1,3}|1000)$')
    message: "metadata.annotations[muster.sh/infrastructure-retries]: is not a whole number from 0 to 1000; use a value such as 3"
  - expression: >-
      variables.kind != 'sparkapplications' ||
      object.metadata.?annotations[?'muster.sh/start-timeout'].orValue('0').matches(
        '(?i)^[[:space:]]*([0-9]+|[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)|' +
        '([0-9]+([.][0-9]+)? *(ms|s|secs?|seconds?|m|mins?|minutes?|h|hrs?|hours?|d|days?|w|weeks?) *)+|' +
        'p([0-9.]+[wd])+|p([0-9.]+[wd])*t([0-9.]+[hms])+)[[:space:]]*$')
    message: "metadata.annotations[muster.sh/start-timeout]: is not a duration; use a value such as 90s, 10m or 1d, or 0 for no timeout"
  - expression: variables.spec.?mode.orValue('cluster') == 'cluster'
    messageExpression: "variables.path + '.mode: is not supported; use cluster'"
    message: "mode: is not supported; use cluster"
  - expression: variables.spec.sparkVersion.matches('^(3[.]5|4[.][0-3])([.][0-9]+)?$')
    messageExpression: "variables.path + '.sparkVersion: is not a supported Spark version; use one of 3.5, 4.0, 4.1, 4.2 and 4.3'"
    message: "sparkVersion: is not a supported Spark version"
  - expression: >-
      variables.kind == 'sparkconnects' || variables.spec.?mainClass.orValue('') != '' ||
      variables.spec.?mainApplicationFile.orValue('').matches('[.](py|R|r)$')
    messageExpression: "variables.path + '.mainClass: is not set, and the operator cannot read the jar; name the class that has the main method'"
    message: "mainClass: is not set; name the class that has the main method"
  - expression: >-
      variables.spec.?mainApplicationFile.orValue('') in ['', 'spark-internal'] ||
      variables.spec.mainApplicationFile.matches('^[^/:]*:') && !variables.spec.mainApplicationFile.startsWith('file:')
    messageExpression: "variables.path + '.mainApplicationFile: is not in the image; use local:// and the path in the image, or a URL'"
    message: "mainApplicationFile: is not in the image; use local:// and the path in the image, or a URL"
  - expression: variables.localLists.size() == 0
    messageExpression: >-
      variables.path + '.deps.' + variables.localLists[0] + ': has a file that is not in the image; ' +
      'use local:// and the path in the image, or a URL'
    message: "deps: has a file that is not in the image; use local:// and the path in the image, or a URL"
  - expression: variables.wrongSizes.size() == 0
    messageExpression: >-
      variables.path + '.' + variables.wrongSizes[0].join('.') +
      ': is not a size that Spark accepts; use a whole number with one of the units k, m, g or t, such as 1536m'
    message: "memory: is not a size that Spark accepts; use a value such as 1536m"
  - expression: variables.wrongQuantities.size() == 0
    messageExpression: >-
      variables.path + '.' + variables.wrongQuantities[0].join('.') + ': is not a CPU quantity; use a value such as 500m or 2'
    message: "coreRequest, coreLimit: is not a CPU quantity; use a value such as 500m or 2"
  - expression: variables.wrongGPUs.size() == 0
    messageExpression: >-
      variables.path + '.' + variables.wrongGPUs[0] + '.gpu.name: is not the name of a resource; use a name such as nvidia.com/gpu'
    message: "gpu.name: is not the name of a resource; use a name such as nvidia.com/gpu"
  - expression: "!has(variables.spec.nodeSelector) || !variables.roles.exists(role, has(variables.spec[role].nodeSelector))"
    messageExpression: >-
      variables.path + '.nodeSelector: may not be set with ' + variables.driver + '.nodeSelector or executor.nodeSelector; set one of the two'
    message: "nodeSelector: may not be set with driver.nodeSelector or executor.nodeSelector; set one of the two"
  - expression: variables.operatorsSettings.size() == 0
    messageExpression: "variables.path + '.sparkConf[' + variables.operatorsSettings[0] + \"]: is reserved for the operator; remove it\""
    message: "sparkConf: has a setting that is reserved for the operator; remove it"
  - expression: variables.sparkConf[?'spark.kubernetes.namespace'].orValue(request.namespace) == request.namespace
    messageExpression: "variables.path + \".sparkConf[spark.kubernetes.namespace]: is not the application's namespace; remove it\""
    message: "sparkConf[spark.kubernetes.namespace]: is not the application's namespace; remove it"
  - expression: variables.spec.?batchScheduler.orValue('') in ['', 'muster', 'volcano', 'yunikorn', 'kube-scheduler']
    messageExpression: "variables.path + '.batchScheduler: is not supported; use muster, or omit the field'"
    message: "batchScheduler: is not supported; use muster, or omit the field"
  - expression: "!variables.spec.?volumes.orValue([]).exists(volume, volume.?persistentVolumeClaim.?claimName.orValue('') == 'OnDemand')"
    messageExpression: >-
      variables.path + ".volumes: the claim name OnDemand is supported only through Spark properties; " +
      'set spark.kubernetes.executor.volumes.persistentVolumeClaim.* in sparkConf'
    message: "volumes: the claim name OnDemand is supported only through Spark properties"
  - expression: variables.instances <= 100000
    messageExpression: "variables.path + '.executor.instances: is more than the 100000 that an application may start with; request fewer'"
    message: "executor.instances: is more than an application may start with; request fewer"
  - expression: >-
      !variables.allocation.?enabled.orValue(false) || variables.allocation.?minExecutors.orValue(0) >= 0
    messageExpression: "variables.path + '.dynamicAllocation.minExecutors: must not be negative'"
    message: "dynamicAllocation.minExecutors: must not be negative"
  - expression: >-
      !variables.allocation.?enabled.orValue(false) || !has(variables.allocation.maxExecutors) ||
      [dyn(1), variables.allocation.?minExecutors.orValue(0), variables.allocation.?initialExecutors.orValue(0), variables.instances].all(least,
        least <= variables.allocation.maxExecutors)
    messageExpression: >-
      variables.path + '.dynamicAllocation.maxExecutors: is less than the executors that the application starts with; ' +
      'raise it, or lower minExecutors, initialExecutors or executor.instances'
    message: "dynamicAllocation.maxExecutors: is less than the executors that the application starts with; raise it"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: spark.muster.sh
spec:
  policyName: spark.muster.sh
  validationActions: [Deny]
