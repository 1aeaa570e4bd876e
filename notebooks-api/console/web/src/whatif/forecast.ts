import type { Forecast, Gang } from '../api/client'
import { count, ordinal, sentence } from '../format/text'
import { formatDuration, formatTime } from '../format/time'

type Start = NonNullable<Gang['start']>

// StartTime is a start time and how certain it is: reserved by the scheduler, likely within a range, estimated, or estimated
// from only the runtimes that are known.
export interface StartTime {
  at: Date
  basis: 'reserved' | 'likely' | 'estimated' | 'partial'
  // range holds about 80 % of the starts.
  range?: [Date, Date]
}

export function startTimeOf(start: Start | undefined): StartTime | undefined {
  const likely = start?.likely
  if (likely && !start.at) return { at: new Date(likely.at), basis: 'likely', range: [new Date(likely.earliest), new Date(likely.latest)] }
  // A job has both an estimate and a reserved time only if it can start sooner in another flavor.
  if (start?.supposed) return { at: new Date(start.supposed), basis: 'estimated' }
  if (start?.by) return { at: new Date(start.by), basis: 'partial' }
  return start?.at ? { at: new Date(start.at), basis: 'reserved' } : undefined
}

function isBound(basis: StartTime['basis']): boolean {
  return basis === 'reserved' || basis === 'partial'
}

function roundUp(at: Date): Date {
  return new Date(Math.ceil(at.getTime() / 60_000) * 60_000)
}

// formatStart rounds upper bounds up.
function formatStart({ at, basis }: StartTime, now: Date): string {
  return formatTime(isBound(basis) ? roundUp(at) : at, now)
}

// shortTime returns a start time for a table or a chart, such as "by 14:30".
export function shortTime({ at, basis }: StartTime, now: Date): string {
  return `${isBound(basis) ? 'by' : basis === 'likely' ? 'likely' : 'about'} ${formatStart({ at, basis }, now)}`
}

const conditions = {
  reserved: '',
  likely: '',
  estimated: 'if other jobs start and end on time',
  partial: 'unless other jobs go first; sooner if jobs without a declared runtime end',
}

// describeStart returns the large time beside a headline, with its caption and its condition.
export function describeStart({ at, basis, range }: StartTime, now: Date) {
  const left = at.getTime() - now.getTime()
  const caption = basis === 'reserved' ? 'start at the latest' : range ? 'likely start' : 'estimated start'
  return {
    at: `${basis === 'partial' ? 'by ' : ''}${formatStart({ at, basis }, now)}`,
    caption: left > 0 ? `${caption}, in ${formatDuration(left)}` : caption,
    detail: range ? `80 % chance from ${formatTime(range[0], now)} to ${formatTime(roundUp(range[1]), now)}` : conditions[basis],
  }
}

// summarizeForecast puts the forecast for a job that is not submitted yet into words.
export function summarizeForecast(f: Forecast, now: Date) {
  const queue = f.queue ?? 'default'
  if (f.starts) {
    return { sentence: `The job would start now, on ${count(f.nodes ?? 1, 'node')}.`, detail: '', time: { at: 'now', caption: `charged to ${queue}`, detail: '' }, mark: 'has' }
  }
  if (f.evicted) {
    return { sentence: 'The job would start after a preemption.', detail: `Pods to evict: ${f.evicted}.`, time: { at: 'soon', caption: `charged to ${queue}`, detail: '' }, mark: 'wants' }
  }
  const reason = { sentence: sentence(f.verdict?.summary ?? f.unknown ?? 'The start time is unknown'), detail: [...(f.verdict?.evidence ?? []), f.verdict?.cure ?? ''].join(' ') }
  if (f.start === 'never') return { ...reason, time: { at: 'never', caption: 'unless the request or the cluster changes', detail: '' }, mark: 'error' }
  const start = startTimeOf(f.estimate)
  if (start) return { ...reason, time: describeStart(start, now), mark: 'wants' }
  const time = f.place ? { at: ordinal(f.place), caption: `in queue ${queue}`, detail: f.whyNoEstimate ?? 'the runtimes of other jobs allow no estimate' } : { at: '?', caption: 'start time unknown', detail: '' }
  return { ...reason, time, mark: 'wants' }
}
