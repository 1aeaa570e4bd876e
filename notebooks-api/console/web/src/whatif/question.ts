import { type Forecast, api, dataOf } from '../api/client'
import { memoryPerGPU } from '../format/amounts'

// Question describes a hypothetical gang.
export interface Question {
  workers: number
  gpus: number
  // gpuMemory is the GiB on each GPU, or 0 for whole GPUs.
  gpuMemory: number
  cpus: number
  memory: number
  queue: string
  namespace: string
  // flavors lists the accepted flavors in order, separated by commas. An empty list accepts all nodes.
  flavors: string
}

// fetchForecast submits the job as a dry run and returns its start estimate. Nothing is created.
export async function fetchForecast(q: Question, signal: AbortSignal): Promise<Forecast | undefined> {
  const share = q.gpuMemory > 0 && { [memoryPerGPU]: `${q.gpuMemory}Gi` }
  const amounts = { cpu: String(q.cpus), memory: `${q.memory}Gi`, ...(q.gpus > 0 && { 'nvidia.com/gpu': String(q.gpus), ...share }) }
  const annotations = { 'muster.sh/gang-members': String(q.workers), ...(q.flavors && { 'muster.sh/flavors': q.flavors }) }
  const job = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { generateName: 'what-if-', namespace: q.namespace },
    spec: {
      parallelism: q.workers,
      completions: q.workers,
      template: {
        metadata: { annotations, ...(q.queue && { labels: { 'muster.sh/queue': q.queue } }) },
        spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'none', resources: { requests: amounts, limits: amounts } }] },
      },
    },
  }
  return dataOf(await api.POST('/v1/jobs', { params: { query: { dryRun: 'All' } }, body: job as never, signal })).forecast
}

// shapes returns alternative job sizes: the same resources split across more or fewer workers, or half as many workers.
export function shapes(q: Question): Question[] {
  const split = (factor: number): Question => ({ ...q, workers: q.workers * factor, gpus: q.gpus / factor, cpus: q.cpus / factor, memory: q.memory / factor })
  const isValid = (o: Question) => Number.isInteger(o.gpus) && Number.isInteger(o.workers) && o.workers >= 1 && o.cpus >= 0.1 && o.memory >= 0.1
  return [split(2), split(4), split(1 / 2), { ...q, workers: Math.ceil(q.workers / 2) }].filter((o) => isValid(o) && o.workers !== q.workers)
}
