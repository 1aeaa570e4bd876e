import { count } from '../format/text'
import type { View } from './feed'

const loading = {
  start: 'Loading the log…', end: 'Loading the log…', earlier: 'Loading earlier lines…', later: 'Loading later lines…',
}

// summarize returns the sentence that describes the state of the log.
export function summarize({ task, lines, before, after, growing, lost, failure, interruption }: View, filtered: boolean): string {
  if (interruption?.code === 'NotStarted') return 'The log has not started yet.'
  if (failure || interruption) return lines.length > 0 ? 'The rest of the log is unavailable.' : 'The log is unavailable.'
  if (task && task !== 'follow') return loading[task]
  const noun = filtered ? 'matching line' : 'line'
  if (lines.length === 0) {
    if (lost.length > 0) return `No ${noun}s in the available part of the log.`
    return `No ${noun}s${growing ? ' yet' : ''}.`
  }
  if (task === 'follow') return `Following new ${noun}s.`
  if (growing) return 'Following is paused.'
  if (before && after) return 'Scroll for earlier and later lines.'
  if (before || after) return before ? 'Scroll up for earlier lines.' : 'Scroll down for later lines.'
  return `${count(lines.length, noun)}.`
}
