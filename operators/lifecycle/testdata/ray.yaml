# Written by the real operator and a real kubelet for a job whose image is missing.
job:
  apiVersion: ray.io/v1
  kind: RayJob
  metadata:
    creationTimestamp: '2026-12-26T06:48:07Z'
    finalizers:
    - ray.io/rayjob-finalizer
    generation: 2
    labels:
      volcano.sh/queue-name: small
    name: rec-ray
    namespace: default
    uid: c1870ea7-94b8-4be8-b134-9c74aeca527e
  spec:
    backoffLimit: 0
    entrypoint: python main.py
    rayClusterSpec:
      headGroupSpec:
        rayStartParams: {}
        template:
          metadata: {}
          spec:
            containers:
            - image: example.invalid/main:1
              imagePullPolicy: Never
              name: head
              resources:
                requests:
                  cpu: 50m
            nodeSelector:
              kubernetes.io/hostname: node-1
            tolerations:
            - operator: Exists
      workerGroupSpecs:
      - groupName: workers
        maxReplicas: 2147483647
        minReplicas: 0
        numOfHosts: 1
        rayStartParams: {}
        replicas: 1
        scaleStrategy: {}
        template:
          metadata: {}
          spec:
            containers:
            - image: example.invalid/main:1
              imagePullPolicy: Never
              name: worker
              resources:
                requests:
                  cpu: 50m
            nodeSelector:
              kubernetes.io/hostname: node-1
            tolerations:
            - operator: Exists
    submissionMode: K8sJobMode
    ttlSecondsAfterFinished: 0
  status:
    failed: 0
    jobDeploymentStatus: Initializing
    jobId: rec-ray-xr258
    rayClusterName: rec-ray-9q7n6
    rayClusterStatus:
      desiredCPU: '0'
      desiredGPU: '0'
      desiredMemory: '0'
      desiredTPU: '0'
      head: {}
    rayJobInfo: {}
    startTime: '2026-12-26T06:48:07Z'
    succeeded: 0
pod:
  apiVersion: v1
  kind: Pod
  metadata:
    annotations:
      ray.io/ft-enabled: 'false'
      scheduling.k8s.io/group-name: ray-rec-ray-pg
      volcano.sh/task-spec: headgroup
    creationTimestamp: '2026-12-26T06:48:08Z'
    generateName: rec-ray-9q7n6-head-
    generation: 1
    labels:
      app.kubernetes.io/created-by: kuberay-operator
      app.kubernetes.io/name: kuberay
      ray.io/cluster: rec-ray-9q7n6
      ray.io/group: headgroup
      ray.io/identifier: rec-ray-9q7n6-head
      ray.io/is-ray-node: 'yes'
      ray.io/node-type: head
      volcano.sh/queue-name: small
    name: rec-ray-9q7n6-head-hdkgn
    namespace: default
    ownerReferences:
    - apiVersion: ray.io/v1
      blockOwnerDeletion: true
      controller: true
      kind: RayCluster
      name: rec-ray-9q7n6
      uid: 96f5d801-5bbf-481b-bb13-a55c4df957c4
    uid: 5149edd8-8a0c-46ec-8e5c-5c11e89dd80a
  spec:
    containers:
    - image: example.invalid/main:1
      name: head
    nodeName: node-1
    schedulerName: volcano
  status:
    conditions:
    - lastProbeTime: null
      lastTransitionTime: '2026-12-26T06:48:10Z'
      observedGeneration: 1
      status: 'True'
      type: PodReadyToStartContainers
    - lastProbeTime: null
      lastTransitionTime: '2026-12-26T06:48:08Z'
      observedGeneration: 1
      status: 'True'
      type: Initialized
    - lastProbeTime: null
      lastTransitionTime: '2026-12-26T06:48:08Z'
      message: 'containers with unready status: [head]'
      observedGeneration: 1
      reason: ContainersNotReady
      status: 'False'
      type: Ready
    - lastProbeTime: null
      lastTransitionTime: '2026-12-26T06:48:08Z'
      message: 'containers with unready status: [head]'
      observedGeneration: 1
      reason: ContainersNotReady
      status: 'False'
      type: ContainersReady
    - lastProbeTime: null
      lastTransitionTime: '2026-12-26T06:48:08Z'
      observedGeneration: 1
      status: 'True'
      type: PodScheduled
    containerStatuses:
    - name: head
      state:
        waiting:
          message: Container image "example.invalid/main:1" is not present with pull policy of Never
          reason: ErrImageNeverPull
    phase: Pending
