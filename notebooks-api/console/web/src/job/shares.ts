import type { Gang } from '../api/client'
import { amount } from '../format/amounts'
import { count } from '../format/text'
import { workloadPath } from '../nodes/nodes'

export type QuotaUse = NonNullable<Gang['quota']>

// Share is a part of a quota that is in use.
export interface Share {
  name: string
  // path is the page of the workload. It is unset for the workloads of other tenants, and for sums.
  path?: string | undefined
  amount: number
  ends?: Date | undefined
}

// sharesOf returns the parts of a quota that are in use, starting with the part that is released first.
export function sharesOf({ holders, more = 0, used }: QuotaUse): Share[] {
  const shares: Share[] = (holders ?? []).map((holder) => ({
    name: holder.name ?? 'another tenant', amount: amount(holder.amount), ends: holder.ends ? new Date(holder.ends) : undefined,
    path: holder.name && workloadPath({ kind: holder.kind ?? '', namespace: holder.namespace ?? '', name: holder.name }),
  }))
  const rest = amount(used) - shares.reduce((sum, share) => sum + share.amount, 0)
  return rest > amount(used) / 1e6 ? [...shares, { name: more > 0 ? count(more, 'more workload') : 'reserved for others', amount: rest }] : shares
}
