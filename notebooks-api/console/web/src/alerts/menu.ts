// The metrics that a rule can watch. They mirror the Go package workloadmetrics.
// The Go test TestAlertFormMatchesTheServer reads this file, and needs one line for each metric.

import { type Kind, kinds } from '../api/kinds'

// kindNamed returns the kind with a short name or a Kubernetes name. A manifest can also have an alias, such as svc.
// An alias becomes a kind of its own, so that editing the rule keeps its target.
export function kindNamed(text = ''): Kind | undefined {
  if (!text) return undefined
  return kinds.find(({ name, api }) => text === name || text === api) ?? { name: text, api: text, title: text, caption: text, type: 'server' }
}

export interface Metric {
  name: string
  title: string
  // A metric has a value for each pod or for each service. An event either lasts or is momentary.
  type: 'pod' | 'service' | 'lasting' | 'momentary'
  // examples are thresholds, or durations for a lasting event.
  examples?: string
  // hint explains how a threshold is read.
  hint?: string
  appliesTo?: (kind: Kind) => boolean
}

const isService = ({ name }: Kind) => name === 'service'
const isVM = ({ name }: Kind) => name === 'vm'
const runsJobs = ({ type }: Kind) => type !== 'server'

const ofLimit = 'A percentage refers to a pod’s limit, or to its request if the pod has no limit.'
const inPercent = 'The threshold is a percentage: 5 means 5%, and 0.05 means 0.05%.'

export const memory: Metric = { name: 'memory', title: 'memory use', type: 'pod', examples: '80% or 2Gi', hint: ofLimit }

const metrics: Metric[] = [
  memory,
  { name: 'cpu', title: 'CPU use', type: 'pod', examples: '80% or 500m', hint: ofLimit },
  { name: 'cpuThrottling', title: 'CPU throttling', type: 'pod', examples: '25%', hint: inPercent },
  { name: 'networkReceive', title: 'received bytes per second', type: 'pod', examples: '10Mi' },
  { name: 'networkTransmit', title: 'sent bytes per second', type: 'pod', examples: '10Mi' },
  { name: 'disk', title: 'disk use', type: 'pod', examples: '90% or 20Gi' },
  { name: 'gpu', title: 'GPU utilization', type: 'pod', examples: '5%', hint: inPercent },
  { name: 'gpuMemory', title: 'GPU memory use', type: 'pod', examples: '90% or 30Gi' },
  { name: 'restarts', title: 'restarts in 10 minutes', type: 'pod', examples: '3' },
  { name: 'requestRate', title: 'requests per second', type: 'service', examples: '100', appliesTo: isService },
  { name: 'errorRate', title: 'error rate', type: 'service', examples: '1%', hint: inPercent, appliesTo: isService },
  { name: 'latency', title: 'latency (95th percentile)', type: 'service', examples: '300ms', hint: 'The threshold needs a unit, such as 300ms or 2s.', appliesTo: isService },
  { name: 'jobFailed', title: 'a failure', type: 'momentary', appliesTo: runsJobs },
  { name: 'jobWaiting', title: 'the waiting time', type: 'lasting', examples: '30m', appliesTo: runsJobs },
  { name: 'vmDown', title: 'the downtime', type: 'lasting', examples: '5m', appliesTo: isVM },
  { name: 'serviceDown', title: 'the time without a ready pod', type: 'lasting', examples: '5m', appliesTo: isService },
  { name: 'rolloutAborted', title: 'a failed or aborted rollout', type: 'momentary', appliesTo: isService },
]

// metricsOf returns the metrics that apply to a kind. Without a kind, all metrics apply.
export const metricsOf = (kind: Kind | undefined) => metrics.filter(({ appliesTo }) => !kind || (appliesTo?.(kind) ?? true))

export const metricNamed = (text = '') => metrics.find(({ name }) => name === text) ?? memory

export const hasThreshold = ({ type }: Metric) => type === 'pod' || type === 'service'
