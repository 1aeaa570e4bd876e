apiVersion: v1
kind: Namespace
metadata:
  name: muster-metallb
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: load-balancer
    app.kubernetes.io/instance: muster
    pod-security.kubernetes.io/enforce: privileged
    pod-security.kubernetes.io/audit: privileged
    pod-security.kubernetes.io/warn: privileged
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: muster-gateway
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: gateway
    app.kubernetes.io/instance: muster
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: muster
      app.kubernetes.io/component: gateway
      app.kubernetes.io/instance: muster
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: muster-gateway-setup
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: setup
    app.kubernetes.io/instance: muster
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: muster-gateway
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: gateway
    app.kubernetes.io/instance: muster
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: muster-metallb-setup
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: setup
    app.kubernetes.io/instance: muster
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: muster-metallb-controller
  namespace: muster-metallb
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: load-balancer
    app.kubernetes.io/instance: muster
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: muster-metallb-speaker
  namespace: muster-metallb
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: load-balancer
    app.kubernetes.io/instance: muster
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: muster-gateway
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: gateway
    app.kubernetes.io/instance: muster
data:
  middlewares.yaml: |
    http: {middlewares: {retry: {retry: {attempts: 4}}}}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: muster-metallb-speaker
  namespace: muster-metallb
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: load-balancer-speaker
    app.kubernetes.io/instance: muster
data:
  excludel2.yaml: |
    announcedInterfacesToExclude: ["^lo$", "^(docker|cbr|dummy|virbr|lxc|veth|cali|tunl|flannel|kube-ipvs|cni|nodelocaldns)"]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-gateway-setup
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: setup
    app.kubernetes.io/instance: muster
rules:
  - {apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles], resourceNames: [muster-gateway-setup], verbs: [get]}
  - {apiGroups: ["gateway.networking.k8s.io"], resources: [gatewayclasses], resourceNames: ["muster-gateway"], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-gateway
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: gateway
    app.kubernetes.io/instance: muster
rules:
- apiGroups: [""]
  resources: [namespaces, services, secrets, configmaps]
  verbs: [list, watch]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list, watch]
- apiGroups: [gateway.networking.k8s.io]
  resources: [gatewayclasses, gateways, httproutes, grpcroutes, tlsroutes, referencegrants, backendtlspolicies]
  verbs: [list, watch]
