import { queryOptions } from '@tanstack/react-query'

import { api, dataOf } from '../api/client'
import type { components } from '../api/schema'
import { type Scope, listOptions } from '../servers/scope'
import { pollInterval } from '../servers/server'

type Schemas = components['schemas']
export type Service = Schemas['Service']
export type Canary = Schemas['ServiceCanary']
export type Version = Schemas['ServiceVersion']
export type ServiceChange = Schemas['ServiceChange']

export const kind = 'Microservice'

export const servicesIn = (scope: Scope) =>
  queryOptions({
    queryKey: ['services', 'list', scope.listed],
    ...listOptions(scope, async (namespace, signal) => dataOf(await api.GET('/v1/services', { params: { query: { namespace } }, signal })).items ?? []),
  })

// serviceQuery queries a service and its versions. The versions are read last, so that they are never older than the
// service's revision, which guards the actions on them.
export const serviceQuery = (id: string) =>
  queryOptions({
    queryKey: ['services', 'one', id],
    queryFn: async ({ signal }) => {
      const request = { params: { path: { id } }, signal }
      const service = dataOf(await api.GET('/v1/services/{id}', request))
      return { service, versions: dataOf(await api.GET('/v1/services/{id}/versions', request)).items ?? [] }
    },
    refetchInterval: pollInterval,
    gcTime: 0, // A service can be deleted and deployed again with the same ID.
  })
