apiVersion: muster.sh/v1alpha1
kind: Flavor
metadata:
  name: h100-spot
spec:
  nodeLabels:
    nvidia.com/gpu.product: NVIDIA-H100-80GB-HBM3
    node-type: spot
