import type { Queue } from '../api/client'
import { amount } from '../format/amounts'

// Row is a queue with its depth in the hierarchy and its amounts of one resource.
export interface Row {
  queue: Queue
  level: number
  used: number
  deserved: number
  borrowed: number
  guaranteed: number
  capability: number
  pending: number
}

// demandOf returns the requests of a queue's waiting workloads, without the workloads that cannot start.
export function demandOf({ pending, blocked }: Queue, resource: string): number {
  return amount(pending?.[resource]) - amount(blocked?.[resource])
}

export function rowsOf(queues: Queue[], resource: string): Row[] {
  const children = Map.groupBy(queues, (queue) => queue.parent ?? '')
  const of = (amounts: Record<string, string> | undefined) => amount(amounts?.[resource])
  const visit = (parent: string, level: number): Row[] =>
    (children.get(parent) ?? []).flatMap((queue) => [
      {
        queue, level, used: of(queue.used), deserved: of(queue.deserved), borrowed: of(queue.borrowed),
        guaranteed: of(queue.guaranteed), capability: of(queue.capability), pending: demandOf(queue, resource),
      },
      ...visit(queue.name, level + 1),
    ])
  return visit('', 0)
}

export function keysOf(queues: Queue[]): Set<string> {
  return new Set(queues.flatMap(({ used, deserved, capability, guaranteed, pending }) => [used, deserved, capability, guaranteed, pending].flatMap((amounts) => Object.keys(amounts ?? {}))))
}
