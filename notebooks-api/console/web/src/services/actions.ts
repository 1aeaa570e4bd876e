import { api } from '../api/client'
import type { Action } from '../servers/ActionDialog'
import { paramsOf } from '../servers/server'
import type { Canary, Service, Version } from './queries'

// seen makes the server refuse an action if a version was deployed, served or rolled back since the page was loaded.
const seen = (service: Service, query?: { to: number } | { step: number }) => paramsOf(service, { revision: service.revision, ...query })

export const promote = (service: Service, { version, from, failed }: Canary): Action => ({
  label: 'Promote',
  question: `Promote version ${version} of ${service.name}?`,
  consequence: `${failed ? `Version ${version} has failed as a canary. ` : ''}It replaces version ${from} now, without further steps or checks. To undo this, roll back.`,
  danger: Boolean(failed),
  run: () => api.POST('/v1/services/{id}:promote', seen(service)),
})

export function promoteStep(service: Service, { version, from, step, steps, splits }: Canary): Action {
  const next = steps?.[step]
  const effect = splits && next ? `gets ${next}% of the requests` : `replaces the pods of version ${from}`
  return {
    label: 'Next step',
    question: `End step ${step} of ${service.name} now?`,
    consequence: `Version ${version} then ${effect}, even if its check has no result yet.`,
    run: () => api.POST('/v1/services/{id}:promote-step', seen(service, { step })),
  }
}

export const abort = (service: Service, { version, from }: Canary): Action => ({
  label: 'Abort',
  question: `Abort the rollout of version ${version} of ${service.name}?`,
  consequence: `Version ${from} gets all requests, and its settings are restored. The pods of version ${version} are deleted.`,
  danger: true,
  run: () => api.POST('/v1/services/{id}:abort', seen(service)),
})

export const retry = (service: Service, version: number): Action => ({
  label: 'Retry',
  question: `Retry version ${version} of ${service.name}?`,
  consequence: 'The rollout starts again from the first step, with new pods.',
  run: () => api.POST('/v1/services/{id}:retry', seen(service)),
})

export function rollBack(service: Service, { number, image, outcome }: Version): Action {
  const unproven = outcome === 'Failed' || outcome === 'Aborted' || outcome === 'Superseded'
  return {
    label: unproven ? 'Serve anyway' : 'Roll back',
    question: unproven ? `Serve version ${number} of ${service.name}, although its rollout did not finish?` : `Roll back ${service.name} to version ${number}?`,
    consequence: `All pods then run ${image} with the command, variables, files, CPU and memory of version ${number}, without canary steps. The number of pods, the queue, the hosts and the content of volumes do not change.`,
    danger: true,
    run: () => api.POST('/v1/services/{id}:rollback', seen(service, { to: number })),
  }
}

export const remove = (service: Service, onDeleted: () => void): Action => ({
  label: 'Delete',
  question: `Delete service ${service.name}?`,
  consequence: 'The service stops serving requests. Its pods, its versions and the Secrets that were created only for it are deleted. This cannot be undone.',
  danger: true,
  run: () => api.DELETE('/v1/services/{id}', paramsOf(service)).then(onDeleted),
})
