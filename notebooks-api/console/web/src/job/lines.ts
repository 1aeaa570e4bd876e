import { useCallback, useEffect, useState } from 'react'

import { Problem, send } from '../api/client'
import type { components } from '../api/schema'
import { plainLine } from '../format/log'

type Batch = components['schemas']['LogBatch']

// page is the number of lines that are loaded at once. A full log may not fit in the browser's memory.
export const page = 2000

export interface Line {
  // time is the exact timestamp, and at is the same time in milliseconds.
  time: string
  at: number
  pod: string
  text: string
}

export interface LogState {
  lines: Line[]
  loading: boolean
  // truncated is true if there may be earlier lines.
  truncated: boolean
  // lost describes the parts of the log that the server could not return.
  lost: string[]
  note?: string
  error?: string
}

// LogFilter selects part of a log. The times are RFC 3339 timestamps, and until is exclusive. Empty fields select the
// end of the whole log.
export interface LogFilter {
  since: string
  until: string
  grep: string
  role: string
  container: string
}

const emptyLog: LogState = { lines: [], loading: true, truncated: false, lost: [] }

// logURL returns the address of the merged log of a workload's pods. path is the workload's path in the API.
export function logURL(path: string, parameters: Record<string, string>): string {
  const query = new URLSearchParams(Object.entries({ all: 'true', ...parameters }).filter(([, value]) => value !== ''))
  return `${path}/logs?${query.toString()}`
}

// useLog reads the last page of a job's log, and follows the log while the job is running.
export function useLog(path: string, live: boolean, { since, until, grep, role, container }: LogFilter): LogState {
  const [state, set] = useState(emptyLog)
  const add = useCallback((batch: Batch) => set((current) => withBatch(current, batch)), [])
  useEffect(() => {
    const stop = new AbortController()
    const parameters = { since, until, grep, role, container, format: 'json', tail: String(page), follow: String(live && !until) }
    set(emptyLog)
    const stopped = () => stop.signal.aborted
    void (async () => {
      // The cursor is null if the log cannot be continued.
      let cursor: string | null = ''
      while (!stopped()) {
        try {
          for await (const batch of batches(logURL(path, { ...parameters, cursor: cursor ?? '' }), stop.signal)) {
            if (cursor === null) set(emptyLog)
            add(batch)
            cursor = batch.cursor ?? ''
            if (batch.end) return
          }
        } catch (error) {
          if (stopped()) return
          const refused = error instanceof Problem && error.status >= 400 && error.status < 500 && error.status !== 429
          const text = error instanceof Problem ? `${error.message}. ${error.detail}` : 'The connection broke. Reconnecting…'
          set((current) => ({ ...current, loading: false, error: text }))
          if (refused) return
        }
        if (cursor === '') cursor = null
        await new Promise((resolve) => setTimeout(resolve, 2000))
      }
    })()
    return () => stop.abort()
  }, [path, live, since, until, grep, role, container, add])
  return state
}

async function* batches(url: string, signal: AbortSignal): AsyncGenerator<Batch> {
  const reader = (await send(new Request(url, { signal }))).body?.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  for (let chunk = await reader?.read(); chunk && !chunk.done; chunk = await reader?.read()) {
    const texts = (rest + chunk.value).split('\n')
    rest = texts.pop() ?? ''
    for (const text of texts) yield JSON.parse(text) as Batch
  }
}

const describe = (m: { message: string; fix?: string }) => (m.fix ? `${m.message}; ${m.fix}` : m.message)

function withBatch(current: LogState, batch: Batch): LogState {
  const added = (batch.lines ?? []).map((line) => ({ time: line.time, at: Date.parse(line.time), pod: line.role, text: plainLine(line.text) }))
  // Lines from different pods can arrive out of order.
  const all = added.length === 0 ? current.lines : [...current.lines, ...added].sort((a, b) => a.at - b.at)
  const note = batch.notices?.map(describe).at(-1) ?? (current.lines.length === 0 && added.length > 0 ? undefined : current.note)
  return {
    lines: all.length > page ? all.slice(-page) : all,
    loading: current.loading && added.length === 0 && !batch.end && !note,
    truncated: all.length >= page,
    lost: [...current.lost, ...(batch.lost ?? []).map(describe)].slice(-5),
    ...(note && { note }),
  }
}
