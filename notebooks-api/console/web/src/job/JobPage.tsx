import { useQuery } from '@tanstack/react-query'
import { Link, useParams } from 'react-router'

import type { Gang, Job } from '../api/client'
import { gangQuery, jobQuery } from '../api/queries'
import { formatTime, useNow } from '../format/time'
import { markOf } from '../jobs/JobRow'
import { Failed, Loading } from '../ui/states'
import { Terminal } from '../ui/Terminal'
import { Header, Headline } from '../workload/Header'
import { Runs } from '../workload/Runs'
import { type Workload, isSchedule } from '../workload/workload'
import { WorkloadTabs } from '../workload/WorkloadTabs'
import { Actions } from './Actions'
import { Members } from './Members'
import { RunReport } from './RunReport'
import { Stages, stagesQuery } from './Stages'
import { describeState, explains, summarizeJob } from './summary'
import { Waiting } from './Waiting'

const hasEnded = ({ state }: Job) => ['Succeeded', 'Failed', 'Cancelled'].includes(state)

// JobPage shows a job or a schedule.
export default function JobPage() {
  const { id = '' } = useParams()
  const query = useQuery(jobQuery(id))
  if (!query.data) return query.error ? <Failed of={query} page /> : <Loading label="the job" />
  return (
    <>
      <Failed of={query} />
      <LoadedJob key={id} id={id} job={query.data} />
    </>
  )
}

function LoadedJob({ id, job }: { id: string; job: Job }) {
  const { kind, namespace, name, state, runOf, retryOf } = job
  const now = useNow()
  const hasGang = (state === 'Queued' || state === 'Running') && !isSchedule(job)
  const gang = useQuery({ ...gangQuery(id, state === 'Queued'), enabled: hasGang }).data ?? null
  const stages = useQuery(stagesQuery(job)).data ?? null
  const workload: Workload = { collection: 'jobs', id, kind, namespace, name, live: !hasEnded(job) && state !== 'Suspended', failed: state === 'Failed' }
  return (
    <>
      <Header workload={workload} mark={markOf(job)} state={describeState(job, now)} queue={job.effectiveQueue ?? job.queue} user={job.user}>
        {runOf && <span>run of <Link className="link" to={`/jobs/${runOf.id}`}>{runOf.name}</Link></span>}
        {retryOf && <span>retry of <Link className="link" to={`/jobs/${encodeURIComponent(retryOf)}`}>an earlier job</Link></span>}
        {job.deleted && <span>deleted {formatTime(new Date(job.deleted), now)}</span>}
        <Actions job={job} />
      </Header>
      <Headline summary={summarizeJob(job, gang, stages, now)} />
      <WorkloadTabs workload={workload}><Evidence job={job} gang={gang} /></WorkloadTabs>
      {!job.deleted && <Terminal command="muster" args={[[state === 'Queued' ? 'explain' : 'status'], ['-n', namespace], [`${kind.toLowerCase()}/${name}`]]} />}
    </>
  )
}

// Evidence supports the headline: the reason why a job waits, its progress, or the runs of a schedule.
function Evidence({ job, gang }: { job: Job; gang: Gang | null }) {
  if (isSchedule(job)) return <Runs schedule={job} />
  if (job.state === 'Queued') return gang && explains(gang, job) && <Waiting job={job} gang={gang} />
  if (job.state !== 'Running') return <RunReport job={job} />
  return (
    <>
      <Stages job={job} />
      <RunReport job={job} />
      {gang && <Members gang={gang} />}
    </>
  )
}
