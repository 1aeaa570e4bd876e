import { useWindowVirtualizer } from '@tanstack/react-virtual'
import { memo, useLayoutEffect, useMemo, useRef, useState } from 'react'

import { Cell, type Mark } from '../ui/Cell'
import { count } from '../format/text'
import { type Machine, type Pool, poolsOf, freeGPUsOf, totalOf } from './nodes'

interface Props {
  machines: Machine[]
  holder: string
  selected: string
  choose: (node: string) => void
}

type Line = { pool: Pool; machines?: undefined } | { pool: Pool; machines: Machine[] }

const [gpuTileWidth, cpuTileWidth] = [116, 62]

// NodeMap shows a tile for each node. It renders only the visible rows, so that scrolling stays fast with 5,000 nodes.
export function NodeMap({ machines, holder, selected, choose }: Props) {
  const box = useRef<HTMLDivElement>(null)
  const [{ width, top }, setLayout] = useState({ width: 900, top: 0 })
  useLayoutEffect(() => {
    const element = box.current
    if (!element) return
    const observer = new ResizeObserver(() => setLayout({ width: element.clientWidth, top: element.offsetTop }))
    observer.observe(element)
    return () => observer.disconnect()
  }, [])
  const lines = useMemo(() => linesOf(poolsOf(machines), width), [machines, width])
  const virtualizer = useWindowVirtualizer({ count: lines.length, estimateSize: (i) => heightOf(lines[i]), overscan: 6, scrollMargin: top })
  return (
    <div ref={box} className="map" style={{ height: virtualizer.getTotalSize() }}>
      {virtualizer.getVirtualItems().map(({ index, start, key }) => {
        const line = lines[index]
        if (!line) return null
        return (
          <div key={key} className="line" data-index={index} ref={virtualizer.measureElement} style={{ transform: `translateY(${start - top}px)` }}>
            {line.machines ? (
              <div className="zones" style={{ gridTemplateColumns: `repeat(${perLine(line.pool, width)}, minmax(0, 1fr))` }}>
                {line.machines.map((machine) => <Tile key={machine.name} machine={machine} holder={holder} selected={machine.name === selected} choose={choose} />)}
              </div>
            ) : <Head pool={line.pool} />}
          </div>
        )
      })}
    </div>
  )
}

const perLine = (pool: Pool, width: number) => Math.max(2, Math.floor(width / (pool.name ? gpuTileWidth : cpuTileWidth)))

const heightOf = (line: Line | undefined) => (!line?.machines ? 48 : line.pool.name ? 60 : 44)

function linesOf(pools: Pool[], width: number): Line[] {
  return pools.flatMap((pool): Line[] => {
    const each = perLine(pool, width)
    const lines = Array.from({ length: Math.ceil(pool.machines.length / each) }, (_, i) => ({ pool, machines: pool.machines.slice(i * each, (i + 1) * each) }))
    return [{ pool }, ...lines]
  })
}

function Head({ pool: { name, machines } }: { pool: Pool }) {
  const sum = (of: (machine: Machine) => number) => totalOf(machines, of)
  const freeText = name ? `${freeGPUsOf(machines)} of ${sum((m) => m.gpus)} GPUs free` : `${sum((m) => m.freeCPUs)} of ${sum((m) => m.cpus)} CPUs free`
  return <div className="head"><h2>{name || 'No GPUs'}</h2><span className="q">{count(machines.length, 'node')}, {freeText}</span></div>
}

const stateLabels: Record<string, string> = { Cordoned: 'cordoned', InWindow: 'reserved by a window', NotReady: 'not ready', Quarantined: 'quarantined' }

const Tile = memo(function Tile({ machine, holder, selected, choose }: { machine: Machine; holder: string; selected: boolean; choose: (node: string) => void }) {
  const { name, state, cpus } = machine
  const stateClass = { Cordoned: 'off', InWindow: 'off', NotReady: 'not-ready', Quarantined: 'not-ready' }[state] ?? ''
  const selectedUsage = machine.held.find(({ id }) => id !== '' && id === holder)?.cpus ?? 0
  const others = machine.usedCPUs - selectedUsage
  return (
    <button className={`nd ${stateClass}`} aria-pressed={selected} title={`${name}${stateLabels[state] ? `: ${stateLabels[state]}` : ''}`} onClick={() => choose(name)}>
      <span className="nm">{name}</span>
      {stateLabels[state] && <span className="sr">, {stateLabels[state]}</span>}
      {machine.gpus > 0 && <span className="roll">{cellsOf(machine, holder).map((mark, i) => <Cell key={i} mark={mark} />)}</span>}
      <span className="cpu" aria-hidden="true"><i className="on" style={{ width: `${(100 * selectedUsage) / cpus}%` }} /><i style={{ width: `${(100 * others) / cpus}%` }} /></span>
    </button>
  )
})

// cellsOf returns one mark per GPU of a node, in this order: used by the selected workload, used by others, free, unusable.
// A part of a GPU counts as a used GPU. The GPUs that a window keeps empty count as free, because they work.
export function cellsOf({ state, gpus, freeGPUs, usedGPUs, unhealthyGPUs, held }: Machine, holder: string): Mark[] {
  const selectedUsage = Math.ceil(held.find(({ id }) => id !== '' && id === holder)?.gpus ?? 0)
  const [used, free] = [Math.ceil(usedGPUs), Math.floor(state === 'InWindow' ? gpus - usedGPUs : freeGPUs)]
  const marks: [Mark, number][] = [['has', selectedUsage], ['by', used - selectedUsage], ['free', free], ['error', unhealthyGPUs + gpus - used - free]]
  return marks.flatMap(([mark, n]) => Array.from({ length: Math.max(0, Math.round(n)) }, () => mark))
}
