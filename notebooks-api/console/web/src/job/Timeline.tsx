import type { ReactNode } from 'react'

import { formatTime } from '../format/time'
import { type StartTime, shortTime } from '../whatif/forecast'
import type { Axis } from './axis'

// Timeline draws a time axis around a chart, with lines for the present and for the job's start.
export function Timeline({ axis, start, children }: { axis: Axis; start: StartTime | undefined; children: ReactNode }) {
  const now = new Date(axis.now)
  const at = (time: number) => ({ left: `${axis.x(time)}%` })
  return (
    <div className="timeline">
      {axis.ticks.map((tick) => <span key={tick} className="time" style={at(tick)}><span>{formatTime(new Date(tick), now)}</span></span>)}
      {children}
      <span className="moment" style={at(axis.now)}><span>now</span></span>
      {start && <span className="moment start" style={at(start.at.getTime())}><span>starts {shortTime(start, now)}</span></span>}
    </div>
  )
}
