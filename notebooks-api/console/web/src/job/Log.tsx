import { type ReactNode, useEffect, useMemo, useRef, useState } from 'react'
import { useSearchParams } from 'react-router'

import { useDebounced } from '../ui/debounce'
import { count } from '../format/text'
import { type Line, type LogFilter, logURL, useLog } from './lines'

// kindOf returns a pod's role, which is its name without the numeric suffix.
const kindOf = (pod: string) => pod.replace(/-\d+$/, '')

// Log shows the merged, searchable log of all pods of a job, in time order. roles lists the job's existing pods.
export function Log({ path, live, roles }: { path: string; live: boolean; roles: string[] }) {
  const [filter, change] = useFilter()
  // pages holds the end of each earlier page that the user has opened.
  const [pages, setPages] = useState<string[]>([])
  const set = (field: keyof LogFilter, value: string) => {
    setPages([])
    change(field, value)
  }
  const applied = useDebounced(filter)
  const log = useLog(path, live, { ...applied, until: pages.at(-1) ?? applied.until })
  const [pods, setPods] = useState<string[]>([])
  const known = new Set([...pods, ...roles, ...log.lines.map((line) => line.pod)])
  if (known.size > pods.length) setPods([...known].sort((a, b) => a.localeCompare(b, 'en', { numeric: true })))
  const kinds = [...new Set(pods.map(kindOf))].filter((kind) => !known.has(kind))
  const box = useFollowing(log.lines)
  const first = log.lines[0]
  const empty = Object.values(applied).some(Boolean) ? 'No matching lines.' : live ? 'No log output yet.' : 'The pods wrote no output.'
  return (
    <section>
      <div className="head">
        <h2>Log</h2>
        <span className="q" role="status">
          {count(log.lines.length, 'line')}
          {log.truncated && pages.length === 0 && ', most recent only'}
          {`, times in ${Intl.DateTimeFormat().resolvedOptions().timeZone}`}
        </span>
      </div>
      <div className="bar">
        <input type="search" placeholder="Search the log" aria-label="Search the log" value={filter.grep} onChange={(event) => set('grep', event.target.value)} />
        <select aria-label="Pod" value={filter.role} onChange={(event) => set('role', event.target.value)}>
          <option value="">{pods.length > 1 ? `All ${pods.length} pods` : 'All pods'}</option>
          {kinds.map((kind) => <option key={kind} value={kind}>All {kind} pods</option>)}
          {pods.map((name) => <option key={name}>{name}</option>)}
        </select>
        <input type="search" className="short" placeholder="Main container" aria-label="Container" value={filter.container} onChange={(event) => set('container', event.target.value)} />
        <label>from <input type="datetime-local" step="1" value={toField(filter.since, 0)} onChange={(event) => set('since', fromField(event.target.value, 0))} /></label>
        <label>to <input type="datetime-local" step="1" value={toField(filter.until, second)} onChange={(event) => set('until', fromField(event.target.value, second))} /></label>
        <a href={logURL(path, { ...applied, download: 'true' })} download>Download</a>
      </div>
      {[...log.lost, log.error].map((text, i) => text && <p key={i} className="stale" role="status">{text}</p>)}
      {log.note && <p className="q" role="status">{log.note}</p>}
      {(!log.error || first) && (
        <>
          {first && <Histogram lines={log.lines} />}
          <div className={first ? 'log' : 'log none'} ref={box} tabIndex={0} role="region" aria-label="Log lines">
            {!first && <p className="q">{log.loading && !live ? 'Loading the log…' : empty}</p>}
            {first && log.truncated && <button type="button" onClick={() => setPages([...pages, first.time])}>Show earlier lines</button>}
            {log.lines.map((line, i) => (
              <div key={i} className={levelOf(line.text)}>
                <time title={line.time}>{timeOf(line.at)}</time><span>{line.pod}</span><p>{highlight(line.text, applied.grep)}</p>
              </div>
            ))}
            {pages.length > 0 && <button type="button" onClick={() => setPages(pages.slice(0, -1))}>Show later lines</button>}
          </div>
        </>
      )}
    </section>
  )
}

