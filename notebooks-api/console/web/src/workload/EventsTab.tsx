import { useQuery } from '@tanstack/react-query'

import { capitalize, count } from '../format/text'
import { formatMessage, shortUserName, useNow } from '../format/time'
import { Segments } from '../ui/Segments'
import { Failed, Loading } from '../ui/states'
import { Time } from '../ui/Time'
import { useQueryParameter } from '../ui/useQueryParameter'
import { Forbidden } from './Forbidden'
import { type TimelineEntry, timelineQuery } from './queries'
import type { TabProps } from './workload'

const filters = [
  { value: '', label: 'All', accepts: () => true },
  { value: 'warnings', label: 'Warnings', accepts: ({ warning }: TimelineEntry) => warning === true },
  { value: 'muster', label: 'Muster', accepts: ({ source }: TimelineEntry) => source === 'muster' },
  { value: 'kubernetes', label: 'Kubernetes', accepts: ({ source }: TimelineEntry) => source === 'kubernetes' },
]

export default function EventsTab({ workload }: TabProps) {
  const query = useQuery(timelineQuery(workload))
  const [show, setShow] = useQueryParameter('show')
  const now = useNow()
  if (!query.data) return query.error ? <Failed of={query} /> : <Loading label="events" />
  const { items, omitted, forbidden } = query.data
  const filter = filters.find(({ value }) => value === show)
  const shown = filter ? items.filter(filter.accepts) : items
  const warnings = items.filter(({ warning }) => warning).length
  return (
    <section>
      <Failed of={query} />
      <div className="head">
        <h2>{count(items.length, 'event')}, {warnings === 0 ? 'no warnings' : `including ${count(warnings, 'warning')}`}</h2>
        <span className="q">newest first, times in {Intl.DateTimeFormat().resolvedOptions().timeZone}</span>
        <span className="end"><Segments label="Events to show" value={filter?.value ?? ''} options={filters} onChange={setShow} /></span>
      </div>
      {shown.length === 0 ? <p>No events match this filter.</p> : (
        <table className="stack" aria-label="Events">
          <thead><tr><th>Time</th><th>Event</th><th>Source</th><th>Message</th></tr></thead>
          <tbody>{shown.map((entry, i) => <Row key={i} entry={entry} now={now} />)}</tbody>
        </table>
      )}
      <Forbidden resources={forbidden} />
      <p className="q remark">{omitted ? `${count(omitted, 'more event is', 'more events are')} not shown. ` : ''}By default, Kubernetes keeps its events for one hour.</p>
    </section>
  )
}

function Row({ entry: { time, source, warning, reason, object, container, message = '', user, count: times = 1 }, now }: { entry: TimelineEntry; now: Date }) {
  // For a change by a user, the reason is the ID of the API's operation, such as suspend-job.
  const isRequest = source === 'muster' && reason.includes('-')
  return (
    <tr>
      <td className="q"><Time at={time} /></td>
      <td className={warning ? 'error' : ''}>
        {warning && <span role="img" aria-label="Warning">⚠ </span>}
        <b>{isRequest ? `${capitalize(reason.split('-')[0] ?? '')} requested` : reason}</b>
        {times > 1 && <span className="q"> {times} times</span>}
      </td>
      <td className="q">{object ? <span className="m">{object}</span> : capitalize(source)}{container && ` (${container})`}</td>
      <td className="wide">{user ? `by ${shortUserName(user)}` : message && formatMessage(message, now)}</td>
    </tr>
  )
}
