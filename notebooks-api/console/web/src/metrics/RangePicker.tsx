import { useState } from 'react'

import type { TimeRange } from './queries'

const presets: [since: string, label: string][] = [
  ['15m', 'Last 15 minutes'], ['1h', 'Last hour'], ['6h', 'Last 6 hours'], ['1d', 'Last day'], ['7d', 'Last 7 days'], ['30d', 'Last 30 days'],
]

interface Props {
  range: TimeRange
  // fallback is the age that the server uses by default. It is empty for a finished job, which defaults to its whole run.
  fallback: string
  // shown holds the Unix times of the current charts, with which a custom range starts.
  shown: number[]
  onChange: (range: TimeRange) => void
}

export function RangePicker({ range, fallback, shown, onChange }: Props) {
  const offered = fallback ? presets : [['', 'Whole run'] as const]
  const preset = range.until ? undefined : offered.find(([since]) => since === (range.since || fallback))
  const choose = (since: string) => {
    const [start = Date.now() / 1000 - 3600, end = Date.now() / 1000] = [shown[0], shown.at(-1)]
    const minuteOf = (time: number) => new Date(Math.floor(time / 60) * 60_000).toISOString()
    onChange(since === 'custom' ? { since: minuteOf(start), until: minuteOf(end + 60) } : { since, until: '' })
  }
  return (
    <>
      <select aria-label="Time range" value={preset?.[0] ?? 'custom'} onChange={(event) => choose(event.target.value)}>
        {offered.map(([since, label]) => <option key={since} value={since}>{label}</option>)}
        <option value="custom">Custom range</option>
      </select>
      {!preset && <CustomRange key={`${range.since} ${range.until}`} range={range} onChange={onChange} />}
    </>
  )
}

function CustomRange({ range, onChange }: Pick<Props, 'range' | 'onChange'>) {
  const [since, setSince] = useState(toLocal(range.since))
  const [until, setUntil] = useState(toLocal(range.until))
  return (
    <form className="bar" onSubmit={(event) => { event.preventDefault(); onChange({ since: fromLocal(since), until: fromLocal(until) }) }}>
      <label>From <input type="datetime-local" required max={until || latest} value={since} onChange={(event) => setSince(event.target.value)} /></label>
      <label>To <input type="datetime-local" max={latest} value={until} onChange={(event) => setUntil(event.target.value)} /></label>
      <button className="btn">Apply</button>
    </form>
  )
}

const latest = '9999-12-31T23:59'

// toLocal converts a timestamp to the value of a datetime-local input. It returns an empty text for anything else.
function toLocal(timestamp: string): string {
  const at = new Date(timestamp)
  return Number.isNaN(at.getTime()) ? '' : new Date(at.getTime() - at.getTimezoneOffset() * 60_000).toISOString().slice(0, 16)
}

const fromLocal = (value: string) => value && new Date(value).toISOString()
