import type { Manifest } from './manifest'

const container = (name: string) => ({ name, resources: { requests: { cpu: '1', memory: '1Gi' }, limits: { memory: '1Gi' } } })

// blank holds the manifest that each form starts with.
export const blank = {
  container: {
    apiVersion: 'batch/v1', kind: 'Job', metadata: {},
    spec: { parallelism: 1, completions: 1, completionMode: 'Indexed', backoffLimit: 0, template: { spec: { restartPolicy: 'Never', containers: [container('main')] } } },
  },
  spark: {
    apiVersion: 'sparkoperator.k8s.io/v1beta2', kind: 'SparkApplication', metadata: {},
    spec: {
      type: 'Python', mode: 'cluster', image: 'docker.io/library/spark:4.0.4', sparkVersion: '4.0.4',
      driver: { cores: 1, memory: '1g' }, executor: { instances: 2, cores: 1, memory: '1g' },
    },
  },
  tensorflow: {
    apiVersion: 'kubeflow.org/v1', kind: 'TFJob', metadata: {},
    spec: { tfReplicaSpecs: { Worker: { replicas: 2, restartPolicy: 'ExitCode', template: { spec: { containers: [container('tensorflow')] } } } } },
  },
} satisfies Record<string, Manifest>
