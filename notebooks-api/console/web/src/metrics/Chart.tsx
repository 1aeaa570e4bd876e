import { type KeyboardEvent, type PointerEvent, useCallback, useMemo, useState } from 'react'

import { capitalize } from '../format/text'
import { formatTime } from '../format/time'
import { Time } from '../ui/Time'
import { Plot, height, scalesOf } from './Plot'
import { nearest } from './geometry'
import type { Marker } from './markers'
import type { Metric, Series, Unit } from './queries'
import { formatValue } from './units'

// Cursor is the Unix time and the line that the user points at. All charts share it.
export interface Cursor {
  time: number
  line?: string | undefined
}

interface Props {
  metric: Metric
  times: number[]
  perPod: boolean
  markers: Marker[]
  cursor: Cursor | undefined
  onCursor: (cursor: Cursor | undefined) => void
}

// Chart shows one metric, and its values at the cursor. Without a cursor, it shows the latest values.
export function Chart({ metric, times, perPod, markers, cursor, onCursor }: Props) {
  const { title, unit } = metric
  const [width, measure] = useWidth()
  const lines = useMemo(() => (perPod && metric.series?.length ? metric.series : metric.total ? [metric.total] : []), [metric, perPod])
  const scales = useMemo(() => scalesOf(times, lines, unit, width), [times, lines, unit, width])
  const index = cursor ? nearest(times, cursor.time) : Math.max(0, times.findLastIndex((_, i) => lines.some(({ values }) => typeof values?.[i] === 'number')))
  const time = times[index] ?? 0
  const events = markers.filter((marker) => nearest(times, marker.time) === index).map(({ label }) => label)
  const readings = lines.map((line) => ({ name: line.name, value: line.values?.[index], text: reading(line, index, metric) }))
  const at = new Date(time * 1000)

  const point = ({ clientX, clientY, currentTarget }: PointerEvent) => {
    const { left, top } = currentTarget.getBoundingClientRect()
    const i = nearest(times.map(scales.x), clientX - left)
    const heights = lines.map(({ values }) => (typeof values?.[i] === 'number' ? scales.y(values[i]) : null))
    onCursor({ time: times[i] ?? 0, line: lines[nearest(heights, clientY - top)]?.name })
  }
  const press = (event: KeyboardEvent) => {
    const move = keyMoves[event.key]
    if (event.key === 'Escape') onCursor(undefined)
    if (!move || event.altKey || event.metaKey) return
    event.preventDefault()
    const line = lines.findIndex(({ name }) => name === cursor?.line) + move.lines
    onCursor({ time: times[clamp(index + move.steps, times)] ?? 0, line: move.lines ? lines[clamp(line, lines)]?.name : cursor?.line })
  }

  return (
    <figure className="metric" aria-label={capitalize(title)}>
      <figcaption><h3>{capitalize(title)}</h3> <span className="q"><Time at={at.toISOString()} />{events.map((label) => `, ${label}`)}</span></figcaption>
      <div
        ref={measure} className="plot" tabIndex={0} role="slider" aria-label={`Time in the chart of ${title}`}
        aria-valuemin={0} aria-valuemax={times.length - 1} aria-valuenow={index}
        aria-valuetext={[`${formatTime(at, new Date())}:${at.toTimeString().slice(6, 8)}`, ...events, ...readings.map(({ name = '', text }) => `${name} ${text}`.trim())].join(', ')}
        onPointerDown={point} onPointerMove={point} onKeyDown={press} onBlur={({ relatedTarget }) => relatedTarget?.role !== 'slider' && onCursor(undefined)}
        onPointerLeave={({ pointerType }) => pointerType === 'mouse' && onCursor(undefined)}
      >
        <svg height={height} aria-hidden="true">
          {width > 0 && <Plot {...{ times, lines, unit, markers, scales, width }} focus={cursor?.line} />}
          {cursor && <line className="cursor" x1={scales.x(time)} x2={scales.x(time)} y1={10} y2={scales.y(0)} />}
          {width > 0 && readings.map(({ name = '', value }) => typeof value === 'number' && <circle key={name} cx={scales.x(time)} cy={scales.y(value)} r={3} />)}
        </svg>
      </div>
      <ul className="readout">
        {readings.map(({ name, text }) => (
          <li key={name ?? ''} className={name && lines.length > 1 && name === cursor?.line ? 'focus' : ''}>
            <span className={name ? 'm' : 'q'}>{name ?? totalName(metric)}</span> <span>{text}</span>
          </li>
        ))}
      </ul>
    </figure>
  )
}

const keyMoves: Partial<Record<string, { steps: number; lines: number }>> = {
  ArrowLeft: { steps: -1, lines: 0 }, ArrowRight: { steps: 1, lines: 0 }, PageDown: { steps: -20, lines: 0 }, PageUp: { steps: 20, lines: 0 },
  Home: { steps: -Infinity, lines: 0 }, End: { steps: Infinity, lines: 0 }, ArrowUp: { steps: 0, lines: -1 }, ArrowDown: { steps: 0, lines: 1 },
}

const clamp = (index: number, list: unknown[]) => Math.max(0, Math.min(list.length - 1, index))

function totalName({ unit, series }: Metric): string {
  if (!series?.length) return 'Whole workload'
  return unit === 'percent' ? 'Average' : 'Total'
}

// reading describes a line at one time, such as "101 MiB, request 256 MiB, limit 512 MiB".
function reading({ values, request, limit }: Series, index: number, { name, unit }: Metric): string {
  const limitName = name === 'cpu' || name === 'memory' ? 'limit ' : 'size '
  return [labeled('', values?.[index], unit) || 'no data', labeled('request ', request?.[index], unit), labeled(limitName, limit?.[index], unit)].filter(Boolean).join(', ')
}

const labeled = (label: string, value: number | null | undefined, unit: Unit) => (typeof value === 'number' ? label + formatValue(value, unit) : '')

// useWidth returns the width of an element in pixels, and the ref for that element.
function useWidth() {
  const [width, setWidth] = useState(0)
  const measure = useCallback((element: HTMLDivElement) => {
    const observer = new ResizeObserver(() => setWidth(element.clientWidth))
    observer.observe(element)
    return () => observer.disconnect()
  }, [])
  return [width, measure] as const
}
