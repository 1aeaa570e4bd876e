apiVersion: v2
name: muster
description: A batch platform for Kubernetes with gang scheduling, queues, and operators for Spark and TensorFlow jobs.
type: application
version: 0.2.0
appVersion: "0.2.0"
kubeVersion: ">= 1.34.0-0 < 1.38.0-0"
home: https://muster.sh
