// The manifests of the workloads that several tests create.

function jobSpec(command: string[], pods: number) {
  const container = { name: 'main', image: 'trainer:1', command, ports: [{ name: 'board', containerPort: 6006 }], resources: { requests: { cpu: '10m' } } }
  return { parallelism: pods, completions: pods, template: { spec: { restartPolicy: 'Never', containers: [container] } } }
}

export function job(name: string, { command = ['train'], pods = 2 } = {}) {
  return { apiVersion: 'batch/v1', kind: 'Job', metadata: { name }, spec: jobSpec(command, pods) }
}

export function schedule(name: string) {
  return { apiVersion: 'batch/v1', kind: 'CronJob', metadata: { name }, spec: { schedule: '0 2 1 1 *', jobTemplate: { spec: jobSpec(['report'], 1) } } }
}
