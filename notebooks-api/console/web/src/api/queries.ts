import { type QueryClient, infiniteQueryOptions, queryOptions } from '@tanstack/react-query'

import { type Job, Problem, type Queue, type Report, api, dataOf } from './client'

const pageSize = 500
export const openStates = ['Queued', 'Running', 'Suspended', 'Scheduled'] as const
export const endedStates = ['Succeeded', 'Failed', 'Cancelled'] as const

// openJobs queries all unfinished jobs. During the first load, it publishes each page as it arrives.
export const openJobs = (client: QueryClient) =>
  queryOptions({
    queryKey: ['jobs', 'open'],
    queryFn: async ({ signal, queryKey }) => {
      const startTime = performance.now()
      const jobs: Job[] = []
      let cursor: string | undefined
      do {
        const query = { state: [...openStates], limit: jobs.length === 0 ? 100 : pageSize, ...(cursor && { cursor }) }
        const page = dataOf(await api.GET('/v1/jobs', { params: { query }, signal }))
        jobs.push(...(page.items ?? []))
        cursor = page.next
        if (cursor && !client.getQueryData<OpenJobs>(queryKey)?.complete) client.setQueryData<OpenJobs>(queryKey, { jobs: [...jobs], complete: false, elapsed: 0 })
      } while (cursor)
      return { jobs, complete: true, elapsed: performance.now() - startTime } satisfies OpenJobs as OpenJobs
    },
    // Spend at most 5% of the time polling, regardless of the number of jobs.
    refetchInterval: (query) => Math.max(5000, 20 * (query.state.data?.elapsed ?? 0)),
  })

export interface OpenJobs {
  jobs: Job[]
  complete: boolean
  elapsed: number
}

// withDeleted runs a request that includes deleted jobs. A server without a database rejects that request, so
// withDeleted then repeats it without deleted jobs.
async function withDeleted<T>(request: (gone: { gone?: boolean }) => Promise<T>): Promise<T> {
  if (serverHasHistory) {
    try {
      return await request({ gone: true })
    } catch (error) {
      if (!(error instanceof Problem) || ![400, 503].includes(error.status)) throw error
      serverHasHistory = error.status !== 400
    }
  }
  return request({})
}
let serverHasHistory = true

// endedJobs queries finished jobs, newest first. It loads one page at a time, because the history can span a year.
export const endedJobs = infiniteQueryOptions({
  queryKey: ['jobs', 'ended'],
  initialPageParam: '',
  queryFn: ({ signal, pageParam }) =>
    withDeleted(async (gone) => dataOf(await api.GET('/v1/jobs', { params: { query: { state: [...endedStates], limit: 100, ...gone, ...(pageParam && { cursor: pageParam }) } }, signal }))),
  getNextPageParam: ({ next }) => next,
  refetchInterval: 10_000,
})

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

export type By = 'namespace' | 'queue' | 'user'

export const usageQuery = (by: By, since: string, until: string) =>
  queryOptions({
    queryKey: ['usage', by, since, until],
    // The response is a string only when CSV is requested.
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/usage', { params: { query: { by, since, until } }, signal })) as Report,
    staleTime: 60_000,
  })
