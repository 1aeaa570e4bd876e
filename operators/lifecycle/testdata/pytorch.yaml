# Written by the real operator and a real kubelet for a job whose image is missing.
job:
  apiVersion: kubeflow.org/v1
  kind: PyTorchJob
  metadata:
    annotations:
      scheduling.volcano.sh/queue-name: small
    creationTimestamp: '2026-12-26T06:48:04Z'
    generation: 1
    name: rec-pytorch
    namespace: default
    uid: 73028b61-ee52-4a8c-873d-7df003ee6833
  spec:
    pytorchReplicaSpecs:
      Master:
        replicas: 1
        template:
          spec:
            containers:
            - image: example.invalid/main:1
              imagePullPolicy: Never
              name: pytorch
              resources:
                requests:
                  cpu: 50m
            nodeSelector:
              kubernetes.io/hostname: node-1
            tolerations:
            - operator: Exists
      Worker:
        replicas: 1
        template:
          spec:
            containers:
            - image: example.invalid/main:1
              imagePullPolicy: Never
              name: pytorch
              resources:
                requests:
                  cpu: 50m
            nodeSelector:
              kubernetes.io/hostname: node-1
            tolerations:
            - operator: Exists
    runPolicy:
      schedulingPolicy:
        queue: small
      suspend: false
  status:
    conditions:
    - lastTransitionTime: '2026-12-26T06:48:04Z'
      lastUpdateTime: '2026-12-26T06:48:04Z'
      message: PyTorchJob rec-pytorch is created.
      reason: PyTorchJobCreated
      status: 'True'
      type: Created
    lastReconcileTime: '2026-12-26T06:48:05Z'
    replicaStatuses:
      Master:
        selector: training.kubeflow.org/job-name=rec-pytorch,training.kubeflow.org/operator-name=pytorchjob-controller,training.kubeflow.org/replica-type=master
      Worker:
        selector: training.kubeflow.org/job-name=rec-pytorch,training.kubeflow.org/operator-name=pytorchjob-controller,training.kubeflow.org/replica-type=worker
    startTime: '2026-12-26T06:48:05Z'
pod:
  apiVersion: v1
  kind: Pod
  metadata:
    creationTimestamp: '2026-12-26T06:48:05Z'
    generation: 1
    labels:
      scheduling.x-k8s.io/pod-group: rec-pytorch
      training.kubeflow.org/job-name: rec-pytorch
      training.kubeflow.org/job-role: master
      training.kubeflow.org/operator-name: pytorchjob-controller
      training.kubeflow.org/replica-index: '0'
      training.kubeflow.org/replica-type: master
    name: rec-pytorch-master-0
    namespace: default
    ownerReferences:
    - apiVersion: kubeflow.org/v1
      blockOwnerDeletion: true
      controller: true
      kind: PyTorchJob
      name: rec-pytorch
      uid: 73028b61-ee52-4a8c-873d-7df003ee6833
    uid: 5cad3358-fdfd-4040-acc6-9b797b7c6ea1
  spec:
    containers:
    - image: example.invalid/main:1
      name: pytorch
    nodeName: node-1
    schedulerName: muster
  status:
    conditions:
    - lastProbeTime: null
      lastTransitionTime: '2026-12-26T06:48:06Z'
      observedGeneration: 1
      status: 'True'
      type: PodReadyToStartContainers
    - lastProbeTime: null
      lastTransitionTime: '2026-12-26T06:48:05Z'
      observedGeneration: 1
      status: 'True'
      type: Initialized
    - lastProbeTime: null
      lastTransitionTime: '2026-12-26T06:48:05Z'
      message: 'containers with unready status: [pytorch]'
      observedGeneration: 1
      reason: ContainersNotReady
      status: 'False'
      type: Ready
    - lastProbeTime: null
      lastTransitionTime: '2026-12-26T06:48:05Z'
      message: 'containers with unready status: [pytorch]'
      observedGeneration: 1
      reason: ContainersNotReady
      status: 'False'
      type: ContainersReady
    - lastProbeTime: null
      lastTransitionTime: '2026-12-26T06:48:05Z'
      observedGeneration: 1
      status: 'True'
      type: PodScheduled
    containerStatuses:
    - name: pytorch
      state:
        waiting:
          message: Container image "example.invalid/main:1" is not present with pull policy of Never
          reason: ErrImageNeverPull
    phase: Pending
