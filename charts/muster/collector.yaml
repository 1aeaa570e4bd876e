apiVersion: v1
kind: ServiceAccount
metadata:
  name: muster-logs-collector
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: log-collector
    app.kubernetes.io/instance: muster
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-logs-collector
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: log-collector
    app.kubernetes.io/instance: muster
rules:
- apiGroups: [""]
  resources: [pods]
  verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: muster-logs-collector
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: log-collector
    app.kubernetes.io/instance: muster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: muster-logs-collector
subjects:
  - kind: ServiceAccount
    name: muster-logs-collector
    namespace: muster
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: muster-logs-collector
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: log-collector
    app.kubernetes.io/instance: muster
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: muster
      app.kubernetes.io/component: log-collector
      app.kubernetes.io/instance: muster
  updateStrategy:
    rollingUpdate:
      maxUnavailable: 10%
  template:
    metadata:
      labels:
        app.kubernetes.io/name: muster
        app.kubernetes.io/component: log-collector
        app.kubernetes.io/instance: muster
    spec:
      serviceAccountName: muster-logs-collector
      priorityClassName: "system-cluster-critical"
      tolerations:
        - operator: Exists
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: eks.amazonaws.com/compute-type, operator: NotIn, values: [fargate]}]
      securityContext:
        runAsUser: 0
        runAsGroup: 0
        seLinuxOptions:
          type: spc_t
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: collector
          image: "muster.local/muster:local"
          imagePullPolicy: IfNotPresent
          command: [muster-node]
          args:
            - logs
            - --store=http://store.muster.local
            - --buffer=10GiB
            - --monitor-address=:10274
          ports:
            - {name: monitor, containerPort: 10274}
          readinessProbe:
            httpGet: {port: monitor, path: /healthz}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {port: monitor, path: /healthz}
            timeoutSeconds: 10
            failureThreshold: 6
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: 50m
              memory: 128Mi
          volumeMounts:
            - {name: logs, mountPath: /var/log, readOnly: true}
            - {name: data, mountPath: /var/lib/muster-logs}
      volumes:
        - name: logs
          hostPath: {path: /var/log}
        - name: data
          hostPath: {path: /var/lib/vlagent, type: DirectoryOrCreate}
