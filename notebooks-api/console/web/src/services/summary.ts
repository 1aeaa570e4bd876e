import { summaryOf } from '../servers/server'
import type { Summary } from '../workload/Header'
import type { Canary, Service, Version } from './queries'

// readyPods formats a value such as 2/3.
export const readyPods = ({ ready }: Service) => ready?.replace('/', ' of ')

export const isScaledToZero = ({ state }: Service) => state === 'Suspended'

export const hasReadyPods = (service: Service) => !isScaledToZero(service) && !service.ready?.startsWith('0/')

export const isReplacingPods = ({ step, steps }: Canary) => step > (steps?.length ?? 0)

export function summarize(service: Service, versions: Version[], now: Date): Summary {
  return summaryOf(sentenceOf(service, versions[0]), detailOf(service), now)
}

function detailOf(service: Service): string | undefined {
  const { canary, cause, message } = service
  if (canary?.failed && isScaledToZero(service)) return `version ${canary.version} failed: ${canary.failed}. Version ${canary.from} starts when you scale the service up`
  if (canary?.failed) return `${canary.failed}. Edit the service to fix the problem, or retry the version`
  // During a healthy step, the message repeats the headline.
  return canary?.stepEnds && !canary.held && !cause ? undefined : message
}

function sentenceOf(service: Service, newest: Version | undefined): string {
  const { canary, state, version, needsAction } = service
  if (isScaledToZero(service)) return `The service is scaled to zero${canary && !canary.failed ? `, except for the canary of version ${canary.version}` : ''}.`
  if (canary) return canarySentence(canary, hasReadyPods(service))
  if (!version) return needsAction ? 'The service cannot start.' : `The service is ${state === 'Queued' ? 'waiting to start' : 'starting'}.`
  if (newest?.outcome === 'RollingOut') return `Version ${newest.number} ${needsAction ? 'cannot replace' : 'is replacing'} version ${version}.`
  if (!hasReadyPods(service)) return `Version ${version} has no ready pod.`
  return `Version ${version} is serving, with ${readyPods(service) ?? 'no'} pods ready.`
}

function canarySentence(canary: Canary, isServing: boolean): string {
  const { version, from, weight, failed, stepEnds } = canary
  if (failed) return `Version ${version} failed and was rolled back to version ${from}.`
  if (isReplacingPods(canary) || (!canary.splits && weight === 100)) return `Version ${version} is replacing version ${from}.`
  if (weight > 0) return `Version ${version} gets ${weight}% of the requests.`
  return `Version ${version} ${stepEnds ? 'runs' : 'is starting'} as a canary, and version ${from} ${isServing ? 'is serving' : 'has no ready pod'}.`
}
