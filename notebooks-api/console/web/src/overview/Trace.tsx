import { type PointerEvent, useId, useState } from 'react'
import { Link } from 'react-router'

import type { Load } from '../api/client'
import type { Resource } from '../format/amounts'
import { kindName } from '../format/text'
import { formatTime } from '../format/time'
import { type By, type Series, seriesOf } from './load'
import { collections } from './workloads'

const [width, chartHeight, rowHeight] = [1000, 190, 38]

interface Props {
  load: Load
  by: By
  resource: Resource
}

// Trace charts usage over time. The top chart shows total usage against capacity, with pending requests above the
// capacity line. Below it, each queue or kind has a row on the same time axis. Hovering shows the values at that time.
export function Trace({ load, by, resource: { show, name } }: Props) {
  const times = (load.times ?? []).map((at) => new Date(at).getTime())
  const [selected, choose] = useState<number>()
  const last = times.length - 1
  const at = Math.min(selected ?? last, last)
  const axis = axisOf(times)
  const rows = seriesOf(load, by)
  const maxValue = Math.max(1e-9, ...rows.flatMap(({ used, deserved = [] }) => [...used, ...deserved])) * 1.05
  const onMove = (event: PointerEvent<HTMLDivElement>) => {
    const box = event.currentTarget.querySelector('svg')?.getBoundingClientRect()
    if (!box) return
    const when = axis.begin + ((event.clientX - box.left) / box.width) * (axis.end - axis.begin)
    choose(nearest(times, when))
  }
  const when = times[at]
  return (
    <div className="trace" onPointerMove={onMove} onPointerLeave={() => choose(undefined)}>
      <span className="hd">{selected === undefined || when === undefined ? 'now' : formatTime(new Date(when), new Date())}</span><span className="hd" />
      <span className="hd n">used</span><span className="hd n">{by === 'queue' && 'deserved'}</span><span className="hd n w">{by === 'queue' && 'pending'}</span>
      <span className="all">All</span>
      <TotalChart load={load} axis={axis} times={times} at={selected} label={`${show(load.used?.[at] ?? 0)} of ${show(load.total?.[at] ?? 0)} ${name} are in use`} unit={`all ${show(load.total?.[at] ?? 0)} ${name}`} />
      <b className="all n">{show(load.used?.[at] ?? 0)}</b><span className="all n" /><span className="all n w wants">{formatNonZero(load.pending?.[at], show)}</span>
      {rows.map((row) => (
        <Row key={row.name} row={row} by={by} maxValue={maxValue} axis={axis} times={times} at={at} hovering={selected !== undefined} show={show} />
      ))}
    </div>
  )
}

const formatNonZero = (n: number | undefined, show: (n: number) => string) => (n ? show(n) : '')

function Row({ row, by, maxValue, axis, times, at, hovering, show }: { row: Series; by: By; maxValue: number; axis: Axis; times: number[]; at: number; hovering: boolean; show: (n: number) => string }) {
  const borrowedPattern = useId()
  const y = (n: number) => rowHeight - (n / maxValue) * (rowHeight - 3)
  const own = row.used.map((n, i) => Math.min(n, row.deserved?.[i] ?? Infinity))
  const label = by === 'kind' ? kindName(row.name) || 'Others' : row.name
  const to = pageOf(row.name, by)
  return (
    <>
      {to ? <Link to={to}>{label}</Link> : <span className="q">{label}</span>}
      <div>
        <svg viewBox={`0 0 ${width} ${rowHeight}`} height={rowHeight} preserveAspectRatio="none" aria-hidden="true">
          <defs>
            <pattern id={borrowedPattern} width="6" height="5" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
              <rect width="6" height="5" className="dim" /><rect width="3" height="5" className="full" />
            </pattern>
          </defs>
          <path className="dim" d={area(axis, times, own, y, () => y(0))} />
          <path fill={`url(#${borrowedPattern})`} d={area(axis, times, row.used, y, (i) => y(own[i] ?? 0))} />
          <path className="edge" d={line(axis, times, row.used, y)} />
          {row.deserved && <path className="deserved" d={line(axis, times, row.deserved, y)} />}
          {hovering && <Cursor axis={axis} at={times[at]} height={rowHeight} />}
        </svg>
      </div>
      <b className="n">{show(row.used[at] ?? 0)}</b><span className="n q">{formatNonZero(row.deserved?.[at], show)}</span><span className="n w wants">{formatNonZero(row.pending?.[at], show)}</span>
    </>
  )
}

