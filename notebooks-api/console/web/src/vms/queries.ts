import { queryOptions } from '@tanstack/react-query'

import { api, dataOf } from '../api/client'
import type { components } from '../api/schema'
import { pollInterval } from '../servers/server'

export type VM = components['schemas']['VM']

export const kind = 'LightVM'

export const vmsIn = (namespace: string) =>
  queryOptions({
    queryKey: ['vms', 'list', namespace],
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/vms', { params: { query: { namespace } }, signal })).items ?? [],
    enabled: namespace !== '',
    refetchInterval: pollInterval,
  })

export const vmQuery = (id: string) =>
  queryOptions({
    queryKey: ['vms', 'one', id],
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/vms/{id}', { params: { path: { id } }, signal })),
    refetchInterval: pollInterval,
    gcTime: 0, // A VM can be deleted and created again with the same ID.
  })
