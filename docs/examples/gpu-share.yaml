# Four pods that each use 10 GiB of one GPU. Submit this file with "muster submit -f".
apiVersion: batch/v1
kind: Job
metadata:
  name: gpu-share
spec:
  parallelism: 4
  completions: 4
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: main
          image: busybox:1.37
          command: [sh, -c, 'echo "GPU share: $MUSTER_GPU_MEMORY_MIB MiB"']
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits:
              nvidia.com/gpu: 1
              muster.sh/memory-per-gpu: 10Gi
