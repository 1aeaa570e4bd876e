import { queryOptions } from '@tanstack/react-query'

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

const interval = ({ live }: Reference) => (live ? 5000 : 30_000)

// detailsQuery queries the containers, pods and manifest of a workload.
export const detailsQuery = (workload: Reference) =>
  queryOptions({
    queryKey: ['workload', workload.collection, workload.id, 'details'],
    queryFn: async ({ signal }) => dataOf(await api.GET(`/v1/${workload.collection}/{id}/details`, { params: { path: { id: workload.id } }, signal })),
    // Each request lists all pods, so large workloads are polled less often.
    refetchInterval: ({ state }) => interval(workload) + 20 * (state.data?.pods.length ?? 0),
  })

export const portsQuery = (workload: Reference) =>
  queryOptions({
    queryKey: ['workload', workload.collection, workload.id, 'ports'],
    queryFn: async ({ signal }) => dataOf(await api.GET(`/v1/${workload.collection}/{id}/ports`, { params: { path: { id: workload.id } }, signal })),
    refetchInterval: 2 * interval(workload),
  })

export const timelineQuery = (workload: Reference) =>
  queryOptions({
    queryKey: ['workload', workload.collection, workload.id, 'timeline'],
    queryFn: async ({ signal }) => dataOf(await api.GET(`/v1/${workload.collection}/{id}/timeline`, { params: { path: { id: workload.id } }, signal })),
    refetchInterval: 2 * interval(workload),
  })