- apiGroups: [gateway.networking.k8s.io]
  resources: [gatewayclasses/status, gateways/status, httproutes/status, grpcroutes/status, tlsroutes/status, backendtlspolicies/status]
  verbs: [update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-metallb-setup
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: setup
    app.kubernetes.io/instance: muster
rules:
  - {apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles], resourceNames: [muster-metallb-setup], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-metallb-controller
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: load-balancer
    app.kubernetes.io/instance: muster
rules:
  - apiGroups:
    - ""
    resources:
    - services
    - namespaces
    verbs:
    - get
    - list
    - watch
  - apiGroups:
    - ""
    resources:
    - services/status
    verbs:
    - update
  - apiGroups:
    - ""
    resources:
    - events
    verbs:
    - create
    - patch
  - apiGroups:
    - metallb.io
    resources:
    - configurationstates
    verbs:
    - list
    - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster-metallb-speaker
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: load-balancer
    app.kubernetes.io/instance: muster
rules:
  - apiGroups:
    - ""
    resources:
    - services
    - nodes
    - namespaces
    verbs:
    - get
    - list
    - watch
  - apiGroups:
    - discovery.k8s.io
    resources:
    - endpointslices
    verbs:
    - get
    - list
    - watch
  - apiGroups:
    - ""
    resources:
    - events
    verbs:
    - create
    - patch
  - apiGroups:
    - metallb.io
    resources:
    - configurationstates
    - servicel2statuses
    verbs:
    - list
    - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: muster-gateway-setup
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: setup
    app.kubernetes.io/instance: muster
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: muster-gateway-setup}
subjects: [{kind: ServiceAccount, namespace: muster, name: muster-gateway-setup}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: muster-gateway
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: gateway
    app.kubernetes.io/instance: muster
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: muster-gateway}
subjects: [{kind: ServiceAccount, namespace: muster, name: muster-gateway}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: muster-metallb-setup
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: setup
    app.kubernetes.io/instance: muster
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: muster-metallb-setup}
subjects: [{kind: ServiceAccount, namespace: muster, name: muster-metallb-setup}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: muster-metallb-controller
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: load-balancer
    app.kubernetes.io/instance: muster
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: muster-metallb-controller}
subjects: [{kind: ServiceAccount, namespace: muster-metallb, name: muster-metallb-controller}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: muster-metallb-speaker
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: load-balancer
    app.kubernetes.io/instance: muster
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: muster-metallb-speaker}
subjects: [{kind: ServiceAccount, namespace: muster-metallb, name: muster-metallb-speaker}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: muster-gateway-setup
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: setup
    app.kubernetes.io/instance: muster
rules:
  - {apiGroups: [gateway.networking.k8s.io], resources: [gateways], verbs: [list, create, patch, delete]}
  - {apiGroups: [gateway.networking.k8s.io], resources: [httproutes], verbs: [list, create, patch, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: muster-metallb-setup
  namespace: muster-metallb
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: setup
    app.kubernetes.io/instance: muster
rules:
  - {apiGroups: [metallb.io], resources: [ipaddresspools], verbs: [list, create, patch, delete]}
  - {apiGroups: [metallb.io], resources: [l2advertisements], verbs: [list, create, patch, delete]}
  - {apiGroups: [metallb.io], resources: [bgpadvertisements], verbs: [list, create, patch, delete]}
  - {apiGroups: [metallb.io], resources: [bgppeers], verbs: [list, create, patch, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: muster-metallb-controller
  namespace: muster-metallb
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: load-balancer
    app.kubernetes.io/instance: muster
rules:
  - apiGroups:
    - ""
    resources:
    - pods
    verbs:
    - get
  - apiGroups:
    - ""
    resources:
    - secrets
    verbs:
    - list
    - create
  - apiGroups:
    - apps
    resources:
    - deployments
    verbs:
    - get
  - apiGroups:
    - metallb.io
    resources:
    - ipaddresspools
    - communities
    verbs:
    - get
    - list
    - watch
  - apiGroups:
    - metallb.io
    resources:
    - ipaddresspools/status
    verbs:
    - update
  - apiGroups:
    - metallb.io
    resources:
    - configurationstates
    - configurationstates/status
    verbs:
    - get
    - create
    - update
    - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: muster-metallb-speaker
  namespace: muster-metallb
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: load-balancer
    app.kubernetes.io/instance: muster
rules:
  - apiGroups:
    - ""
    resources:
    - pods
    verbs:
    - get
    - list
  - apiGroups:
    - ""
    resources:
    - secrets
    - configmaps
    verbs:
    - get
    - list
    - watch
  - apiGroups:
    - metallb.io
    resources:
    - ipaddresspools
    - l2advertisements
    - bgpadvertisements
    - bgppeers
    - bfdprofiles
    - communities
    - servicebgpstatuses
    verbs:
    - get
    - list
    - watch
  - apiGroups:
    - metallb.io
    resources:
    - configurationstates
    - configurationstates/status
    - servicel2statuses
    - servicel2statuses/status
    - servicebgpstatuses
    - servicebgpstatuses/status
    verbs:
    - get
    - create
    - update
    - patch
    - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: muster-gateway-setup
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: setup
    app.kubernetes.io/instance: muster
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: muster-gateway-setup}
subjects: [{kind: ServiceAccount, namespace: muster, name: muster-gateway-setup}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: muster-metallb-setup
  namespace: muster-metallb
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: setup
    app.kubernetes.io/instance: muster
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: muster-metallb-setup}
subjects: [{kind: ServiceAccount, namespace: muster, name: muster-metallb-setup}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: muster-metallb-controller
  namespace: muster-metallb
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: load-balancer
    app.kubernetes.io/instance: muster
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: muster-metallb-controller}
subjects: [{kind: ServiceAccount, namespace: muster-metallb, name: muster-metallb-controller}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: muster-metallb-speaker
  namespace: muster-metallb
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: load-balancer
    app.kubernetes.io/instance: muster
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: muster-metallb-speaker}
subjects: [{kind: ServiceAccount, namespace: muster-metallb, name: muster-metallb-speaker}]
---
apiVersion: v1
kind: Service
metadata:
  name: muster-gateway
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: gateway
    app.kubernetes.io/instance: muster
  annotations:
    metallb.io/loadBalancerIPs: 192.168.88.211
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  selector:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: gateway
    app.kubernetes.io/instance: muster
  ports:
    - {name: http, port: 80, targetPort: http}
    - {name: https, port: 443, targetPort: https}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: muster-metallb-speaker
  namespace: muster-metallb
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: load-balancer-speaker
    app.kubernetes.io/instance: muster
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: muster
      app.kubernetes.io/component: load-balancer-speaker
      app.kubernetes.io/instance: muster
  template:
    metadata:
      labels:
        app.kubernetes.io/name: muster
        app.kubernetes.io/component: load-balancer-speaker
        app.kubernetes.io/instance: muster
    spec:
      serviceAccountName: muster-metallb-speaker
      hostNetwork: true
      terminationGracePeriodSeconds: 2
      priorityClassName: "system-cluster-critical"
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - operator: Exists
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: eks.amazonaws.com/compute-type, operator: NotIn, values: [fargate]}]
      securityContext:
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: speaker
          image: "muster.local/metallb-speaker:local"
          args:
            - --port=0
            - --ml-labels=app.kubernetes.io/component=load-balancer-speaker
            - --ml-secret-key-path=/etc/memberlist
            - --ignore-exclude-lb=false
          env:
            - {name: METALLB_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: METALLB_NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: METALLB_ML_BIND_ADDR, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          ports:
            - {name: memberlist-tcp, containerPort: 7946}
            - {name: memberlist-udp, containerPort: 7946, protocol: UDP}
          readinessProbe:
            httpGet: {host: 127.0.0.1, port: 17472, path: /readyz}
          livenessProbe:
            httpGet: {host: 127.0.0.1, port: 17472, path: /healthz}
            initialDelaySeconds: 30
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              add: [NET_RAW] # for ARP and NDP
          resources:
            requests:
              cpu: 10m
              memory: 64Mi
          volumeMounts:
            - {name: memberlist, mountPath: /etc/memberlist, readOnly: true}
            - {name: config, mountPath: /etc/metallb, readOnly: true}
      volumes:
        - name: memberlist
          secret:
            secretName: memberlist # The controller creates this Secret.
        - name: config
          configMap:
            name: muster-metallb-speaker
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: muster-gateway
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: gateway
    app.kubernetes.io/instance: muster
spec:
  replicas: 1
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels:
      app.kubernetes.io/name: muster
      app.kubernetes.io/component: gateway
      app.kubernetes.io/instance: muster
  template:
    metadata:
      labels:
        app.kubernetes.io/name: muster
        app.kubernetes.io/component: gateway
        app.kubernetes.io/instance: muster
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9100"
    spec:
      serviceAccountName: muster-gateway
      terminationGracePeriodSeconds: 60
      priorityClassName: "system-cluster-critical"
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
        sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "0"}]
      containers:
        - name: traefik
          image: "muster.local/traefik:local"
          args:
            - --global.checkNewVersion=false
            - --global.sendAnonymousUsage=false
            - --providers.kubernetesGateway.labelSelector=app.kubernetes.io/name=muster,app.kubernetes.io/instance=muster
            - --providers.kubernetesGateway.statusAddress.service.namespace=muster
            - --providers.kubernetesGateway.statusAddress.service.name=muster-gateway
            - --providers.kubernetesGateway.crossProviderNamespaces=muster
            - --providers.file.filename=/etc/muster/middlewares.yaml
            - --providers.providersThrottleDuration=100ms
            - --serversTransport.forwardingTimeouts.dialTimeout=2s
            - --entryPoints.http.address=:80
            - --entryPoints.http.http.middlewares=retry@file
            - --entryPoints.http.transport.respondingTimeouts.readTimeout=1h
            - --entryPoints.http.transport.lifeCycle.graceTimeOut=40s
            - --entryPoints.https.address=:443
            - --entryPoints.https.http.middlewares=retry@file
            - --entryPoints.https.transport.respondingTimeouts.readTimeout=1h
            - --entryPoints.https.transport.lifeCycle.graceTimeOut=40s
            - --entryPoints.health.address=:8081
            - --entryPoints.metrics.address=:9100
            - --metrics.prometheus.entryPoint=metrics
            - --metrics.prometheus.buckets=0.005,0.025,0.1,0.3,0.6,1.2,2.5,5.0,10.0,30.0
            - --ping.manualRouting=true
            - --ping.entryPoint=health
          ports:
            - {name: http, containerPort: 80}
            - {name: https, containerPort: 443}
            - {name: health, containerPort: 8081}
            - {name: metrics, containerPort: 9100}
          readinessProbe:
            httpGet: {port: health, path: /ping}
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            tcpSocket: {port: health}
            initialDelaySeconds: 30
          lifecycle:
            preStop:
              sleep: {seconds: 15}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env:
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
          volumeMounts:
            - {name: config, mountPath: /etc/muster, readOnly: true}
      volumes:
        - name: config
          configMap:
            name: muster-gateway
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: muster
              app.kubernetes.io/component: gateway
              app.kubernetes.io/instance: muster
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: muster-metallb-controller
  namespace: muster-metallb
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: load-balancer
    app.kubernetes.io/instance: muster
spec:
  replicas: 1
  strategy:
    type: Recreate # The controller has no leader election. Assigned addresses keep working without it.
  selector:
    matchLabels:
      app.kubernetes.io/name: muster
      app.kubernetes.io/component: load-balancer
      app.kubernetes.io/instance: muster
  template:
    metadata:
      labels:
        app.kubernetes.io/name: muster
        app.kubernetes.io/component: load-balancer
        app.kubernetes.io/instance: muster
    spec:
      serviceAccountName: muster-metallb-controller
      priorityClassName: "system-cluster-critical"
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: controller
          image: "muster.local/metallb-controller:local"
          args:
            - --webhook-mode=disabled
            - --port=0
            - --deployment=muster-metallb-controller
            - --ml-secret-name=memberlist
          env:
            - {name: METALLB_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          readinessProbe:
            httpGet: {port: 17472, path: /readyz}
          livenessProbe:
            httpGet: {port: 17472, path: /healthz}
            initialDelaySeconds: 30
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: 10m
              memory: 64Mi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: muster-gateway-setup-961bb789
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: setup
    app.kubernetes.io/instance: muster
spec:
  template:
    metadata:
      labels:
        app.kubernetes.io/name: muster
        app.kubernetes.io/component: setup
        app.kubernetes.io/instance: muster
    spec:
      serviceAccountName: muster-gateway-setup
      restartPolicy: OnFailure
      priorityClassName: "system-cluster-critical"
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: apply
          image: "muster.local/muster:local"
          imagePullPolicy: IfNotPresent
          command: [muster-operators, apply]
          args:
            - "{\"owner\":\"muster-gateway-setup\",\"resources\":[{\"group\":\"gateway.networking.k8s.io\",\"objects\":[{\"apiVersion\":\"gateway.networking.k8s.io/v1\",\"kind\":\"GatewayClass\",\"metadata\":{\"labels\":{\"app.kubernetes.io/component\":\"gateway\",\"app.kubernetes.io/instance\":\"muster\",\"app.kubernetes.io/name\":\"muster\"},\"name\":\"muster-gateway\"},\"spec\":{\"controllerName\":\"traefik.io/gateway-controller\"}}],\"resource\":\"gatewayclasses\",\"version\":\"v1\"},{\"group\":\"gateway.networking.k8s.io\",\"namespace\":\"muster\",\"objects\":[{\"apiVersion\":\"gateway.networking.k8s.io/v1\",\"kind\":\"Gateway\",\"metadata\":{\"labels\":{\"app.kubernetes.io/component\":\"gateway\",\"app.kubernetes.io/instance\":\"muster\",\"app.kubernetes.io/name\":\"muster\"},\"name\":\"muster-gateway\",\"namespace\":\"muster\"},\"spec\":{\"gatewayClassName\":\"muster-gateway\",\"listeners\":[{\"allowedRoutes\":{\"namespaces\":{\"from\":\"All\"}},\"name\":\"http\",\"port\":80,\"protocol\":\"HTTP\"},{\"allowedRoutes\":{\"namespaces\":{\"from\":\"All\"}},\"name\":\"https\",\"port\":443,\"protocol\":\"HTTPS\",\"tls\":{\"certificateRefs\":[{\"name\":\"muster-gateway-tls\"}]}},{\"name\":\"health\",\"port\":8081,\"protocol\":\"HTTP\"}]}}],\"resource\":\"gateways\",\"version\":\"v1\"},{\"group\":\"gateway.networking.k8s.io\",\"namespace\":\"muster\",\"objects\":[{\"apiVersion\":\"gateway.networking.k8s.io/v1\",\"kind\":\"HTTPRoute\",\"metadata\":{\"labels\":{\"app.kubernetes.io/component\":\"gateway\",\"app.kubernetes.io/instance\":\"muster\",\"app.kubernetes.io/name\":\"muster\"},\"name\":\"muster-gateway\",\"namespace\":\"muster\"},\"spec\":{\"parentRefs\":[{\"name\":\"muster-gateway\",\"sectionName\":\"health\"}],\"rules\":[{\"backendRefs\":[{\"group\":\"traefik.io\",\"kind\":\"TraefikService\",\"name\":\"ping@internal\"}]}]}}],\"resource\":\"httproutes\",\"version\":\"v1\"}]}"
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests: {cpu: 10m, memory: 32Mi}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: muster-metallb-setup-058193f7
  namespace: muster
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: setup
    app.kubernetes.io/instance: muster
spec:
  template:
    metadata:
      labels:
        app.kubernetes.io/name: muster
        app.kubernetes.io/component: setup
        app.kubernetes.io/instance: muster
    spec:
      serviceAccountName: muster-metallb-setup
      restartPolicy: OnFailure
      priorityClassName: "system-cluster-critical"
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: apply
          image: "muster.local/muster:local"
          imagePullPolicy: IfNotPresent
          command: [muster-operators, apply]
          args:
            - "{\"owner\":\"muster-metallb-setup\",\"resources\":[{\"group\":\"metallb.io\",\"namespace\":\"muster-metallb\",\"objects\":[{\"apiVersion\":\"metallb.io/v1beta1\",\"kind\":\"IPAddressPool\",\"metadata\":{\"labels\":{\"app.kubernetes.io/component\":\"load-balancer\",\"app.kubernetes.io/instance\":\"muster\",\"app.kubernetes.io/name\":\"muster\"},\"name\":\"default\",\"namespace\":\"muster-metallb\"},\"spec\":{\"addresses\":[\"192.168.88.211-192.168.88.223\"],\"avoidBuggyIPs\":true}}],\"resource\":\"ipaddresspools\",\"version\":\"v1beta1\"},{\"group\":\"metallb.io\",\"namespace\":\"muster-metallb\",\"objects\":[{\"apiVersion\":\"metallb.io/v1beta1\",\"kind\":\"L2Advertisement\",\"metadata\":{\"labels\":{\"app.kubernetes.io/component\":\"load-balancer\",\"app.kubernetes.io/instance\":\"muster\",\"app.kubernetes.io/name\":\"muster\"},\"name\":\"default\",\"namespace\":\"muster-metallb\"},\"spec\":{\"ipAddressPools\":[\"default\"]}}],\"resource\":\"l2advertisements\",\"version\":\"v1beta1\"},{\"group\":\"metallb.io\",\"namespace\":\"muster-metallb\",\"objects\":[],\"resource\":\"bgpadvertisements\",\"version\":\"v1beta1\"},{\"group\":\"metallb.io\",\"namespace\":\"muster-metallb\",\"objects\":[],\"resource\":\"bgppeers\",\"version\":\"v1beta2\"}]}"
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests: {cpu: 10m, memory: 32Mi}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: muster-metallb-ippools
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: load-balancer
    app.kubernetes.io/instance: muster
spec:
  matchConstraints:
    resourceRules:
      - {apiGroups: [muster.sh], apiVersions: ["*"], resources: [ippools], operations: [CREATE, UPDATE]}
  matchConditions:
    - {name: changed, expression: "oldObject == null || object.spec != oldObject.spec"}
  variables:
    - name: ends
      expression: >-
        [object.spec.?first.orValue(object.spec.subnet.split('/')[0]), object.spec.?last.orValue('255.255.255.255')]
        .map(address, address.split('.').map(part, int(part))).map(p, ((p[0] * 256 + p[1]) * 256 + p[2]) * 256 + p[3])
  validations:
    - expression: >-
        variables.ends[0] > 3232258271 || variables.ends[1] < 3232258259 ||
        variables.ends[0] < 3232258259 && !cidr(object.spec.subnet).containsIP('192.168.88.211')
      message: "the pool overlaps the load balancer's addresses 192.168.88.211-192.168.88.223: exclude them with spec.first and spec.last"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: muster-metallb-ippools
  labels:
    app.kubernetes.io/name: muster
    app.kubernetes.io/component: load-balancer
    app.kubernetes.io/instance: muster
spec:
  policyName: muster-metallb-ippools
  validationActions: [Deny]
