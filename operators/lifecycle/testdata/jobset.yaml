# Written by the real operator and a real kubelet for a job whose image is missing.
job:
  apiVersion: jobset.x-k8s.io/v1alpha2
  kind: JobSet
  metadata:
    creationTimestamp: '2026-12-26T06:48:09Z'
    generation: 1
    name: rec-jobset
    namespace: default
    uid: 9b58d79b-17e7-4558-81d7-0fa2108193d7
  spec:
    network:
      enableDNSHostnames: true
      publishNotReadyAddresses: true
    replicatedJobs:
    - groupName: default
      name: worker
      replicas: 2
      template:
        metadata: {}
        spec:
          completionMode: Indexed
          template:
            metadata:
              annotations:
                muster.sh/gang-members: '2'
              labels:
                muster.sh/queue: small
            spec:
              containers:
              - image: example.invalid/main:1
                imagePullPolicy: Never
                name: main
                resources:
                  requests:
                    cpu: 50m
              nodeSelector:
                kubernetes.io/hostname: node-1
              restartPolicy: Never
              schedulerName: muster
              tolerations:
              - operator: Exists
    startupPolicy:
      startupPolicyOrder: AnyOrder
    successPolicy:
      operator: All
  status:
    replicatedJobsStatus:
    - active: 2
      failed: 0
      name: worker
      ready: 0
      succeeded: 0
      suspended: 0
    restarts: 0
pod:
  apiVersion: v1
  kind: Pod
  metadata:
    annotations:
      batch.kubernetes.io/job-completion-index: '0'
      jobset.sigs.k8s.io/global-replicas: '2'
      jobset.sigs.k8s.io/group-name: default
      jobset.sigs.k8s.io/group-replicas: '2'
      jobset.sigs.k8s.io/job-global-index: '0'
      jobset.sigs.k8s.io/job-group-index: '0'
      jobset.sigs.k8s.io/job-index: '0'
      jobset.sigs.k8s.io/job-key: e405645bdd0074b767ed5830543610f2215b821b
      jobset.sigs.k8s.io/jobset-name: rec-jobset
      jobset.sigs.k8s.io/jobset-uid: 9b58d79b-17e7-4558-81d7-0fa2108193d7
      jobset.sigs.k8s.io/replicatedjob-name: worker
      jobset.sigs.k8s.io/replicatedjob-replicas: '2'
      jobset.sigs.k8s.io/restart-attempt: '0'
      muster.sh/gang-members: '2'
    creationTimestamp: '2026-12-26T06:48:09Z'
    finalizers:
    - batch.kubernetes.io/job-tracking
    generateName: rec-jobset-worker-0-0-
    generation: 1
    labels:
      batch.kubernetes.io/controller-uid: c7dea9d9-938b-4a1b-a9a9-99a50af80d01
      batch.kubernetes.io/job-completion-index: '0'
      batch.kubernetes.io/job-name: rec-jobset-worker-0
      controller-uid: c7dea9d9-938b-4a1b-a9a9-99a50af80d01
      job-name: rec-jobset-worker-0
      jobset.sigs.k8s.io/global-replicas: '2'
      jobset.sigs.k8s.io/group-name: default
      jobset.sigs.k8s.io/group-replicas: '2'
      jobset.sigs.k8s.io/job-global-index: '0'
      jobset.sigs.k8s.io/job-group-index: '0'
      jobset.sigs.k8s.io/job-index: '0'
      jobset.sigs.k8s.io/job-key: e405645bdd0074b767ed5830543610f2215b821b
      jobset.sigs.k8s.io/jobset-name: rec-jobset
      jobset.sigs.k8s.io/jobset-uid: 9b58d79b-17e7-4558-81d7-0fa2108193d7
      jobset.sigs.k8s.io/replicatedjob-name: worker
      jobset.sigs.k8s.io/replicatedjob-replicas: '2'
      jobset.sigs.k8s.io/restart-attempt: '0'
      muster.sh/queue: small
    name: rec-jobset-worker-0-0-gk8j5
    namespace: default
    ownerReferences:
    - apiVersion: batch/v1
      blockOwnerDeletion: true
      controller: true
      kind: Job
      name: rec-jobset-worker-0
      uid: c7dea9d9-938b-4a1b-a9a9-99a50af80d01
    uid: bc669f4b-4b77-428c-bbf1-9035877b4d9e
  spec:
    containers:
    - image: example.invalid/main:1
      name: main
    nodeName: node-1
    schedulerName: muster
  status:
    conditions:
    - lastProbeTime: null
      lastTransitionTime: '2026-12-26T06:48:11Z'
      observedGeneration: 1
      status: 'True'
      type: PodReadyToStartContainers
    - lastProbeTime: null
      lastTransitionTime: '2026-12-26T06:48:09Z'
      observedGeneration: 1
      status: 'True'
      type: Initialized
    - lastProbeTime: null
      lastTransitionTime: '2026-12-26T06:48:09Z'
      message: 'containers with unready status: [main]'
      observedGeneration: 1
      reason: ContainersNotReady
      status: 'False'
      type: Ready
    - lastProbeTime: null
      lastTransitionTime: '2026-12-26T06:48:09Z'
      message: 'containers with unready status: [main]'
      observedGeneration: 1
      reason: ContainersNotReady
      status: 'False'
      type: ContainersReady
    - lastProbeTime: null
      lastTransitionTime: '2026-12-26T06:48:09Z'
      observedGeneration: 1
      status: 'True'
      type: PodScheduled
    containerStatuses:
    - name: main
      state:
        waiting:
          message: Container image "example.invalid/main:1" is not present with pull policy of Never
          reason: ErrImageNeverPull
    phase: Pending
