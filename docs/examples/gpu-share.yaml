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
          image: nvidia/cuda:12.8.1-base-ubuntu24.04
          command: [nvidia-smi, -L]
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits:
              nvidia.com/gpu: 1
              muster.sh/memory-per-gpu: 10Gi
