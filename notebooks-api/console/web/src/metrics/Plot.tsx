import { memo } from 'react'

import { linePath, timeTicks } from './geometry'
import type { Marker } from './markers'
import type { Series, Unit } from './queries'
import { formatValue, valueTicks } from './units'

export const height = 172
const margin = { left: 72, right: 20, top: 14, bottom: 22 }

// Scales maps Unix times and values to pixels.
export interface Scales {
  x: (time: number) => number
  y: (value: number) => number
  ticks: number[]
}

export function scalesOf(times: number[], lines: Series[], unit: Unit, width: number): Scales {
  const all = lines.flatMap(({ values, request, limit }) => [values, request, limit].map((list) => Math.max(0, ...(list ?? []).map((value) => value ?? 0))))
  const ticks = valueTicks(Math.max(0, ...all), unit)
  const [start = 0, end = 0, highest = 1] = [times[0], times.at(-1), ticks.at(-1)]
  return {
    x: (time) => margin.left + (Math.max(0, time - start) / (end - start || 1)) * (width - margin.left - margin.right),
    y: (value) => margin.top + (1 - value / highest) * (height - margin.top - margin.bottom),
    ticks,
  }
}

interface Props {
  times: number[]
  lines: Series[]
  unit: Unit
  markers: Marker[]
  scales: Scales
  width: number
  // focus is the name of the line to highlight.
  focus: string | undefined
}

// Plot draws the axes, the markers and the lines of a chart. It is not drawn again when the pointer moves along a line.
export const Plot = memo(function Plot({ times, lines, unit, markers, scales: { x, y, ticks }, width, focus }: Props) {
  const path = (values: Series['values'] | undefined) => linePath(values ?? [], (i) => x(times[i] ?? 0), y)
  // Pods usually share their request and their limit.
  const distinct = (bound: 'request' | 'limit') => [...new Set(lines.map((line) => path(line[bound])))].map((d) => d && <path key={d} className={bound} d={d} />)
  const focused = lines.length > 1 ? lines.find(({ name }) => name === focus) : undefined
  return (
    <>
      {ticks.map((value) => (
        <g key={value}>
          <line className="rule" x1={margin.left} x2={width - margin.right} y1={y(value)} y2={y(value)} />
          <text x={margin.left - 8} y={y(value) + 4} textAnchor="end">{value === 0 ? 0 : formatValue(value, unit)}</text>
        </g>
      ))}
      {timeTicks(times[0] ?? 0, times.at(-1) ?? 0, Math.max(3, width / 90)).map(({ time, label }) => (
        <g key={time}>
          <line className="rule" x1={x(time)} x2={x(time)} y1={y(0)} y2={y(0) + 5} />
          <text x={x(time)} y={height - 4} textAnchor="middle">{label}</text>
        </g>
      ))}
      {markers.map(({ type, time }, i) => (
        <g key={i} transform={`translate(${x(time)} 0)`}>
          <line className={type} y1={10} y2={y(0)} />
          <MarkerShape type={type} />
        </g>
      ))}
      {distinct('limit')}
      {distinct('request')}
      {lines.map(({ name = '', values }) => <path key={name} className="use" d={path(values)} />)}
      {focused && <path className="use focus" d={path(focused.values)} />}
    </>
  )
})

export function MarkerShape({ type }: Pick<Marker, 'type'>) {
  return <path className={type} d={type === 'restart' ? 'M-3.5 1.5l7 7m0-7l-7 7' : 'M-4 1h8l-4 8z'} />
}
