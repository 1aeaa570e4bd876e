apiVersion: v1
kind: ServiceAccount
metadata:
  name: muster-mirror-tracker
  namespace: muster
  labels:
    app.kubernetes.io/component: mirror-tracker
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
automountServiceAccountToken: true
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-mirror-tracker
  labels:
    app.kubernetes.io/component: mirror-tracker
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: muster-mirror-tracker
  labels:
    app.kubernetes.io/component: mirror-tracker
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: muster-mirror-tracker
subjects:
  - kind: ServiceAccount
    name: muster-mirror-tracker
    namespace: muster
---
apiVersion: v1
kind: Service
metadata:
  name: muster-mirror-tracker
  namespace: muster
  labels:
    app.kubernetes.io/component: mirror-tracker
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
spec:
  selector:
    app.kubernetes.io/component: mirror-tracker
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
  ports:
    - {name: https, port: 10273, targetPort: https}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: muster-mirror
  namespace: muster
  labels:
    app.kubernetes.io/component: mirror
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
spec:
  selector:
    matchLabels:
      app.kubernetes.io/component: mirror
      app.kubernetes.io/instance: muster
      app.kubernetes.io/name: muster
  updateStrategy:
    rollingUpdate:
      maxUnavailable: 10%
  template:
    metadata:
      labels:
        app.kubernetes.io/component: mirror
        app.kubernetes.io/instance: muster
        app.kubernetes.io/name: muster
    spec:
      automountServiceAccountToken: false
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      dnsConfig:
        options:
          - {name: ndots, value: "1"}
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
        - name: mirror
          image: "muster.local/muster:local"
          imagePullPolicy: IfNotPresent
          command: [muster-node]
          args:
            - mirror
            - --tracker=muster-mirror-tracker.muster.svc:10273
            - --secret-file=/etc/muster-mirror/key
            - --port=10271
            - --peer-port=10272
            - "--registry-config=/etc/containerd/certs.d"
            - "--cache-size=5Gi"
            - --min-free-percent=1
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            - name: NODE_IP
              valueFrom:
                fieldRef: {fieldPath: status.hostIP}
          readinessProbe:
            httpGet: {host: 127.0.0.1, port: 10271, scheme: HTTPS, path: /healthz}
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {host: 127.0.0.1, port: 10271, scheme: HTTPS, path: /healthz}
            timeoutSeconds: 5
            terminationGracePeriodSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: 50m
              memory: 100Mi
          volumeMounts:
            - {name: secret, mountPath: /etc/muster-mirror, readOnly: true}
            - {name: cache, mountPath: /var/lib/muster-mirror}
            - {name: registry-config, mountPath: "/etc/containerd/certs.d"}
            - {name: docker-certs, mountPath: /etc/docker/certs.d, readOnly: true}
      volumes:
        - name: secret
          secret: {secretName: "muster-mirror"}
        - name: cache
          hostPath: {path: "/var/lib/muster-mirror", type: DirectoryOrCreate}
        - name: registry-config
          hostPath: {path: "/etc/containerd/certs.d", type: DirectoryOrCreate}
        - name: docker-certs
          hostPath: {path: /etc/docker/certs.d, type: DirectoryOrCreate}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: muster-mirror-tracker
  namespace: muster
  labels:
    app.kubernetes.io/component: mirror-tracker
    app.kubernetes.io/instance: muster
    app.kubernetes.io/name: muster
spec:
  replicas: 1 # The relay trees are in the tracker's memory. Without a tracker, nodes use the registry.
  selector:
    matchLabels:
      app.kubernetes.io/component: mirror-tracker
      app.kubernetes.io/instance: muster
      app.kubernetes.io/name: muster
  template:
    metadata:
      labels:
        app.kubernetes.io/component: mirror-tracker
        app.kubernetes.io/instance: muster
        app.kubernetes.io/name: muster
    spec:
      serviceAccountName: muster-mirror-tracker
      priorityClassName: "system-cluster-critical"
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: tracker
          image: "muster.local/muster:local"
          imagePullPolicy: IfNotPresent
          command: [muster-node]
          args:
            - mirror
            - tracker
            - --secret-file=/etc/muster-mirror/key
            - "--rack-label=topology.kubernetes.io/zone"
            - --monitor-address=:10274
          ports:
            - {name: https, containerPort: 10273}
            - {name: monitor, containerPort: 10274}
          livenessProbe:
            httpGet: {port: monitor, path: /healthz}
            timeoutSeconds: 10
          readinessProbe:
            tcpSocket: {port: https}
            periodSeconds: 2
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env:
          resources:
            requests:
              cpu: 50m
              memory: 128Mi
          volumeMounts:
            - {name: secret, mountPath: /etc/muster-mirror, readOnly: true}
      volumes:
        - name: secret
          secret: {secretName: "muster-mirror"}
