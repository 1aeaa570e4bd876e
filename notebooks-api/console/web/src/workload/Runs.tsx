import { queryOptions, useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'

import { type Job, api, dataOf } from '../api/client'
import { count, firstSentence } from '../format/text'
import { formatDuration, formatMessage, useNow } from '../format/time'
import { markOf } from '../jobs/JobRow'
import { Cell } from '../ui/Cell'
import { Failed, Loading } from '../ui/states'
import { Time } from '../ui/Time'

const limit = 20

// runsQuery queries the latest runs of a schedule, newest first.
export const runsQuery = (id: string, namespace: string) =>
  queryOptions({
    queryKey: ['jobs', 'runs-of', id],
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/jobs', { params: { query: { namespace, schedule: id, limit } }, signal })),
    refetchInterval: 5000,
  })

// Runs lists the latest runs of a schedule.
export function Runs({ schedule: { id = '', namespace } }: { schedule: Job }) {
  const query = useQuery(runsQuery(id, namespace))
  const now = useNow()
  if (!query.data) return query.error ? <Failed of={query} /> : <Loading label="runs" />
  const runs = query.data.items ?? []
  return (
    <section>
      <Failed of={query} />
      <div className="head"><h2>{runs.length === 0 ? 'No runs yet' : `${query.data.next ? 'The latest ' : ''}${count(runs.length, 'run')}`}</h2></div>
      {runs.length > 0 && (
        <table className="stack" aria-label="Runs">
          <thead><tr><th>Run</th><th>State</th><th>Scheduled</th><th className="n">Duration</th><th>Message</th></tr></thead>
          <tbody>{runs.map((run) => <Row key={run.id} run={run} now={now} />)}</tbody>
        </table>
      )}
    </section>
  )
}

function Row({ run, now }: { run: Job; now: Date }) {
  const scheduled = run.runOf?.scheduled ?? run.created
  const end = run.state === 'Running' ? now.toISOString() : run.finished
  return (
    <tr>
      <td className="whole-row"><Link className="m" to={`/jobs/${run.id ?? ''}`}>{run.name}</Link></td>
      <td><Cell mark={markOf(run)} /> {run.state}</td>
      <td>{scheduled && <Time at={scheduled} />}</td>
      <td className="n" data-label="for">{run.started && end && formatDuration(Date.parse(end) - Date.parse(run.started))}</td>
      <td className="wide q">{run.message && formatMessage(firstSentence(run.message), now)}</td>
    </tr>
  )
}
