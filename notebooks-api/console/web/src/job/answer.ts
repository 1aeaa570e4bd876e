import type { Gang, Job, Stages } from '../api/client'
import { firstOf, ordinal, sentence } from '../words/text'
import { clock, span, told } from '../words/time'

// Answer is what a job's page says first: what it does or waits for, and when that ends.
export interface Answer {
  sentence: string
  more?: string
  time?: { at: string; means: string; more?: string; mark?: 'ill' }
}

// isHopeless reports whether a gang waits until a person changes something.
export function isHopeless({ needsAction }: Gang['verdict']): boolean {
  return needsAction === true
}

// explains reports whether the scheduler's record explains why a job is queued. It does not once the pods have nodes.
export function explains({ verdict }: Gang, job: Job): boolean {
  return verdict.cause !== undefined && (job.needsAction !== true || verdict.cause === job.cause)
}

export function answerOf(job: Job, gang: Gang | null, stages: Stages | null, now: Date): Answer {
  const rest = (text: string) => text.slice(text.indexOf(firstOf(text)) + firstOf(text).length).replace(/^\.\s*/, '')
  const message = told(job.message ?? '', now)
  switch (job.state) {
    case 'Queued':
      return gang && explains(gang, job) ? waiting(gang, now) : { sentence: sentence(message) || 'Its pods are starting.', more: rest(message) }
    case 'Running':
      if (job.needsAction) return { sentence: sentence(message), more: rest(message) }
      return { ...(stageOf(stages) ?? { sentence: progressOf(job) }), ...(gang?.ends && { time: until(new Date(gang.ends), now, 'ends about then') }) }
    case 'Suspended':
      return { sentence: 'It is suspended until somebody resumes it.', more: message }
    case 'Scheduled':
      return { sentence: 'It creates jobs on a schedule.', more: message }
    case 'Succeeded':
      return { sentence: `It has succeeded${lasted(job)}.` }
    default:
      return { sentence: sentence(message) || `It has ${job.state.toLowerCase()}.`, more: rest(message) }
  }
}

function waiting(gang: Gang, now: Date): Answer {
  const { verdict, start } = gang
  const answer: Answer = { sentence: sentence(verdict.summary ?? verdict.message), more: [...(verdict.evidence ?? []), verdict.cure ?? ''].join(' ').trim() }
  if (isHopeless(verdict)) return { ...answer, time: { at: 'never', means: 'until it or the cluster is changed', mark: 'ill' } }
  if (start?.at) return { ...answer, time: { ...until(new Date(start.at), now, 'starts then at the latest'), ...(start.moved && { more: `later than before: ${start.moved}` }) } }
  if (start?.supposed) return { ...answer, time: { ...until(new Date(start.supposed), now, 'about then, if those before it start in their turn'), ...(gang.place && { more: `${ordinal(gang.place)} in line in ${gang.queue}` }) } }
  if (gang.place) return { ...answer, time: { at: ordinal(gang.place), means: `in line in ${gang.queue}`, ...(start?.unknown && { more: start.unknown }) } }
  return answer
}

function until(at: Date, now: Date, means: string) {
  const left = at.getTime() - now.getTime()
  return { at: clock(at, now), means: left > 0 ? `${means}, in ${span(left)}` : means }
}

// stageOf names the stage that a Spark application is at, and its slow task if it has one.
function stageOf(stages: Stages | null): { sentence: string; more?: string } | null {
  const stage = stages?.items?.find(({ state }) => state === 'running')
  if (!stage) return null
  const done = `Stage ${stage.id} is ${Math.floor((100 * stage.tasks.done) / Math.max(1, stage.tasks.total))} % done`
  const slow = stages?.slow
  if (!slow) return { sentence: `${done}.`, more: stage.name }
  return {
    sentence: `${done}, and one of its tasks is slow.`,
    more: `Task ${slow.task} on executor ${slow.executor} runs for ${span(slow.seconds * 1000)}; others took ${span(slow.median * 1000)}.`,
  }
}

function progressOf(job: Job): string {
  const stages = /stages (\d+)\/(\d+)/.exec(job.progress ?? '')
  const tasks = /tasks (\d+)\/(\d+)/.exec(job.progress ?? '')
  if (stages && tasks) return `${stages[1] ?? ''} of ${stages[2] ?? ''} stages are done, and ${tasks[1] ?? ''} of ${tasks[2] ?? ''} tasks.`
  return sentence(job.progress ?? '') || 'It runs.'
}

function lasted({ started, finished }: Job): string {
  return started && finished ? ` after ${span(new Date(finished).getTime() - new Date(started).getTime())}` : ''
}
