import { useQuery } from '@tanstack/react-query'

import { type Booking, type NodeWindow, api, dataOf } from '../api/client'
import { count, list } from '../format/text'
import { formatTime, useNow } from '../format/time'
import { Failed } from '../ui/states'
import './timeline.css'

// Span is one row of the timeline. It has no end if it lasts for an unknown time.
interface Span {
  name: string
  kind: 'maintenance' | 'reservation' | 'booking'
  what: string
  start: Date
  end: Date | undefined
  nodes: number
  conflicts?: string[]
}

const dateOf = (at: string | undefined) => (at ? new Date(at) : undefined)

function spanOfWindow({ name, start, end, nodes, queues, conflicts, staying }: NodeWindow): Span {
  const span = { name, start: new Date(start ?? 0), end: dateOf(end), nodes, conflicts: [...(conflicts ?? [])] }
  if (staying > 0) span.conflicts.push(`${count(staying, 'workload')} will not leave in time`)
  return queues?.length ? { ...span, kind: 'reservation', what: `reserved for ${list(queues)}` } : { ...span, kind: 'maintenance', what: 'maintenance' }
}

function spanOfBooking({ namespace = '', name, queue, start, end, nodes, promised }: Booking): Span {
  const what = `${promised ? 'promised' : 'booked'} start in queue ${queue}`
  return { name: name ? `${namespace}/${name}` : 'another team’s job', kind: 'booking', what, start: new Date(start), end: dateOf(end), nodes }
}

// Timeline shows the maintenance windows, the reservations and the booked starts on one time axis.
export function Timeline() {
  const windows = useQuery({
    queryKey: ['windows'],
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/windows', { signal })),
    refetchInterval: 10_000,
  })
  const now = useNow()
  const all = windows.data?.items ?? []
  const invalid = all.filter(({ state }) => state === 'Invalid')
  const spans = [...all.filter(({ state }) => state === 'Upcoming' || state === 'Active').map(spanOfWindow), ...(windows.data?.booked ?? []).map(spanOfBooking)]
  if (spans.length + invalid.length === 0) return windows.data ? null : <Failed of={windows} />
  spans.sort((a, b) => a.start.getTime() - b.start.getTime())
  const hour = 3_600_000
  const length = 1.1 * Math.max(hour, ...spans.map(({ start, end }) => (end ?? start).getTime() - now.getTime()))
  // The scale is a square root, so that a window next week leaves room for today.
  const percentOf = (at: Date) => 100 * Math.sqrt(Math.max(0, at.getTime() - now.getTime()) / length)
  const ticks = [1 / 3, 2 / 3].map((part) => formatTime(new Date(now.getTime() + part * part * length), now))
  return (
    <section className="timeline" aria-labelledby="timeline">
      <div className="head"><h2 id="timeline">Timeline</h2><span className="q">Later times are compressed.</span></div>
      <ol>
        {spans.length > 0 && <li aria-hidden="true"><span /><span className="ticks q">{['now', ...ticks].map((tick, i) => <span key={i}>{tick}</span>)}</span></li>}
        {spans.map(({ name, kind, what, start, end, nodes, conflicts }, i) => (
          <li key={i}>
            <span>
              <b className="m">{name}</b>{' '}
              <span className="q">{what}, {count(nodes, 'node')}, {end ? `${formatTime(start, now)} to ${formatTime(end, now)}` : `from ${formatTime(start, now)}`}</span>
              {conflicts?.map((conflict) => <span key={conflict} className="error conflict">Conflict: {conflict}</span>)}
            </span>
            <span className="track" aria-hidden="true">
              <i className={end ? kind : `${kind} open`} style={{ left: `${percentOf(start)}%`, right: `${end ? 100 - percentOf(end) : 0}%` }} />
            </span>
          </li>
        ))}
        {invalid.map(({ name, conflicts }) => <li key={name}><span><b className="m">{name}</b> <span className="error">has no effect: {conflicts?.join('; ')}</span></span></li>)}
      </ol>
    </section>
  )
}
