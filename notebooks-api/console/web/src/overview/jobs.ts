import { queryOptions } from '@tanstack/react-query'

import { api, dataOf } from '../api/client'
import type { operations } from '../api/schema'

type JobQuery = NonNullable<operations['list-jobs']['parameters']['query']>

const pollInterval = 5000

// jobCounts queries the numbers of existing jobs by state and reason. The server responds from memory.
export const jobCounts = (query: JobQuery = {}) =>
  queryOptions({
    queryKey: ['jobs', 'counts', query],
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/job-counts', { params: { query }, signal })),
    refetchInterval: pollInterval,
  })

// firstJobs queries the first existing jobs that match a query.
export const firstJobs = (query: JobQuery, limit: number) =>
  queryOptions({
    queryKey: ['jobs', 'first', query, limit],
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/jobs', { params: { query: { ...query, limit } }, signal })).items ?? [],
    refetchInterval: pollInterval,
  })
