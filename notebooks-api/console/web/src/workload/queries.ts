import { keepPreviousData, queryOptions } from '@tanstack/react-query'

import { api, dataOf } from '../api/client'
import type { components } from '../api/schema'
import type { Workload } from './workload'

type Schemas = components['schemas']
export type Details = Schemas['WorkloadDetails']
export type Pod = Schemas['WorkloadPod']
export type Container = Schemas['WorkloadContainer']
export type Ports = Schemas['WorkloadPorts']
export type TimelineEntry = Schemas['TimelineEntry']

type Reference = Pick<Workload, 'collection' | 'id' | 'live'>

const interval = ({ live }: Reference) => (live ? 5000 : 15_000)

// The key includes live, so that a tab is reloaded as soon as its workload starts or ends.
const keyOf = ({ collection, id, live }: Reference, part: string) => ['workload', collection, id, part, live]

// detailsQuery queries the containers, pods and manifest of a workload.
export const detailsQuery = (workload: Reference) =>
  queryOptions({
    queryKey: keyOf(workload, 'details'),
    placeholderData: keepPreviousData,
    queryFn: async ({ signal }) => dataOf(await api.GET(`/v1/${workload.collection}/{id}/details`, { params: { path: { id: workload.id } }, signal })),
    // Each request lists all pods, so large workloads are polled less often.
    refetchInterval: ({ state }) => interval(workload) + 20 * (state.data?.pods.length ?? 0),
  })

export const portsQuery = (workload: Reference) =>
  queryOptions({
    queryKey: keyOf(workload, 'ports'),
    placeholderData: keepPreviousData,
    queryFn: async ({ signal }) => dataOf(await api.GET(`/v1/${workload.collection}/{id}/ports`, { params: { path: { id: workload.id } }, signal })),
    refetchInterval: 2 * interval(workload),
  })

export const timelineQuery = (workload: Reference) =>
  queryOptions({
    queryKey: keyOf(workload, 'timeline'),
    placeholderData: keepPreviousData,
    queryFn: async ({ signal }) => dataOf(await api.GET(`/v1/${workload.collection}/{id}/timeline`, { params: { path: { id: workload.id } }, signal })),
    refetchInterval: 2 * interval(workload),
  })
