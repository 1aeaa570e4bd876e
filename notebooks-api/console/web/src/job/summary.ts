import type { Gang, Job, Stages } from '../api/client'
import { describeAmounts } from '../format/amounts'
import { afterFirstSentence, count, sentence } from '../format/text'
import { formatTime, formatDuration, formatMessage } from '../format/time'
import type { Summary } from '../workload/Header'
import { describeWait } from './start'

// requiresAction reports whether a gang cannot start until a person changes something.
export function requiresAction({ needsAction }: Gang['verdict']): boolean {
  return needsAction === true
}

// explains reports whether the scheduler's record explains why a job is queued. It returns false once the pods are
// bound to nodes.
export function explains({ verdict }: Gang, job: Job): boolean {
  return verdict.cause !== undefined && (job.needsAction !== true || verdict.cause === job.cause)
}

export function summarizeJob(job: Job, gang: Gang | null, stages: Stages | null, now: Date): Summary {
  const message = formatMessage(job.message ?? '', now)
  switch (job.state) {
    case 'Queued':
      if (gang && explains(gang, job)) return withEviction(summarizeWaiting(gang, now), job, message)
      return { sentence: sentence(message) || 'The job’s pods are starting.', detail: afterFirstSentence(message) }
    case 'Running':
      if (job.needsAction) return { sentence: sentence(message), detail: afterFirstSentence(message) }
      return { ...(describeStage(stages) ?? { sentence: describeProgress(job), detail: describeRun(job, now) }), ...(gang?.ends && { time: timeWithCountdown(new Date(gang.ends), now, 'estimated end') }) }
    case 'Suspended':
      return { sentence: job.schedule ? 'The schedule is suspended and starts no runs.' : 'The job is suspended until it is resumed.', detail: sentence(message) }
    case 'Scheduled':
      return summarizeSchedule(job, message, now)
    case 'Succeeded':
      return { sentence: `The job succeeded${durationSuffix(job)}.` }
    default:
      return { sentence: sentence(message) || `The job ${job.state === 'Cancelled' ? 'was ' : ''}${job.state.toLowerCase()}.`, detail: afterFirstSentence(message) }
  }
}

// describeState returns a job's state and, if it is known, how long the job has been in that state.
export function describeState({ state, history, created, started }: Job, now: Date): string {
  const phases = history ?? []
  const entered = phases[phases.findLastIndex((phase) => phase.state !== state) + 1]?.since
  const starts: Partial<Record<Job['state'], string | undefined>> = { Queued: entered ?? created, Running: entered ?? started, Suspended: entered }
  const since = starts[state]
  return `${state.toLowerCase()}${since ? ` for ${formatDuration(now.getTime() - Date.parse(since))}` : ''}`
}

function summarizeSchedule({ schedule, needsAction }: Job, message: string, now: Date): Summary {
  if (needsAction || !schedule?.nextRun) return { sentence: sentence(message) || 'The schedule has no next run.', detail: afterFirstSentence(message) }
  const next = new Date(schedule.nextRun)
  return {
    sentence: `The next run starts in ${formatDuration(next.getTime() - now.getTime())}.`,
    detail: `The schedule is “${schedule.expression}”${schedule.timeZone ? ` in the time zone ${schedule.timeZone}` : ''}.`,
    time: { at: formatTime(next, now), caption: 'next run, in your time zone' },
  }
}

function summarizeWaiting(gang: Gang, now: Date): Summary {
  const { verdict } = gang
  const summary: Summary = { sentence: sentence(verdict.summary ?? verdict.message), detail: [...(verdict.evidence ?? []), verdict.cure ?? ''].join(' ').trim() }
  if (requiresAction(verdict)) return { ...summary, time: { at: 'never', caption: 'unless the job or the cluster changes', mark: 'error' } }
  const time = describeWait(gang, now)
  return time ? { ...summary, time } : summary
}

// withEviction adds the message of a job that has returned to its queue. Only that message names the eviction.
function withEviction(summary: Summary, { history }: Job, message: string): Summary {
  if (!message || history?.findLast(({ state }) => state !== 'Queued')?.state !== 'Running') return summary
  return { ...summary, detail: `The job was running, and waits again. ${sentence(message)} ${summary.detail ?? ''}`.trim() }
}

function timeWithCountdown(at: Date, now: Date, caption: string) {
  const left = at.getTime() - now.getTime()
  return { at: formatTime(at, now), caption: left > 0 ? `${caption}, in ${formatDuration(left)}` : caption }
}

// describeStage describes the running stage of a Spark application, and its slow task if there is one.
function describeStage(stages: Stages | null): { sentence: string; detail?: string } | null {
  const stage = stages?.items?.find(({ state }) => state === 'running')
  if (!stage) return null
  const done = `Stage ${stage.id} is ${Math.floor((100 * stage.tasks.done) / Math.max(1, stage.tasks.total))}% done`
  const slow = stages?.slow
  if (!slow) return { sentence: `${done}.`, detail: stage.name }
  return {
    sentence: `${done}, and one of its tasks is slow.`,
    detail: `Task ${slow.task} on executor ${slow.executor} has been running for ${formatDuration(slow.seconds * 1000)}; the median task took ${formatDuration(slow.median * 1000)}.`,
  }
}

function describeProgress(job: Job): string {
  const stages = /stages (\d+)\/(\d+)/.exec(job.progress ?? '')
  const tasks = /tasks (\d+)\/(\d+)/.exec(job.progress ?? '')
  if (stages && tasks) return `${stages[1] ?? ''} of ${stages[2] ?? ''} stages and ${tasks[1] ?? ''} of ${tasks[2] ?? ''} tasks are done.`
  if (job.indexes && job.indexes.total > 1) return `${job.indexes.succeeded} of ${job.indexes.total} indexes ${job.indexes.succeeded === 1 ? 'is' : 'are'} done, and ${count(job.indexes.running, 'is', 'are')} running.`
  const pods = job.podStatuses ?? []
  const running = pods.filter(({ phase }) => phase === 'Running')
  if (pods.length >= maxPodStatuses || running.length === 0) return `The job is running${job.pods ? ` with ${count(job.pods, 'pod')}` : ''}.`
  const nodes = [...new Set(running.map(({ node }) => node))]
  const where = nodes.length === 1 ? `node ${nodes[0] ?? ''}` : count(nodes.length, 'node')
  const wanted = Math.max(job.pods ?? 0, running.length)
  if (running.length < wanted) return `${running.length} of ${wanted} pods ${running.length === 1 ? 'is' : 'are'} running on ${where}.`
  return `${count(wanted, 'pod is', 'pods are')} running on ${where}.`
}

// maxPodStatuses is the number of pods after which the API cuts off the list in a job.
const maxPodStatuses = 200

// describeRun describes a running job's start time, its requests, and any problem that it has recovered from.
function describeRun({ started, requests, podStatuses, message = '' }: Job, now: Date): string {
  const size = describeAmounts(requests)
  const facts = [started && `started at ${formatTime(new Date(started), now)}`, size && `requests ${size}`].filter(Boolean)
  const restarts = (podStatuses ?? []).reduce((sum, pod) => sum + pod.restarts, 0)
  return [
    facts.length > 0 && `The job ${facts.join(' and ')}.`,
    restarts > 0 && `Its containers have restarted ${count(restarts, 'time')}.`,
    sentence(formatMessage(message, now)),
  ].filter(Boolean).join(' ')
}

function durationSuffix({ started, finished }: Job): string {
  return started && finished ? ` after ${formatDuration(new Date(finished).getTime() - new Date(started).getTime())}` : ''
}
