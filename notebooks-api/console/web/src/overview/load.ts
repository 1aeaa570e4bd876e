import { queryOptions } from '@tanstack/react-query'

import { type Load, api, dataOf } from '../api/client'
import { amount, hasFlavor } from '../format/amounts'

export const loadQuery = (resource: string) =>
  queryOptions({
    queryKey: ['load', resource],
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/load', { params: { query: { resource } }, signal })),
    refetchInterval: 60_000,
    staleTime: 30_000,
  })

// Series is the usage of one queue or job kind at each sample time.
export interface Series {
  name: string
  used: number[]
  deserved?: number[]
  pending?: number[]
}

export type By = 'queue' | 'kind'

// seriesOf returns the rows below the chart: one per leaf queue or one per job kind.
export function seriesOf(load: Load, by: By): Series[] {
  if (by === 'kind') return (load.kinds ?? []).map(({ name, used }) => ({ name, used: used ?? [] }))
  const queues = load.queues ?? []
  // Siblings without a share of a flavor may all use the whole flavor, so their usage is not borrowed.
  const hasShares = (parent: string | undefined) => !hasFlavor(load.resource) || queues.some((queue) => queue.parent === parent && queue.deserved?.some((n) => n > 0))
  return queues
    .filter(({ name }) => !queues.some(({ parent }) => parent === name))
    .map(({ name, parent, used, deserved, pending }) => ({ name, used: used ?? [], deserved: hasShares(parent) ? (deserved ?? []) : [], pending: pending ?? [] }))
}

export function sumOf(queues: { parent?: string; used?: Record<string, string> }[], resource: string): number {
  return queues.filter(({ parent }) => !parent).reduce((sum, { used }) => sum + amount(used?.[resource]), 0)
}
