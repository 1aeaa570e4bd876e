import { useQuery } from '@tanstack/react-query'
import { Link, useParams } from 'react-router'

import type { Gang, Job } from '../api/client'
import { gangOf, jobOf } from '../api/queries'
import { markOf } from '../jobs/JobRow'
import { Cell } from '../ui/Cell'
import { Failed, Loading } from '../ui/states'
import { Terminal } from '../ui/Terminal'
import { count, kindName } from '../words/text'
import { clock, nameOf, span, useNow } from '../words/time'
import { Actions } from './Actions'
import { History } from './History'
import { Log } from './Log'
import { Members } from './Members'
import { Stages, stagesOf } from './Stages'
import { answerOf, explains } from './answer'
import { Waiting } from './Waiting'

const ended = ['Succeeded', 'Failed', 'Cancelled']

export default function JobPage() {
  const { id = '' } = useParams()
  const job = useQuery(jobOf(id))
  const isOver = job.data ? ended.includes(job.data.state) : false
  const gang = useQuery({ ...gangOf(id, job.data?.state === 'Queued'), enabled: job.data !== undefined && !isOver })
  if (!job.data) return job.error ? <Failed of={job} /> : <Loading what="The job" />
  return (
    <>
      <title>{`${job.data.name} · Muster`}</title>
      <Failed of={job} />
      <Top job={job.data} />
      <Answer job={job.data} gang={gang.data ?? null} />
      {job.data.state === 'Queued' && gang.data && explains(gang.data, job.data) && <Waiting job={job.data} gang={gang.data} />}
      {job.data.state === 'Running' && <Stages job={job.data} />}
      {job.data.state === 'Running' && gang.data && <Members gang={gang.data} />}
      {(job.data.state === 'Running' || isOver) && <Log key={id} id={id} live={!isOver} />}
      <History job={job.data} />
      <Terminal command="muster" args={[[job.data.state === 'Queued' ? 'explain' : 'status'], ['-n', job.data.namespace], [job.data.name]]} />
    </>
  )
}

function Top({ job }: { job: Job }) {
  const now = useNow()
  const queue = job.effectiveQueue ?? job.queue
  const since = job.state === 'Running' ? (job.started ?? job.created) : job.created
  return (
    <div className="crumb">
      <b>{job.name}</b>
      <span><Cell mark={markOf(job)} /> {job.state.toLowerCase()}{since && !ended.includes(job.state) && ` for ${span(now.getTime() - new Date(since).getTime())}`}</span>
      <span>
        {kindName(job.kind)} in {job.namespace}
        {queue && <>, queue <Link className="link" to={`/jobs?queue=${encodeURIComponent(queue)}`}>{queue}</Link></>}
      </span>
      {job.pods ? <span>{count(job.pods, 'pod')}</span> : null}
      {job.user && <span>by {nameOf(job.user)}</span>}
      {job.deleted ? <span className="end">deleted {clock(new Date(job.deleted), now)}</span> : <Actions job={job} />}
    </div>
  )
}

// Answer is the sentence that the page is for, and the time that goes with it.
function Answer({ job, gang }: { job: Job; gang: Gang | null }) {
  const stages = useQuery(stagesOf(job)).data ?? null
  const answer = answerOf(job, gang, stages, useNow())
  return (
    <div className="hero">
      <div role="status">
        <h1 className="say">{answer.sentence}</h1>
        {answer.more && <p className="say-2">{answer.more}</p>}
      </div>
      {answer.time && (
        <p className="when">
          <b className={answer.time.mark ?? ''}>{answer.time.at}</b>
          <span>{answer.time.means}</span>
          {answer.time.more && <span className="q">{answer.time.more}</span>}
        </p>
      )}
    </div>
  )
}
