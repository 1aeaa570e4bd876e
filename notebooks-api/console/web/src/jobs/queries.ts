import { infiniteQueryOptions, keepPreviousData, queryOptions } from '@tanstack/react-query'

import { Problem, api, dataOf } from '../api/client'
import type { operations } from '../api/schema'

export type JobQuery = NonNullable<operations['list-jobs']['parameters']['query']>

const [pageSize, pollInterval] = [100, 5000]

let serverHasHistory = true

// withDeleted runs a request that includes deleted jobs. If the server has no database, or if the database is
// unavailable, it repeats the request without deleted jobs.
export async function withDeleted<T extends object>(request: (gone: { gone?: boolean }) => Promise<T>): Promise<T & { historyUnavailable?: true }> {
  if (serverHasHistory) {
    try {
      return await request({ gone: true })
    } catch (error) {
      if (!(error instanceof Problem)) throw error
      if (error.status === 503) return { ...(await request({})), historyUnavailable: true }
      if (error.code !== 'HistoryDisabled') throw error
      serverHasHistory = false
    }
  }
  return request({})
}

export async function fetchJobs(query: JobQuery, signal: AbortSignal) {
  const { items, ...page } = dataOf(await api.GET('/v1/jobs', { params: { query }, signal }))
  return { jobs: items ?? [], ...page }
}

async function fetchCounts(query: JobQuery, signal: AbortSignal) {
  return dataOf(await api.GET('/v1/job-counts', { params: { query }, signal }))
}

// jobCounts queries the numbers of existing jobs by state and reason. The server responds from memory.
export const jobCounts = (query: JobQuery = {}) =>
  queryOptions({ queryKey: ['jobs', 'counts', query], queryFn: ({ signal }) => fetchCounts(query, signal), refetchInterval: pollInterval })

// matchCount queries the number of jobs that match a query, including deleted jobs.
export const matchCount = (query: JobQuery) =>
  queryOptions({
    queryKey: ['jobs', 'matches', query],
    queryFn: ({ signal }) => withDeleted((gone) => fetchCounts({ ...query, ...gone }, signal)),
    refetchInterval: pollInterval,
  })

// firstJobs queries the first existing jobs that match a query.
export const firstJobs = (query: JobQuery, limit: number) =>
  queryOptions({
    queryKey: ['jobs', 'first', query, limit],
    queryFn: async ({ signal }) => (await fetchJobs({ ...query, limit }, signal)).jobs,
    refetchInterval: pollInterval,
  })

// jobPages queries the jobs that match a query, including deleted jobs, one page at a time.
export const jobPages = (query: JobQuery) =>
  infiniteQueryOptions({
    queryKey: ['jobs', 'pages', query],
    initialPageParam: '',
    queryFn: async ({ signal, pageParam: cursor }) => ({
      query,
      ...(await withDeleted((gone) => fetchJobs({ ...query, ...gone, starts: true, limit: pageSize, ...(cursor && { cursor }) }, signal))),
    }),
    getNextPageParam: ({ next }) => next,
    placeholderData: keepPreviousData,
    // A refresh reads all loaded pages again.
    refetchInterval: ({ state }) => pollInterval * (state.data?.pages.length ?? 1),
  })
