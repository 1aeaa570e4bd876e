import { useSearchParams } from 'react-router'

import type { Job } from '../api/client'

// Filter is what the address says, so that a view can be sent to somebody.
export interface Filter {
  text: string
  queue: string
  kind: string
  namespace: string
  reason: string
}

const fields: (keyof Filter)[] = ['text', 'queue', 'kind', 'namespace', 'reason']

export function useFilter(): [Filter, (field: keyof Filter, value: string) => void] {
  const [query, set] = useSearchParams()
  const filter = Object.fromEntries(fields.map((field) => [field, query.get(field) ?? ''])) as unknown as Filter
  const change = (field: keyof Filter, value: string) =>
    set(
      (now) => {
        if (value) now.set(field, value)
        else now.delete(field)
        return now
      },
      { replace: true },
    )
  return [filter, change]
}

export function matches(job: Job, { text, queue, kind, namespace, reason }: Filter): boolean {
  const is = (wanted: string, its: string | undefined) => wanted === '' || wanted === its
  return (
    is(queue, job.effectiveQueue ?? job.queue) && is(kind, job.kind) && is(namespace, job.namespace) && is(reason, job.reason) &&
    (text === '' || `${job.namespace}/${job.name} ${job.message ?? ''} ${job.user ?? ''}`.toLowerCase().includes(text.toLowerCase()))
  )
}

export function valuesOf(jobs: Job[], field: 'queue' | 'kind' | 'namespace' | 'reason'): string[] {
  return [...new Set(jobs.map((job) => job[field] ?? ''))].filter((value) => value !== '').sort()
}
