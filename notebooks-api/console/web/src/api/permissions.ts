import { queryOptions, useQuery } from '@tanstack/react-query'

import { api, dataOf } from './client'

const staleTime = 30_000

// Permissions lists the actions that the user may use in one namespace. Nothing is allowed while the permissions are loading.
export interface Permissions {
  loaded: boolean
  // may takes a Kubernetes kind, such as Job, SparkApplication, Microservice, LightVM, Notebook or AlertRule.
  may: (verb: 'create' | 'change' | 'delete', kind: string) => boolean
  exec: boolean
  portForward: boolean
  logs: boolean
  // queues lists the open leaf queues that the namespace may be charged to.
  queues: string[]
  // defaultQueue is charged if a workload names no queue.
  defaultQueue: string
}

export const permissionsQuery = (namespace: string) =>
  queryOptions({
    queryKey: ['permissions', namespace],
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/permissions', { params: { query: { namespace } }, signal })),
    enabled: namespace !== '',
    staleTime,
  })

export function usePermissions(namespace: string): Permissions {
  const { data, isPending } = useQuery(permissionsQuery(namespace))
  return {
    loaded: !isPending,
    may: (verb, kind) => data?.[verb].includes(kind) ?? false,
    exec: data?.exec ?? false,
    portForward: data?.portForward ?? false,
    logs: data?.logs ?? false,
    queues: data?.queues ?? [],
    defaultQueue: data?.defaultQueue ?? '',
  }
}

// visibleNamespaces queries the namespaces whose workloads the user may see.
export const visibleNamespaces = queryOptions({
  queryKey: ['namespaces'],
  queryFn: async ({ signal }) => dataOf(await api.GET('/v1/namespaces', { signal })).items,
  staleTime,
})
