import { useSearchParams } from 'react-router'

import type { JobQuery } from './queries'

const fields = ['text', 'namespace', 'queue', 'user', 'kind', 'state', 'reason', 'since', 'schedule'] as const

// Filter is the job filter. It is stored in the URL, so that users can share a view.
export type Filter = Record<(typeof fields)[number], string>

export type Sort = NonNullable<JobQuery['sort']>

// In the default order, the table groups jobs by state.
export const defaultSort: Sort = 'state'

export const noFilter = Object.fromEntries(fields.map((field) => [field, ''])) as Filter

export function useFilter() {
  const [params, set] = useSearchParams()
  const filter = Object.fromEntries(fields.map((field) => [field, params.get(field) ?? ''])) as Filter
  const change = (values: Partial<Filter & { sort: string }>) => {
    const next = new URLSearchParams(location.search) // params can lag behind a change that was made just before.
    for (const [field, value] of Object.entries(values)) {
      if (value) next.set(field, value)
      else next.delete(field)
    }
    set(next, { replace: true })
  }
  return { filter, sort: (params.get('sort') ?? defaultSort) as Sort, change }
}

export function isFiltered(filter: Filter): boolean {
  return fields.some((field) => filter[field] !== '')
}

// queryOf returns the request parameters of a filter. The server validates the values.
export function queryOf({ text, ...filter }: Filter): JobQuery {
  return Object.fromEntries(Object.entries({ ...filter, search: text.trim() }).filter(([, value]) => value !== ''))
}
