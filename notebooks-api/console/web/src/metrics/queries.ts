import { keepPreviousData, queryOptions } from '@tanstack/react-query'

import { api, dataOf } from '../api/client'
import type { components } from '../api/schema'
import { type Workload, isSchedule } from '../workload/workload'

type Schemas = components['schemas']
export type Metrics = Schemas['WorkloadMetrics']
export type Metric = Schemas['MetricChart']
export type Series = Schemas['MetricSeries']
export type Top = Schemas['WorkloadTop']
export type Use = Schemas['ResourceUse']
export type Unit = Metric['unit']

// TimeRange holds timestamps, or ages such as 6h. An empty text selects the server's default.
export interface TimeRange {
  since: string
  until: string
}

// The key includes live, so that the last values are loaded when the workload ends.
const keyOf = ({ collection, id, live }: Workload, part: string) => ['workload', collection, id, part, live]

const refreshing = (workload: Workload) => ({
  placeholderData: keepPreviousData,
  refetchInterval: workload.live || isSchedule(workload) ? 15_000 : (false as const),
  retry: false, // The server has already waited for the store.
})

// metricsQuery queries the series of a workload. If role is set, only that role or pod gets series of its own.
export const metricsQuery = (workload: Workload, { since, until }: TimeRange, role: string) =>
  queryOptions({
    ...refreshing(workload),
    queryKey: [...keyOf(workload, 'metrics'), since, until, role],
    queryFn: async ({ signal }) => {
      const query = { ...(since && { since }), ...(until && { until }), ...(role && { role }) }
      return dataOf(await api.GET(`/v1/${workload.collection}/{id}/metrics`, { params: { path: { id: workload.id }, query }, signal }))
    },
  })

export const topQuery = (workload: Workload) =>
  queryOptions({
    ...refreshing(workload),
    queryKey: keyOf(workload, 'top'),
    queryFn: async ({ signal }) => dataOf(await api.GET(`/v1/${workload.collection}/{id}/top`, { params: { path: { id: workload.id } }, signal })),
  })

export const versionsQuery = (workload: Workload) =>
  queryOptions({
    ...refreshing(workload),
    queryKey: keyOf(workload, 'versions'),
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/services/{id}/versions', { params: { path: { id: workload.id } }, signal })).items ?? [],
  })
