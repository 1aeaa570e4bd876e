apiVersion: v1
kind: ServiceAccount
metadata:
  name: muster-registry
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: muster-registry
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
  annotations:
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 200Gi
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-registry
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
rules:
  - {apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create]}
  - {apiGroups: [authorization.k8s.io], resources: [subjectaccessreviews], verbs: [create]}
  - {apiGroups: [""], resources: [namespaces, pods], verbs: [list, watch]}
  - {apiGroups: [apps], resources: [controllerrevisions, daemonsets, deployments, replicasets, statefulsets], verbs: [list]}
  - {apiGroups: [batch], resources: [cronjobs, jobs], verbs: [list]}
  - {apiGroups: [jobset.x-k8s.io], resources: [jobsets], verbs: [list]}
  - {apiGroups: [kubeflow.org], resources: [pytorchjobs, tfjobs], verbs: [list]}
  - {apiGroups: [muster.sh], resources: [lightvms, microservices, notebooks], verbs: [list]}
  - {apiGroups: [ray.io], resources: [rayjobs], verbs: [list]}
  - {apiGroups: [sparkoperator.k8s.io], resources: [scheduledsparkapplications, sparkapplications, sparkconnects], verbs: [list]}
  - {apiGroups: [""], resources: [secrets], resourceNames: [muster-registry-pull], verbs: [list, watch, create, patch]}
  - {apiGroups: [registry.muster.sh], resources: [auditevents], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-registry-view
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - {apiGroups: [registry.muster.sh], resources: [repositories], verbs: [get, list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-registry-edit
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  - {apiGroups: [registry.muster.sh], resources: [repositories], verbs: [get, list, create, delete]}
  - {apiGroups: [registry.muster.sh], resources: [auditevents], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-registry-user
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
rules:
  - {apiGroups: [registry.muster.sh], resources: [logins], verbs: [create]}
  - {apiGroups: [registry.muster.sh], resources: [caches], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: muster-registry
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: muster-registry}
subjects: [{kind: ServiceAccount, namespace: muster, name: muster-registry}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: muster-registry-user
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: muster-registry-user}
subjects:
  - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:authenticated"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: muster-registry
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [muster-registry], verbs: [get, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: muster-registry
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: muster-registry}
subjects: [{kind: ServiceAccount, namespace: muster, name: muster-registry}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: muster-registry-authentication
  namespace: kube-system
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: extension-apiserver-authentication-reader}
subjects:
  - {kind: ServiceAccount, name: muster-registry, namespace: muster}
---
apiVersion: v1
kind: Service
metadata:
  name: muster-registry-api
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
spec:
  selector:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
  ports:
    - {name: https, port: 443, targetPort: api}
---
apiVersion: v1
kind: Service
metadata:
  name: muster-registry
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
  ports:
    - {name: http, port: 80, targetPort: registry}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: muster-registry
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
spec:
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app.kubernetes.io/name: muster
      app.kubernetes.io/component: registry
      app.kubernetes.io/instance: muster
  template:
    metadata:
      labels:
        app.kubernetes.io/name: muster
        app.kubernetes.io/component: registry
        app.kubernetes.io/instance: muster
    spec:
      serviceAccountName: muster-registry
      priorityClassName: "system-cluster-critical"
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: registry
          image: "muster.local/muster:local"
          imagePullPolicy: IfNotPresent
          command: [muster-registry]
          args:
            - --host=registry.muster.local
            - --plain-http
            - --api-address=:8443
            - --api-cert-dir=/etc/muster-registry/secret
            - --key-file=/etc/muster-registry/secret/key
            - --advertise-ip=$(POD_IP)
            - --monitor-address=:10274
            - --namespace=muster
            - "--storage=/var/lib/muster-registry"
            - --quota=50Gi
            - --keep-untagged=7d
            - --cache-size=20Gi
          env:
            - name: POD_IP
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
          ports:
            - {name: registry, containerPort: 5000}
            - {name: api, containerPort: 8443}
            - {name: monitor, containerPort: 10274}
          startupProbe:
            httpGet: {"path":"/healthz","port":"registry","scheme":"HTTP"}
            periodSeconds: 2
            failureThreshold: 300
          readinessProbe:
            httpGet: {"path":"/healthz","port":"registry","scheme":"HTTP"}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {"path":"/healthz","port":"registry","scheme":"HTTP"}
            timeoutSeconds: 5
            failureThreshold: 6
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
          volumeMounts:
            - {name: secret, mountPath: /etc/muster-registry/secret, readOnly: true}
            - {name: storage, mountPath: /var/lib/muster-registry}
      volumes:
        - name: secret
          secret: {secretName: "muster-registry"}
        - name: storage
          persistentVolumeClaim: {claimName: muster-registry}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: muster
              app.kubernetes.io/component: registry
              app.kubernetes.io/instance: muster
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata:
  name: v1alpha1.registry.muster.sh
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
spec:
  group: registry.muster.sh
  version: v1alpha1
  groupPriorityMinimum: 100
  versionPriority: 100
  service:
    name: muster-registry-api
    namespace: muster
    port: 443
  caBundle: Y2VydGlmaWNhdGUgYXV0aG9yaXR5
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: pull-secret.registry.muster.sh
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
spec:
  failurePolicy: Ignore
  reinvocationPolicy: IfNeeded # A webhook may add a container later.
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  matchConditions:
    - name: uses-registry
      expression: >-
        object.spec.containers.exists(c, c.?image.orValue('').startsWith('registry.muster.local/')) ||
        object.spec.?initContainers.orValue([]).exists(c, c.?image.orValue('').startsWith('registry.muster.local/')) ||
        object.spec.?volumes.orValue([]).exists(v, v.?image.?reference.orValue('').startsWith('registry.muster.local/'))
    - name: lacks-secret
      expression: "!object.spec.?imagePullSecrets.orValue([]).exists(s, s.?name.orValue('') == 'muster-registry-pull')"
    - name: not-mirror-pod
      expression: "!object.metadata.?annotations[?'kubernetes.io/config.mirror'].hasValue()"
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          object.spec.?imagePullSecrets.orValue([]).size() > 0
          ? [JSONPatch{op: 'add', path: '/spec/imagePullSecrets/-', value: {'name': 'muster-registry-pull'} }]
          : [JSONPatch{op: 'add', path: '/spec/imagePullSecrets', value: [{'name': 'muster-registry-pull'}]}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: pull-secret.registry.muster.sh
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
spec:
  policyName: pull-secret.registry.muster.sh
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: secret-type.registry.muster.sh
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [secrets]}
  matchConditions:
    - name: from-registry
      expression: request.userInfo.username == 'system:serviceaccount:muster:muster-registry'
  validations:
    - expression: object.type == 'kubernetes.io/dockerconfigjson'
      reason: Forbidden
      message: the registry may write only Secrets of type kubernetes.io/dockerconfigjson
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: secret-type.registry.muster.sh
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: registry
    app.kubernetes.io/instance: muster
spec:
  policyName: secret-type.registry.muster.sh
  validationActions: [Deny]
