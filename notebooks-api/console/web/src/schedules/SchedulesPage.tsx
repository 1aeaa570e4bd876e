import { queryOptions, useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'

import type { Job } from '../api/client'
import { count, kindName } from '../format/text'
import { formatTime, useNow } from '../format/time'
import { Actions, runKinds } from '../job/Actions'
import { markOf } from '../jobs/JobRow'
import { fetchJobs } from '../jobs/queries'
import { SubmitLink } from '../submit/SubmitLink'
import { Cell } from '../ui/Cell'
import { Failed, Loading, Note } from '../ui/states'
import './schedules.css'

const schedulesQuery = queryOptions({
  queryKey: ['jobs', 'schedules'],
  queryFn: async ({ signal }) => {
    const schedules: Job[] = []
    for (const kind of Object.keys(runKinds)) {
      let cursor: string | undefined
      do {
        const page = await fetchJobs({ kind, limit: 500, ...(cursor && { cursor }) }, signal)
        schedules.push(...page.jobs)
        cursor = page.next
      } while (cursor)
    }
    return schedules.sort((a, b) => a.namespace.localeCompare(b.namespace) || a.name.localeCompare(b.name))
  },
  refetchInterval: 5000,
})

export default function SchedulesPage() {
  const query = useQuery(schedulesQuery)
  const now = useNow()
  const schedules = query.data ?? []
  return (
    <>
      <title>Schedules · Muster</title>
      <div className="hero">
        <h1 className="headline">{schedules.length > 0 ? summary(schedules, now) : 'Schedules'}</h1>
        <SubmitLink to="/submit?when=schedule">Create a schedule</SubmitLink>
      </div>
      <Failed of={query} />
      {query.isPending && <Loading label="schedules" />}
      {query.data?.length === 0 && <Note title="No schedules yet"><p>A schedule runs a container job or a Spark application at fixed times.</p></Note>}
      {schedules.length > 0 && (
        <table className="rows schedules" aria-label="Schedules">
          <thead>
            <tr>
              <th><span className="sr">State</span></th><th>Schedule</th><th className="x">Namespace</th><th className="x y">Kind</th><th>Times</th><th>Next run</th>
              <th>Last run</th><th><span className="sr">Actions</span></th>
            </tr>
          </thead>
          <tbody>{schedules.map((schedule) => <Row key={schedule.id} job={schedule} now={now} />)}</tbody>
        </table>
      )}
    </>
  )
}

function summary(schedules: Job[], now: Date): string {
  const next = schedules.flatMap(({ schedule }) => schedule?.nextRun ?? []).sort()[0]
  const failed = schedules.filter(({ lastRun }) => lastRun?.state === 'Failed').length
  const first = next ? `The next run is due at ${formatTime(new Date(next), now)}.` : 'No run is planned.'
  return failed === 0 ? first : `${first} The last run of ${count(failed, 'schedule')} failed.`
}

function Row({ job, now }: { job: Job; now: Date }) {
  const { id = '', schedule, lastRun } = job
  return (
    <tr>
      <td><Cell mark={markOf(job)} label={job.state} /></td>
      <td><Link className="m" to={`/jobs/${id}`}>{job.name}</Link></td>
      <td className="x">{job.namespace}</td>
      <td className="x y q">{kindName(runKinds[job.kind] ?? job.kind)}</td>
      <td className="detail"><code>{schedule?.expression}</code> <span className="q">{schedule?.timeZone ?? 'cluster time zone'}</span></td>
      <td className="detail" data-label="Next run: ">{nextRun(job, now)}</td>
      <td className="detail" data-label="Last run: ">
        {lastRun ? <Link className={`link ${lastRun.state === 'Failed' ? 'error' : ''}`} to={`/jobs/${lastRun.id}`}>{lastRun.state}, {formatTime(new Date(lastRun.created), now)}</Link> : <span className="q">None</span>}
        {' · '}<Link className="link q" to={`/jobs?schedule=${id}&namespace=${job.namespace}`} aria-label={`All runs of ${job.name}`}>All runs</Link>
      </td>
      <td className="detail"><Actions job={job} inList /></td>
    </tr>
  )
}

function nextRun({ schedule, state, message }: Job, now: Date): string {
  if (schedule?.nextRun) return formatTime(new Date(schedule.nextRun), now)
  return state === 'Suspended' ? state : (message ?? state)
}
