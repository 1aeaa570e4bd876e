import { useQuery } from '@tanstack/react-query'
import { useCallback, useMemo } from 'react'
import { Link, useSearchParams } from 'react-router'

import { Cell } from '../ui/Cell'
import { Failed, Loading, Note } from '../ui/states'
import { Terminal } from '../ui/Terminal'
import { amount, describeAmounts, lentCPU, lentMemory, resourcesIn } from '../format/amounts'
import { count, list } from '../format/text'
import { NodeMap, cellsOf } from './NodeMap'
import { type Held, type Machine, allNodes, holdersOf, freeGPUsOf, totalOf } from './nodes'
import { Timeline } from './Timeline'

const maxHolders = 14

// NodesPage shows each node's resources, the workloads that use them, and unhealthy devices. The user can highlight one
// workload at a time.
export default function NodesPage() {
  const nodes = useQuery(allNodes)
  const machines = useMemo(() => nodes.data?.machines ?? [], [nodes.data])
  const [query, set] = useSearchParams()
  const change = useCallback((name: string, value: string) => set((old) => (old.set(name, value), old), { replace: true }), [set])
  const choose = useCallback((node: string) => change('node', node), [change])
  const holders = useMemo(() => holdersOf(machines), [machines])
  const holder = query.get('job') ?? ''
  const selected = machines.find(({ name }) => name === query.get('node')) ?? machines[0]
  const highlight = (held: Held) => change('job', held.id === holder ? '' : held.id)
  return (
    <>
      <title>Nodes · Muster</title>
      <h1 className="headline">{nodes.data?.complete ? summary(machines) : 'Nodes'}</h1>
      {nodes.data && <p className="subhead">{nodes.data.complete ? health(machines) : `${count(machines.length, 'node')} so far; loading more`}</p>}
      <Failed of={nodes} />
      {nodes.isPending && <Loading label="nodes" />}
      {nodes.data && !selected && <Note title="The cluster has no nodes yet" />}
      <Timeline />
      {selected && (
        <div className="two slim">
          <section>
            <p className="key">
              {holder && <span><Cell mark="has" /> <span className="m">{holder}</span></span>}
              <span><Cell mark="by" /> {holder ? 'others' : 'in use'}</span><span><Cell mark="free" /> free</span><span><Cell mark="error" /> unusable</span>
            </p>
            <NodeMap machines={machines} holder={holder} selected={selected.name} choose={choose} />
          </section>
          <section className="stick">
            <NodeDetails machine={selected} holder={holder} highlight={highlight} />
            {holders.length > 0 && <div className="head"><h2>Top consumers</h2></div>}
            <Holders holders={holders.slice(0, maxHolders)} holder={holder} highlight={highlight} />
          </section>
        </div>
      )}
      {/* "muster nodes" needs access to Kubernetes nodes, which tenants do not have. */}
      <Terminal command="muster top">Totals in a terminal</Terminal>
    </>
  )
}

function summary(machines: Machine[]): string {
  const sum = (of: (machine: Machine) => number) => totalOf(machines, of)
  if (machines.some(({ gpus }) => gpus > 0)) {
    const fullyFree = machines.filter(({ gpus, freeGPUs }) => gpus > 0 && freeGPUs === gpus).length
    return `${freeGPUsOf(machines)} of ${sum((m) => m.gpus)} GPUs are free, and ${fullyFree === 0 ? 'no node has' : count(fullyFree, 'node has', 'nodes have')} all GPUs free.`
  }
  return `${sum((m) => m.freeCPUs)} of ${sum((m) => m.cpus)} CPUs are free.`
}

function health(machines: Machine[]): string {
  const formatNames = (subset: Machine[]) => (subset.length > 3 ? count(subset.length, 'node') : list(subset.map(({ name }) => name)))
  const describe = (subset: Machine[], condition: string) => (subset.length === 0 ? [] : [`${formatNames(subset)} ${subset.length === 1 ? 'is' : 'are'} ${condition}`])
  const problems = [
    ...describe(machines.filter(({ state }) => state === 'NotReady'), 'not ready'),
    ...describe(machines.filter(({ state }) => state === 'Cordoned'), 'cordoned'),
    ...describe(machines.filter(({ state }) => state === 'InWindow'), 'reserved by a window'),
    ...describe(machines.filter(({ state }) => state === 'Quarantined'), 'quarantined'),
    ...machines.filter((m) => m.unhealthyGPUs > 0).slice(0, 3).map((m) => `${count(m.unhealthyGPUs, 'GPU')} on ${m.name} can’t be used`),
  ]
  return problems.length === 0 ? `${machines.length === 1 ? 'The node' : `All ${count(machines.length, 'node')}`} can accept pods.` : `${problems.join('; ')}.`
}

function NodeDetails({ machine, holder, highlight }: { machine: Machine; holder: string; highlight: (held: Held) => void }) {
  const { node } = machine
  const resources = resourcesIn(Object.keys(node.allocatable))
  return (
    <>
      <div className="head"><h2 className="m">{machine.name}</h2><span className="q">{machine.model}</span></div>
      {node.quarantine && <Note title="Quarantined">{node.quarantine}</Note>}
      {machine.gpus > 0 && <p className="gpus"><span className="roll">{cellsOf(machine, holder).map((mark, i) => <Cell key={i} mark={mark} />)}</span></p>}
      <Holders holders={machine.held} holder={holder} highlight={highlight} />
      <ul className="held">
        {node.flavor && <li className="q">flavor<span>{node.flavor}</span></li>}
        {resources.map(({ key, name, show }) => <li key={key} className="q">{machine.state === 'Ready' ? 'free' : 'unused'}<span>{show(amount(node.free?.[key]))} of {show(amount(node.allocatable[key]))} {name}</span></li>)}
        {(node.zones ?? []).map((zone) => (
          <li key={zone.id} className="q">
            zone {zone.id}
            <span>{resourcesIn(Object.keys(zone.allocatable)).filter(({ key }) => key !== 'memory').map(({ key, name, show }) => `${zone.free ? `${show(amount(zone.free[key]))} of ` : ''}${show(amount(zone.allocatable[key]))} ${name}`).join(', ')}{zone.free && ' free'}</span>
          </li>
        ))}
      </ul>
    </>
  )
}

function Holders({ holders, holder, highlight }: { holders: Held[]; holder: string; highlight: (held: Held) => void }) {
  const amounts = ({ gpus, cpus, lentMilliCPUs, lentBytes, otherResources }: Held) => [
    gpus > 0 && count(gpus, 'GPU'),
    describeAmounts({ cpu: String(cpus), [lentCPU]: String(lentMilliCPUs), [lentMemory]: String(lentBytes) }),
    otherResources,
  ].filter(Boolean).join(', ')
  const selected = holders.find(({ id }) => id !== '' && id === holder)
  return (
    <ul className="held">
      {holders.map((held) => (
        <li key={held.path ?? held.name}>
          {held.id ? <button className="m" aria-pressed={held.id === holder} onClick={() => highlight(held)}>{held.name}</button> : <span className="q">{held.name}</span>}
          <span>{amounts(held)}</span>
        </li>
      ))}
      {selected?.path && <li><Link className="link" to={selected.path}>View {selected.name}</Link></li>}
    </ul>
  )
}
