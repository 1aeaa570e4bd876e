import { queryOptions } from '@tanstack/react-query'

import { Problem, api, dataOf } from '../api/client'
import type { components } from '../api/schema'

export type Project = components['schemas']['ImageProject']
export type Image = components['schemas']['RegistryImage']

const pollInterval = 10_000

export const isNotInstalled = (error: Error | null) => error instanceof Problem && error.code === 'RegistryNotInstalled'

// isPermanent reports whether the same request would fail again.
export const isPermanent = (error: Error | null) => error instanceof Problem && [400, 403, 404].includes(error.status)

export const projectQuery = (namespace: string) =>
  queryOptions({
    queryKey: ['images', 'list', namespace],
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/images', { params: { query: { namespace } }, signal })),
    enabled: namespace !== '',
    refetchInterval: ({ state }) => !isPermanent(state.error) && pollInterval,
  })

export const auditQuery = (namespace: string) =>
  queryOptions({
    queryKey: ['images', 'audit', namespace],
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/images/audit', { params: { query: { namespace, limit: 20 } }, signal })).items,
    refetchInterval: ({ state }) => !isPermanent(state.error) && pollInterval,
  })
