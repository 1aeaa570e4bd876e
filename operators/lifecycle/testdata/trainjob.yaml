# Written by the real operator and a real kubelet for a job whose image is missing.
job:
  apiVersion: trainer.kubeflow.org/v1alpha1
  kind: TrainJob
  metadata:
    creationTimestamp: '2027-01-05T08:12:20Z'
    generation: 1
    labels:
      muster.sh/queue: small
    name: rec-trainjob
    namespace: default
    uid: 8c281da2-4717-46be-8c78-a8a5c9fb7d81
  spec:
    managedBy: trainer.kubeflow.org/trainjob-controller
    runtimePatches:
    - manager: muster.sh/submit
      trainingRuntimeSpec:
        template:
          metadata:
            annotations:
              scheduling.volcano.sh/queue-name: small
          spec:
            replicatedJobs:
            - name: node
              template:
                spec:
                  template:
                    metadata:
                      labels:
                        muster.sh/queue: small
    runtimeRef:
      apiGroup: trainer.kubeflow.org
      kind: ClusterTrainingRuntime
      name: torch-muster
    suspend: false
    trainer:
      command:
      - sleep
      - '600'
      numNodes: 2
      resourcesPerNode:
        requests:
          cpu: '1'
  status:
    jobsStatus:
    - active: 1
      failed: 0
      name: node
      ready: 0
      succeeded: 0
      suspended: 0
pod:
  apiVersion: v1
  kind: Pod
  metadata:
    annotations:
      batch.kubernetes.io/job-completion-index: '0'
      jobset.sigs.k8s.io/global-replicas: '1'
      jobset.sigs.k8s.io/group-name: default
      jobset.sigs.k8s.io/group-replicas: '1'
      jobset.sigs.k8s.io/job-global-index: '0'
      jobset.sigs.k8s.io/job-group-index: '0'
      jobset.sigs.k8s.io/job-index: '0'
      jobset.sigs.k8s.io/job-key: aefead94e5cb0cc65fddc9f1d9d8bd4d6dc6cf54
      jobset.sigs.k8s.io/jobset-name: rec-trainjob
      jobset.sigs.k8s.io/jobset-uid: 735031dd-3562-4362-ae63-18af8ad56358
      jobset.sigs.k8s.io/replicatedjob-name: node
      jobset.sigs.k8s.io/replicatedjob-replicas: '1'
      jobset.sigs.k8s.io/restart-attempt: '0'
      muster.sh/below-minimum: go
      scheduler.muster.sh/charged-to: 696b31ca-d177-4505-beb4-18fbeacf099a/small
    creationTimestamp: '2027-01-05T08:12:20Z'
    finalizers:
    - batch.kubernetes.io/job-tracking
    generateName: rec-trainjob-node-0-0-
    generation: 1
    labels:
      batch.kubernetes.io/controller-uid: 31a69557-2d59-457f-8413-11becb25d0b2
      batch.kubernetes.io/job-completion-index: '0'
      batch.kubernetes.io/job-name: rec-trainjob-node-0
      controller-uid: 31a69557-2d59-457f-8413-11becb25d0b2
      job-name: rec-trainjob-node-0
      jobset.sigs.k8s.io/global-replicas: '1'
      jobset.sigs.k8s.io/group-name: default
      jobset.sigs.k8s.io/group-replicas: '1'
      jobset.sigs.k8s.io/job-global-index: '0'
      jobset.sigs.k8s.io/job-group-index: '0'
      jobset.sigs.k8s.io/job-index: '0'
      jobset.sigs.k8s.io/job-key: aefead94e5cb0cc65fddc9f1d9d8bd4d6dc6cf54
      jobset.sigs.k8s.io/jobset-name: rec-trainjob
      jobset.sigs.k8s.io/jobset-uid: 735031dd-3562-4362-ae63-18af8ad56358
      jobset.sigs.k8s.io/replicatedjob-name: node
      jobset.sigs.k8s.io/replicatedjob-replicas: '1'
      jobset.sigs.k8s.io/restart-attempt: '0'
      muster.sh/queue: small
    name: rec-trainjob-node-0-0-v6bw6
    namespace: default
    ownerReferences:
    - apiVersion: batch/v1
      blockOwnerDeletion: true
      controller: true
      kind: Job
      name: rec-trainjob-node-0
      uid: 31a69557-2d59-457f-8413-11becb25d0b2
    uid: 696b31ca-d177-4505-beb4-18fbeacf099a
  spec:
    containers:
    - image: example.invalid/main:1
      name: node
    nodeName: node-1
    schedulerName: muster
  status:
    conditions:
    - lastProbeTime: null
      lastTransitionTime: '2027-01-05T08:12:32Z'
      observedGeneration: 1
      status: 'True'
      type: PodReadyToStartContainers
    - lastProbeTime: null
      lastTransitionTime: '2027-01-05T08:12:20Z'
      observedGeneration: 1
      status: 'True'
      type: Initialized
    - lastProbeTime: null
      lastTransitionTime: '2027-01-05T08:12:20Z'
      message: 'containers with unready status: [node]'
      observedGeneration: 1
      reason: ContainersNotReady
      status: 'False'
      type: Ready
    - lastProbeTime: null
      lastTransitionTime: '2027-01-05T08:12:20Z'
      message: 'containers with unready status: [node]'
      observedGeneration: 1
      reason: ContainersNotReady
      status: 'False'
      type: ContainersReady
    - lastProbeTime: null
      lastTransitionTime: '2027-01-05T08:12:20Z'
      observedGeneration: 1
      status: 'True'
      type: PodScheduled
    containerStatuses:
    - name: node
      state:
        waiting:
          message: Container image "example.invalid/main:1" is not present with pull policy of Never
          reason: ErrImageNeverPull
    phase: Pending
