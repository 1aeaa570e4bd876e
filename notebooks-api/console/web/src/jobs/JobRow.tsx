import { Link } from 'react-router'

import type { Job } from '../api/client'
import { Cell, type Mark } from '../ui/Cell'
import { amount, gpuMemory, lentCPU } from '../format/amounts'
import { firstSentence, kindName } from '../format/text'
import { formatDuration, formatMessage, formatTime, shortUserName } from '../format/time'
import { describeStart, shortTime, startTimeOf } from '../whatif/forecast'
import { isStuck } from './groups'
import type { Selection } from './selection'

export function markOf(job: Job): Mark {
  if (isStuck(job) || job.state === 'Failed') return 'error'
  if (job.state === 'Queued') return 'wants'
  if (job.state === 'Running') return 'has'
  return job.state === 'Succeeded' || job.state === 'Cancelled' ? 'done' : 'free'
}

interface Props {
  job: Job
  now: Date
  // current marks the row that the keys j and k have moved to.
  current: boolean
  selection: Selection
  index: number
  measure: (row: HTMLTableRowElement | null) => void
}

export function JobRow({ job, now, current, selection, index, measure }: Props) {
  const status = statusText(job, now)
  return (
    <tr className={current ? 'sel' : ''} data-index={index} ref={measure}>
      <td><Cell mark={markOf(job)} label={job.state} /></td>
      <td className="name"><Link className="m" to={`/jobs/${job.id ?? ''}`} title={job.name}>{job.name}</Link></td>
      <td className="x">{job.namespace}</td>
      <td className="x y">{job.effectiveQueue ?? job.queue}</td>
      <td className="x y q">{kindName(job.kind)}</td>
      <td className="x y user" title={job.user}>{shortUserName(job.user ?? '')}</td>
      <td className="n x">{requestedCPUs(job)}</td>
      <td className="n x">{requestedGPUs(job)}</td>
      <td className="wide" {...(typeof status === 'string' && { title: status })}>{status}</td>
      <td className="n x y q">{job.created && formatTime(new Date(job.created), now)}</td>
      <StartCell job={job} now={now} />
      <td className="n x q">{durationText(job, now)}</td>
      <td className="pick">
        {selection.accepts(job) && <input type="checkbox" aria-label={`Select ${job.name}`} checked={selection.has(job)} onChange={(event) => selection.set([job], event.target.checked)} />}
      </td>
    </tr>
  )
}

// StartCell shows when a job has started, or is likely to start.
function StartCell({ job, now }: Pick<Props, 'job' | 'now'>) {
  const likely = job.likelyStart && startTimeOf({ likely: job.likelyStart })
  if (job.whyNoEstimate) return <td className="n x q" title={job.whyNoEstimate}>unknown</td>
  if (!likely) return <td className="n x q">{job.started && job.state !== 'Queued' && formatTime(new Date(job.started), now)}</td>
  const { caption, detail } = describeStart(likely, now)
  return <td className="n x" title={`${caption}; ${detail}`}>{shortTime(likely, now)}</td>
}

function requestedCPUs(job: Job): string {
  const lent = requested(job, lentCPU, 1000)
  return [requested(job, 'cpu'), lent && `${lent} lent`].filter(Boolean).join(' + ')
}

function requestedGPUs(job: Job): string {
  const shares = requested(job, gpuMemory, 2 ** 30)
  return [requested(job, 'nvidia.com/gpu'), shares && `${shares} GiB`].filter(Boolean).join(' + ')
}

function requested(job: Job, resource: string, unit = 1): string {
  const n = amount(job.requests?.[resource]) / unit
  return n ? n.toLocaleString('en', { maximumFractionDigits: 2, useGrouping: false }) : ''
}

function statusText(job: Job, now: Date) {
  const tasks = /tasks (\d+)\/(\d+)/.exec(job.progress ?? '')
  if (job.state === 'Running' && tasks && !job.needsAction) {
    const [done, all] = [Number(tasks[1]), Number(tasks[2])]
    return (
      <>
        <span className="pg" aria-hidden="true"><i style={{ width: `${(100 * done) / Math.max(all, 1)}%` }} /></span>
        {done} of {all} tasks
      </>
    )
  }
  const progress = job.state === 'Running' ? job.progress : undefined
  return formatMessage(firstSentence(job.message ?? progress ?? job.state), now)
}

function durationText(job: Job, now: Date): string {
  const end = job.finished ?? job.deleted ?? (job.state === 'Running' ? now : undefined)
  return job.started && end ? formatDuration(new Date(end).getTime() - new Date(job.started).getTime()) : ''
}
