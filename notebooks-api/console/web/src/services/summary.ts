import { capitalize } from '../format/text'
import { formatMessage } from '../format/time'
import type { Summary } from '../workload/Header'
import type { Canary, Service, Version } from './queries'

// readyPods formats a value such as 2/3.
export const readyPods = ({ ready }: Service) => ready?.replace('/', ' of ')

export const isReplacingPods = ({ step, steps }: Canary) => step > (steps?.length ?? 0)

export function summarize(service: Service, versions: Version[], now: Date): Summary {
  const { canary, message } = service
  const detail = canary?.failed ? `${canary.failed}. Edit the service to fix the problem, or retry the version` : message
  return { sentence: sentenceOf(service, versions[0]), ...(detail && { detail: `${capitalize(formatMessage(detail, now)).replace(/\.$/, '')}.` }) }
}

function sentenceOf(service: Service, newest: Version | undefined): string {
  const { canary, state, version, needsAction } = service
  if (canary) return canarySentence(canary)
  if (state === 'Suspended') return 'The service is scaled to zero.'
  if (!version) return needsAction ? 'The service cannot start.' : `The service is ${state === 'Queued' ? 'waiting to start' : 'starting'}.`
  if (newest?.outcome === 'RollingOut') return `Version ${newest.number} ${needsAction ? 'cannot replace' : 'is replacing'} version ${version}.`
  if (service.ready?.startsWith('0/')) return `Version ${version} has no ready pod.`
  return `Version ${version} is serving, with ${readyPods(service) ?? 'no'} pods ready.`
}

function canarySentence(canary: Canary): string {
  const { version, from, weight, failed, stepEnds } = canary
  if (failed) return `Version ${version} failed and was rolled back to version ${from}.`
  if (isReplacingPods(canary) || (!canary.splits && weight === 100)) return `Version ${version} is replacing version ${from}.`
  if (weight > 0) return `Version ${version} gets ${weight}% of the requests.`
  return `Version ${version} ${stepEnds ? 'runs' : 'is starting'} as a canary, and version ${from} is serving.`
}
