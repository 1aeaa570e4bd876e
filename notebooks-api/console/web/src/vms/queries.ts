import { queryOptions } from '@tanstack/react-query'

import { api, dataOf } from '../api/client'
import type { components } from '../api/schema'
import { type Scope, listOptions } from '../servers/scope'
import { pollInterval } from '../servers/server'

export type VM = components['schemas']['VM']

export const kind = 'LightVM'

export const vmsIn = (scope: Scope) =>
  queryOptions({
    queryKey: ['vms', 'list', scope.listed],
    ...listOptions(scope, async (namespace, signal) => dataOf(await api.GET('/v1/vms', { params: { query: { namespace } }, signal })).items ?? []),
  })

export const vmQuery = (id: string) =>
  queryOptions({
    queryKey: ['vms', 'one', id],
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/vms/{id}', { params: { path: { id } }, signal })),
    refetchInterval: pollInterval,
    gcTime: 0, // A VM can be deleted and created again with the same ID.
  })
