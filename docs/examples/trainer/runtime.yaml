# A PyTorch runtime for Kubeflow Trainer whose pods start as a gang.
apiVersion: trainer.kubeflow.org/v1alpha1
kind: ClusterTrainingRuntime
metadata:
  name: torch-muster
  labels: {trainer.kubeflow.org/framework: torch}
spec:
  mlPolicy: {numNodes: 1, torch: {}}
  template:
    spec:
      network: {enableDNSHostnames: true, publishNotReadyAddresses: true}
      successPolicy: {operator: All}
      replicatedJobs:
        - name: node
          template:
            metadata:
              labels: {trainer.kubeflow.org/trainjob-ancestor-step: trainer}
              annotations: {muster.sh/start-together: "true"}
            spec:
              completionMode: Indexed
              # An error of the program fails the job, but a preemption does not.
              backoffLimit: 0
              podFailurePolicy:
                rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}]
              template:
                metadata:
                  annotations: {muster.sh/below-minimum: go}
                spec:
                  schedulerName: muster
                  restartPolicy: Never
                  containers:
                    - name: node
                      image: pytorch/pytorch:2.13.0-cuda13.0-cudnn9-runtime
                      terminationMessagePolicy: FallbackToLogsOnError
                      volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
                  volumes: [{name: shared-memory, emptyDir: {medium: Memory}}]
---
# Kubeflow's SDK reads the runtime before it submits a job.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: read-training-runtimes}
rules:
  - {apiGroups: [trainer.kubeflow.org], resources: [clustertrainingruntimes], verbs: [get, list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: read-training-runtimes}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: read-training-runtimes}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:authenticated"}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: read-namespaced-training-runtimes
  labels: {rbac.authorization.k8s.io/aggregate-to-view: "true"}
rules:
  - {apiGroups: [trainer.kubeflow.org], resources: [trainingruntimes], verbs: [get, list]}
