import { queryOptions } from '@tanstack/react-query'

import { type Node, api, dataOf } from '../api/client'
import { amount, formatGPUs, formatNumber, lentCPU, lentMemory, resourcesIn } from '../format/amounts'

export const gpuKey = (amounts: Record<string, string> | undefined) => Object.keys(amounts ?? {}).find((key) => key.endsWith('/gpu'))

// Machine is the view model of a node.
export interface Machine {
  name: string
  state: string
  model: string
  gpus: number
  // freeGPUs and freeCPUs are zero on a node that accepts no pods.
  freeGPUs: number
  usedGPUs: number
  unhealthyGPUs: number
  cpus: number
  freeCPUs: number
  usedCPUs: number
  // held lists the GPUs and CPUs that each workload uses. An entry without an ID represents other tenants or other pods.
  held: Held[]
  node: Node
}

export interface Held {
  id: string
  name: string
  // path is the page of the workload.
  path?: string
  gpus: number
  cpus: number
  lentMilliCPUs: number
  lentBytes: number
  // otherResources describes any additional resources, such as SR-IOV virtual functions.
  otherResources: string
}

const standardResources = ['cpu', 'memory', 'ephemeral-storage', 'pods', lentCPU, lentMemory]

function heldBy(id: string, name: string, amounts: Record<string, string>, gpu: string | undefined): Held {
  const otherResources = resourcesIn(Object.keys(amounts).filter((key) => key !== gpu && !standardResources.includes(key)))
  return {
    id, name, gpus: gpu ? amount(amounts[gpu]) : 0, cpus: amount(amounts.cpu),
    lentMilliCPUs: amount(amounts[lentCPU]), lentBytes: amount(amounts[lentMemory]),
    otherResources: otherResources.map(({ key, name: unit, show }) => `${show(amount(amounts[key]))} ${unit}`).join(', '),
  }
}

const pages: Record<string, string> = { Microservice: 'services', LightVM: 'vms', Notebook: 'notebooks' }

// workloadPath returns the page of a workload that the scheduler names. The scheduler does not report the ID of a job,
// so the page of a job is a search. The scheduler names a Spark application after its driver pod.
export function workloadPath({ kind, namespace, name }: { kind: string; namespace: string; name: string }): string {
  const page = pages[kind]
  if (page) return `/${page}/${encodeURIComponent(`${namespace}.${name}`)}`
  return `/jobs?text=${encodeURIComponent(`${namespace}/${kind === 'Pod' ? name.replace(/-driver$/, '') : name}`)}`
}

// sumByHolder adds up the entries of each workload.
function sumByHolder(all: Held[]): Held[] {
  const sums = new Map<string, Held>()
  for (const held of all) {
    const sum = sums.get(held.path ?? held.name)
    sums.set(held.path ?? held.name, sum ? {
      ...sum, otherResources: '', gpus: sum.gpus + held.gpus, cpus: sum.cpus + held.cpus,
      lentMilliCPUs: sum.lentMilliCPUs + held.lentMilliCPUs, lentBytes: sum.lentBytes + held.lentBytes,
    } : held)
  }
  return [...sums.values()]
}

function machineOf(node: Node): Machine {
  const key = gpuKey(node.allocatable)
  const gpusOf = (amounts: Record<string, string> | undefined) => (key ? amount(amounts?.[key]) : 0)
  const held = sumByHolder((node.holders ?? []).map((h) => ({ ...heldBy(`${h.namespace}/${h.name}`, h.name, h.request, key), path: workloadPath(h) })))
  if (node.others) held.push(heldBy('', 'another tenant', node.others.request, key))
  const rest = heldBy('', 'system and other pods', node.system ?? {}, key)
  if (rest.cpus > 0 || rest.gpus > 0 || rest.lentMilliCPUs > 0) held.push(rest)
  const [gpus, cpus] = [gpusOf(node.allocatable), amount(node.allocatable.cpu)]
  const free = node.state === 'Ready' && !node.window ? node.free : undefined
  return {
    name: node.name, state: node.state === 'Ready' && node.window ? 'InWindow' : node.state, model: node.gpu ?? '', held, node,
    gpus, freeGPUs: gpusOf(free), usedGPUs: gpus - gpusOf(node.free), unhealthyGPUs: (node.zones ?? []).reduce((sum, zone) => sum + gpusOf(zone.ill), 0),
    cpus, freeCPUs: amount(free?.cpu), usedCPUs: cpus - amount(node.free?.cpu),
  }
}

export interface AllNodes {
  machines: Machine[]
  complete: boolean
  elapsed: number
}

// allNodes queries all nodes. During the first load, it publishes each page as it arrives.
export const allNodes = queryOptions({
  queryKey: ['nodes'],
  queryFn: async ({ signal, client, queryKey }): Promise<AllNodes> => {
    const startTime = performance.now()
    const machines: Machine[] = []
    let cursor: string | undefined
    do {
      const page = dataOf(await api.GET('/v1/nodes', { params: { query: cursor ? { cursor } : {} }, signal }))
      machines.push(...(page.items ?? []).map(machineOf))
      cursor = page.next
      if (cursor && !client.getQueryData<AllNodes>(queryKey)?.complete) client.setQueryData<AllNodes>(queryKey, { machines: [...machines], complete: false, elapsed: 0 })
    } while (cursor)
    return { machines, complete: true, elapsed: performance.now() - startTime }
  },
  refetchInterval: (query) => Math.max(10_000, 20 * (query.state.data?.elapsed ?? 0)),
})

// Pool is a group of nodes that have the same GPU model, or no GPUs.
export interface Pool {
  name: string
  machines: Machine[]
}

export function poolsOf(machines: Machine[]): Pool[] {
  const pools = Map.groupBy(machines, ({ model, gpus }) => (gpus > 0 ? model || 'GPUs' : ''))
  return [...pools].map(([name, members]) => ({ name, machines: members })).sort((a, b) => Number(a.name === '') - Number(b.name === '') || a.name.localeCompare(b.name))
}

// holdersOf returns each workload's total usage across nodes, largest first.
export function holdersOf(machines: Machine[]): Held[] {
  return sumByHolder(machines.flatMap(({ held }) => held)).sort((a, b) => b.gpus - a.gpus || b.cpus - a.cpus || b.lentMilliCPUs - a.lentMilliCPUs)
}

// freeGPUsOf returns the formatted number of free GPUs, including the free parts of shared GPUs.
export const freeGPUsOf = (machines: Machine[]) => formatGPUs(machines.reduce((all, { freeGPUs }) => all + freeGPUs, 0))

// totalOf sums an amount over nodes, and formats the sum like the other amounts.
export function totalOf(machines: Machine[], of: (machine: Machine) => number): string {
  return formatNumber(machines.reduce((all, machine) => all + of(machine), 0))
}
