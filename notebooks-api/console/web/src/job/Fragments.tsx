import { useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'

import type { Gang } from '../api/client'
import { type Machine, allNodes } from '../nodes/nodes'
import { Cells } from '../ui/Cell'
import { amount, formatGPUs, isLent, resourcesIn } from '../format/amounts'
import { count } from '../format/text'

const maxNodes = 24

// Fragments shows the nodes whose free capacity is too fragmented for the gang, and the nodes that are reserved for it.
export function Fragments({ gang }: { gang: Gang }) {
  const { verdict, start } = gang
  const needsGPUs = Object.keys(verdict.missing ?? {}).some((key) => key.endsWith('/gpu'))
  const machines = useQuery({ ...allNodes, refetchInterval: 60_000 }).data?.machines ?? []
  const reservedPods = new Map<string, number>()
  for (const { node, count } of start?.placings ?? []) reservedPods.set(node, (reservedPods.get(node) ?? 0) + count)
  const lent = needsGPUs ? undefined : resourcesIn(Object.keys(verdict.missing ?? {}).filter(isLent))[0]
  const free = (machine: Machine) => (lent ? amount(machine.node.free?.[lent.key]) : needsGPUs ? machine.freeGPUs : machine.freeCPUs)
  const share = (machine: Machine) => lent
    ? `${lent.show(free(machine))} of ${lent.show(amount(machine.node.allocatable[lent.key]))}`
    : needsGPUs ? `${formatGPUs(machine.freeGPUs)} of ${machine.gpus}` : `${Math.floor(machine.freeCPUs)} of ${machine.cpus}`
  const shown = machines
    .filter((machine) => reservedPods.has(machine.name) || (machine.state === 'Ready' && free(machine) > 0))
    .sort((a, b) => Number(reservedPods.has(b.name)) - Number(reservedPods.has(a.name)) || free(b) - free(a) || a.name.localeCompare(b.name, 'en', { numeric: true }))
  if (shown.length === 0) return null
  return (
    <section>
      <div className="head">
        <h2>Free {needsGPUs ? 'GPUs' : lent?.name ?? 'CPUs'} by node</h2>
        <span className="q">{reservedPods.size > 0 ? `the job is expected to start on ${count(reservedPods.size, 'node')}` : 'not enough to start all pods at once'}</span>
      </div>
      <ul className="zones pieces">
        {shown.slice(0, maxNodes).map((machine) => (
          <li key={machine.name} className={reservedPods.has(machine.name) ? 'reserved' : ''}>
            <Link className="nd" to={`/nodes?node=${encodeURIComponent(machine.name)}`}>
              <span className="nm">{machine.name}</span>
              {needsGPUs && machine.gpus <= 16 ? <Cells of={[['by', Math.ceil(machine.usedGPUs)], ['free', Math.floor(machine.freeGPUs)]]} /> : <span>{share(machine)} free</span>}
              {reservedPods.has(machine.name) && <span className="has">will run {count(reservedPods.get(machine.name) ?? 0, 'pod')}</span>}
            </Link>
          </li>
        ))}
      </ul>
      {shown.length > maxNodes && <p className="q"><Link to="/nodes">and {count(shown.length - maxNodes, 'more node')}</Link></p>}
    </section>
  )
}
