import { Link } from 'react-router'

import type { Job } from '../api/client'
import { isStuck } from '../jobs/groups'
import { reasons } from '../jobs/reasons'
import { Cell } from '../ui/Cell'
import { count, firstOf } from '../words/text'
import { span } from '../words/time'

const most = 8

// Stuck are the jobs that wait for somebody, the longest first.
export function Stuck({ jobs, now }: { jobs: Job[]; now: Date }) {
  const stuck = jobs.filter(isStuck).sort((a, b) => (a.created ?? '').localeCompare(b.created ?? ''))
  return (
    <section>
      <div className="head"><h2>Need your action</h2></div>
      {stuck.length === 0 && <p className="q">No job needs your action.</p>}
      <ul className="why">
        {stuck.slice(0, most).map((job) => (
          <li key={job.id}>
            <Cell mark="ill" />
            <Link className="m" to={`/jobs/${job.id ?? ''}`}>{job.name}</Link>
            <span className="num">{job.created && span(now.getTime() - new Date(job.created).getTime())}</span>
            <small>{firstOf(job.message ?? '')}</small>
          </li>
        ))}
      </ul>
      {stuck.length > most && <p className="q"><Link to="/jobs">and {count(stuck.length - most, 'more', 'more')}</Link></p>}
    </section>
  )
}

// Waits are what the others wait for.
export function Waits({ jobs }: { jobs: Job[] }) {
  const waiting = jobs.filter((job) => job.state === 'Queued' && !isStuck(job))
  const groups = reasons.map((reason) => ({ ...reason, jobs: waiting.filter((job) => job.reason === reason.key) })).filter((group) => group.jobs.length > 0)
  return (
    <section>
      <div className="head"><h2>Wait for</h2></div>
      {groups.length === 0 && <p className="q">No job waits.</p>}
      <ul className="why">
        {groups.map((group) => (
          <li key={group.key}>
            <b>{group.jobs.length}</b>
            <Link to={`/jobs?reason=${group.key}`}>{group.name}</Link>
            <span className="num">{count(group.jobs.reduce((sum, job) => sum + (job.pods ?? 0), 0), 'pod')}</span>
            <small>{group.means}</small>
          </li>
        ))}
      </ul>
    </section>
  )
}