// pageOf returns the path of the page that lists a row's workloads, if there is one.
function pageOf(name: string, by: By): string | undefined {
  if (name === '') return undefined
  const collection = collections.find(({ kind }) => by === 'kind' && kind === name)
  return collection?.path ?? `/jobs?${by}=${encodeURIComponent(name)}`
}

function TotalChart({ load, axis, times, at, label, unit }: { load: Load; axis: Axis; times: number[]; at: number | undefined; label: string; unit: string }) {
  const total = load.total ?? []
  const used = load.used ?? []
  const demand = (load.pending ?? []).map((n, i) => (total[i] ?? 0) + n)
  const cap = Math.max(1e-9, ...total)
  const top = Math.min(Math.max(cap * 1.2, ...demand), cap * 1.6) // Cap the scale, so that large pending requests do not flatten the usage line.
  const y = (n: number) => chartHeight - (Math.min(n, top) / top) * (chartHeight - 8)
  return (
    <figure className="all whole">
      <svg viewBox={`0 0 ${width} ${chartHeight}`} height={chartHeight} preserveAspectRatio="none" role="img" aria-label={label}>
        {axis.ticks.map((tick) => <line key={tick} className="grid" x1={axis.x(tick)} x2={axis.x(tick)} y1="8" y2={chartHeight} />)}
        <path className="dim" d={area(axis, times, used, y, () => y(0))} />
        <path className="edge" d={line(axis, times, used, y)} />
        <path className="asked" d={area(axis, times, demand, y, (i) => y(total[i] ?? 0))} />
        <path className="limit" d={line(axis, times, total, y)} />
        {at !== undefined && <Cursor axis={axis} at={times[at]} height={chartHeight} />}
      </svg>
      <figcaption aria-hidden="true">
        <b className={total[Math.floor(total.length / 2)] === total.at(-1) ? '' : 'late'} style={{ top: y(total.at(-1) ?? 0) - 20 }}>{unit}</b>
        {axis.ticks.map((tick) => <span key={tick} style={{ left: `${axis.x(tick) / 10}%` }}>{formatTime(new Date(tick), new Date(tick))}</span>)}
      </figcaption>
    </figure>
  )
}

function Cursor({ axis, at, height }: { axis: Axis; at: number | undefined; height: number }) {
  return at === undefined ? null : <line className="cursor" x1={axis.x(at)} x2={axis.x(at)} y1="0" y2={height} />
}

interface Axis {
  begin: number
  end: number
  x: (at: number) => number
  ticks: number[]
}

const minute = 60_000
const steps = [1, 5, 15, 30, 60, 120, 240].map((n) => n * minute)

function axisOf(times: number[]): Axis {
  const end = times.at(-1) ?? 0
  const begin = Math.min(times[0] ?? 0, end - minute)
  const step = steps.find((candidate) => (end - begin) / candidate <= 7) ?? 240 * minute
  const ticks: number[] = []
  for (let tick = Math.ceil(begin / step) * step; tick < end; tick += step) if ((tick - begin) / (end - begin) > 0.03) ticks.push(tick)
  return { begin, end, x: (at) => (width * (at - begin)) / (end - begin), ticks }
}

// maxGap is the longest interval between samples that is drawn as a continuous line.
const maxGap = 11 * minute

function runs(times: number[]): number[][] {
  const all: number[][] = []
  times.forEach((at, i) => {
    if (i === 0 || at - (times[i - 1] ?? 0) > maxGap) all.push([])
    all.at(-1)?.push(i)
  })
  return all
}

function line(axis: Axis, times: number[], values: number[], y: (n: number) => number): string {
  return runs(times).map((run) => run.map((i, k) => `${k === 0 ? 'M' : 'L'}${point(axis, times, i, y(values[i] ?? 0))}`).join('')).join('')
}

function area(axis: Axis, times: number[], values: number[], y: (n: number) => number, base: (i: number) => number): string {
  return runs(times)
    .map((run) => `M${[...run.map((i) => point(axis, times, i, y(values[i] ?? 0))), ...run.toReversed().map((i) => point(axis, times, i, base(i)))].join('L')}Z`)
    .join('')
}

function point(axis: Axis, times: number[], i: number, y: number): string {
  return `${axis.x(times[i] ?? 0).toFixed(1)} ${y.toFixed(1)}`
}

function nearest(times: number[], when: number): number {
  let best = 0
  times.forEach((at, i) => {
    if (Math.abs(at - when) < Math.abs((times[best] ?? 0) - when)) best = i
  })
  return best
}
