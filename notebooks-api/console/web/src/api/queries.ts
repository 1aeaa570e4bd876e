import { queryOptions } from '@tanstack/react-query'

import { withDeleted } from '../jobs/queries'
import { Problem, type Queue, type Report, api, dataOf } from './client'

export const jobQuery = (id: string) =>
  queryOptions({
    queryKey: ['job', id],
    queryFn: ({ signal }) => withDeleted(async (query) => dataOf(await api.GET('/v1/jobs/{id}', { params: { path: { id }, query }, signal }))),
    refetchInterval: 3000,
  })

// gangQuery queries the scheduler's record of a job. The result is null if no record is available.
export const gangQuery = (id: string, isQueued: boolean) =>
  queryOptions({
    queryKey: ['gang', id],
    queryFn: async ({ signal }) => {
      try {
        return dataOf(await api.GET('/v1/jobs/{id}/explain', { params: { path: { id } }, signal }))
      } catch (error) {
        if (error instanceof Problem && [403, 404, 409].includes(error.status)) return null
        throw error
      }
    },
    refetchInterval: isQueued ? 3000 : 30_000,
  })

export const me = queryOptions({
  queryKey: ['me'],
  queryFn: async ({ signal }) => dataOf(await api.GET('/v1/me', { signal })),
  staleTime: 60_000,
})

// Pool holds all queues and the total capacity that they share.
export interface Pool {
  items: Queue[]
  total: Record<string, string>
  // unavailable is the part of total that is unused on nodes that are cordoned or not ready.
  unavailable: Record<string, string>
}

export const pool = queryOptions({
  queryKey: ['queues'],
  queryFn: async ({ signal }) => {
    const { items, total, unavailable } = dataOf(await api.GET('/v1/queues', { signal }))
    return { items: items ?? [], total: total ?? {}, unavailable: unavailable ?? {} } satisfies Pool
  },
  refetchInterval: 5000,
})

export const allQueues = queryOptions({ ...pool, select: ({ items }: Pool) => items })

export type By = Report['by']

export const usageQuery = (by: By, since: string, until: string, flavor = '') =>
  queryOptions({
    queryKey: ['usage', by, since, until, flavor],
    // The response is a string only when CSV is requested.
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/usage', { params: { query: { by, since, until, ...(flavor && { flavor }) } }, signal })) as Report,
    staleTime: 60_000,
  })