// useFilter keeps the filter in the page's address, so that a link shows the same lines in any time zone.
function useFilter(): [LogFilter, (field: keyof LogFilter, value: string) => void] {
  const [address, setAddress] = useSearchParams()
  const get = (name: string) => address.get(name) ?? ''
  // The inputs need state that changes at once, and the address changes later.
  const [filter, setFilter] = useState({ since: get('since'), until: get('until'), grep: get('grep'), role: get('role'), container: get('container') })
  return [filter, (field, value) => {
    const changed = { ...filter, [field]: value }
    setFilter(changed)
    setAddress(Object.entries({ tab: 'logs', ...changed }).filter(([, text]) => text !== ''), { replace: true, preventScrollReset: true })
  }]
}

// second is added to the field "to", so that the lines of that second are included.
const second = 1000

const fromField = (local: string, offset: number) => (local ? new Date(new Date(local).getTime() + offset).toISOString() : '')

function toField(timestamp: string, offset: number): string {
  const at = new Date(Date.parse(timestamp) - offset)
  return Number.isNaN(at.getTime()) ? '' : new Date(at.getTime() - at.getTimezoneOffset() * 60 * second).toISOString().slice(0, 19)
}

// highlight returns the line with each occurrence of text highlighted.
function highlight(line: string, text: string): ReactNode {
  if (text === '') return line
  const parts: ReactNode[] = []
  const lower = line.toLowerCase()
  let from = 0
  for (let at = lower.indexOf(text.toLowerCase()); at >= 0; at = lower.indexOf(text.toLowerCase(), from)) {
    parts.push(line.slice(from, at), <mark key={at}>{line.slice(at, at + text.length)}</mark>)
    from = at + text.length
  }
  return [...parts, line.slice(from)]
}

function levelOf(text: string): string {
  if (/\b(ERROR|FATAL|CRITICAL|Traceback|Exception)\b/.test(text)) return 'e'
  return /\bWARN(ING)?\b/.test(text) ? 'w' : ''
}

const timeOf = (at: number) => (Number.isNaN(at) ? '' : new Date(at).toLocaleTimeString('en-GB'))

const buckets = 72

// Histogram shows the number of log lines over time, and how many are warnings or errors.
function Histogram({ lines }: { lines: Line[] }) {
  const counts = useMemo(() => {
    const begin = lines[0]?.at ?? 0
    const length = Math.max(1, (lines.at(-1)?.at ?? 0) - begin + 1)
    const all = Array.from({ length: buckets }, () => ({ lines: 0, warn: 0 }))
    for (const line of lines) {
      const bucket = all[Math.floor(((line.at - begin) / length) * buckets)]
      if (!bucket) continue
      bucket.lines++
      if (levelOf(line.text)) bucket.warn++
    }
    return all
  }, [lines])
  const maxLines = Math.max(1, ...counts.map((bucket) => bucket.lines))
  return (
    <svg className="when-lines" viewBox={`0 0 ${buckets} 24`} preserveAspectRatio="none" aria-hidden="true">
      {counts.map((bucket, i) => {
        const [barHeight, warn] = [(24 * bucket.lines) / maxLines, (24 * bucket.warn) / maxLines]
        return <g key={i}><rect x={i + 0.08} width="0.84" y={24 - barHeight} height={barHeight} /><rect className="warn" x={i + 0.08} width="0.84" y={24 - barHeight} height={warn} /></g>
      })}
    </svg>
  )
}

// useFollowing scrolls to new lines, unless the user has scrolled up.
function useFollowing(lines: Line[]) {
  const box = useRef<HTMLDivElement>(null)
  const atEnd = useRef(true)
  useEffect(() => {
    const element = box.current
    if (!element) return
    const onScroll = () => {
      atEnd.current = element.scrollHeight - element.scrollTop - element.clientHeight < 40
    }
    element.addEventListener('scroll', onScroll, { passive: true })
    return () => element.removeEventListener('scroll', onScroll)
  }, [])
  useEffect(() => {
    if (lines.length === 0) atEnd.current = true
    if (atEnd.current) box.current?.scrollTo({ top: box.current.scrollHeight })
  }, [lines])
  return box
}
