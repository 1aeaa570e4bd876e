import { useQuery } from '@tanstack/react-query'
import { Link, useParams } from 'react-router'

import type { Gang, Job } from '../api/client'
import { gangQuery, jobQuery } from '../api/queries'
import { markOf } from '../jobs/JobRow'
import { Cell } from '../ui/Cell'
import { Failed, Loading } from '../ui/states'
import { Terminal } from '../ui/Terminal'
import { count, kindName } from '../format/text'
import { formatTime, shortUserName, formatDuration, useNow } from '../format/time'
import { Actions } from './Actions'
import { History } from './History'
import { Log } from './Log'
import { Members } from './Members'
import { Stages, stagesQuery } from './Stages'
import { summarizeJob, explains } from './summary'
import { Waiting } from './Waiting'

const ended = ['Succeeded', 'Failed', 'Cancelled']

export default function JobPage() {
  const { id = '' } = useParams()
  const job = useQuery(jobQuery(id))
  const isFinished = job.data ? ended.includes(job.data.state) : false
  const gang = useQuery({ ...gangQuery(id, job.data?.state === 'Queued'), enabled: job.data !== undefined && !isFinished })
  if (!job.data) return job.error ? <Failed of={job} /> : <Loading label="the job" />
  return (
    <>
      <title>{`${job.data.name} · Muster`}</title>
      <Failed of={job} />
      <JobHeader job={job.data} />
      <Headline job={job.data} gang={gang.data ?? null} />
      {job.data.state === 'Queued' && gang.data && explains(gang.data, job.data) && <Waiting job={job.data} gang={gang.data} />}
      {job.data.state === 'Running' && <Stages job={job.data} />}
      {job.data.state === 'Running' && gang.data && <Members gang={gang.data} />}
      {(job.data.state === 'Running' || isFinished) && <Log key={id} path={`/v1/jobs/${id}`} live={!isFinished} roles={job.data.podStatuses?.map((pod) => pod.role ?? pod.name) ?? []} />}
      <History job={job.data} />
      <Terminal command="muster" args={[[job.data.state === 'Queued' ? 'explain' : 'status'], ['-n', job.data.namespace], [job.data.name]]} />
    </>
  )
}

function JobHeader({ job }: { job: Job }) {
  const now = useNow()
  const queue = job.effectiveQueue ?? job.queue
  const since = job.state === 'Running' ? (job.started ?? job.created) : job.created
  return (
    <div className="crumb">
      <b>{job.name}</b>
      <span><Cell mark={markOf(job)} /> {job.state.toLowerCase()}{since && !ended.includes(job.state) && ` for ${formatDuration(now.getTime() - new Date(since).getTime())}`}</span>
      <span>
        {kindName(job.kind)} in {job.namespace}
        {queue && <>, queue <Link className="link" to={`/jobs?queue=${encodeURIComponent(queue)}`}>{queue}</Link></>}
      </span>
      {job.pods ? <span>{count(job.pods, 'pod')}</span> : null}
      {job.user && <span>by {shortUserName(job.user)}</span>}
      {job.deleted ? <span className="end">deleted {formatTime(new Date(job.deleted), now)}</span> : <Actions job={job} />}
    </div>
  )
}

// Headline shows the job's status in one sentence, with the related start or end time.
function Headline({ job, gang }: { job: Job; gang: Gang | null }) {
  const stages = useQuery(stagesQuery(job)).data ?? null
  const summary = summarizeJob(job, gang, stages, useNow())
  return (
    <div className="hero">
      <div role="status">
        <h1 className="headline">{summary.sentence}</h1>
        {summary.detail && <p className="subhead">{summary.detail}</p>}
      </div>
      {summary.time && (
        <p className="when">
          <b className={summary.time.mark ?? ''}>{summary.time.at}</b>
          <span>{summary.time.caption}</span>
          {summary.time.detail && <span className="q">{summary.time.detail}</span>}
        </p>
      )}
    </div>
  )
}
