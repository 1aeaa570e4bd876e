import { queryOptions, useQuery } from '@tanstack/react-query'

import { Problem, api, dataOf } from '../api/client'
import { visibleNamespaces } from '../api/permissions'
import { me } from '../api/queries'
import { workloadPath } from '../nodes/nodes'

// Status is the status of a workload of any kind.
export interface Status {
  path: string
  name: string
  state: string
  needsAction?: boolean | undefined
  message?: string | undefined
  created?: string | undefined
}

// collections lists the kinds of workloads other than jobs.
export const collections = [
  { path: '/services', kind: 'Microservice', title: 'Services', noun: 'service' },
  { path: '/vms', kind: 'LightVM', title: 'VMs', noun: 'VM' },
  { path: '/notebooks', kind: 'Notebook', title: 'Notebooks', noun: 'notebook' },
] as const

type Collection = (typeof collections)[number]
export type Inventory = (Collection & { items: Status[] })[]

// The lists are per namespace, so the overview limits the number of namespaces that it reads.
const maxNamespaces = 20

async function list({ path, kind }: Collection, namespace: string, signal: AbortSignal): Promise<Status[]> {
  try {
    const { items } = dataOf<{ items: (Omit<Status, 'path'> & { namespace: string })[] | null }>(await api.GET(`/v1${path}`, { params: { query: { namespace } }, signal }))
    return (items ?? []).map((item) => ({ ...item, path: workloadPath({ ...item, kind }) }))
  } catch (error) {
    // The user may not list this kind, or the kind is not installed.
    if (error instanceof Problem && [403, 404].includes(error.status)) return []
    throw error
  }
}

const inventoryQuery = (namespaces: string[]) =>
  queryOptions({
    queryKey: ['inventory', namespaces],
    queryFn: async ({ signal }): Promise<Inventory> => {
      const inventory: Inventory = collections.map((collection) => ({ ...collection, items: [] }))
      for (const namespace of namespaces) {
        await Promise.all(inventory.map(async (collection) => collection.items.push(...(await list(collection, namespace, signal)))))
      }
      return inventory
    },
    refetchInterval: 5000 + 2000 * namespaces.length,
  })

// useInventory queries the services, VMs and notebooks in the user's namespaces. omitted is the number of namespaces
// that were not read.
export function useInventory() {
  const home = useQuery(me).data?.namespace
  const visible = useQuery(visibleNamespaces).data
  const namespaces = (visible ?? []).toSorted((a, b) => Number(b === home) - Number(a === home))
  const query = useQuery({ ...inventoryQuery(namespaces.slice(0, maxNamespaces)), enabled: visible !== undefined && home !== undefined })
  return { query, omitted: Math.max(0, namespaces.length - maxNamespaces) }
}
