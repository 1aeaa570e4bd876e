import { useMutation, useQueryClient } from '@tanstack/react-query'

import type { components } from '../api/schema'
import { capitalize } from '../format/text'
import { formatMessage } from '../format/time'
import type { Mark } from '../ui/Cell'
import type { Summary } from '../workload/Header'

// A server is a service or a VM: a workload that runs until it is stopped.
export type Server = components['schemas']['Service' | 'VM']

export type Collection = 'services' | 'vms'

export const pollInterval = 3000

// paramsOf addresses the server that the user sees. The UID excludes a newer server with the same name.
export function paramsOf({ id, uid }: Server, query?: Record<string, string | number | boolean>) {
  return { params: { path: { id }, query: { uid, ...query } } }
}

// useChange returns a mutation that reloads a collection and the tabs of its workloads, even after a failure.
export function useChange<Result, Input = void>(collection: Collection, change: (input: Input) => Promise<Result>) {
  const client = useQueryClient()
  return useMutation({
    mutationFn: change,
    onSettled: () => {
      void client.invalidateQueries({ queryKey: [collection] })
      void client.invalidateQueries({ queryKey: ['workload', collection] })
    },
  })
}

export function markOf({ state, needsAction }: Server): Mark {
  if (needsAction || state === 'Failed') return 'error'
  if (state === 'Running') return 'has'
  return state === 'Suspended' ? 'free' : 'wants'
}

// summaryOf returns a headline, with a status message as its detail.
export function summaryOf(sentence: string, message: string | undefined, now: Date): Summary {
  return message ? { sentence, detail: capitalize(formatMessage(message, now)).replace(/\.?$/, '.') } : { sentence }
}
