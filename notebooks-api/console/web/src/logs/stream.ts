import { Problem, send } from '../api/client'
import { type Batch, type Line, lineDecoder } from './lines'

export type LogQuery = Record<string, string>

// Part is a batch with decoded lines. pods is the number of pods that the request selects.
export type Part = Omit<Batch, 'lines'> & { lines: Line[]; pods: number }

// LogRequest identifies a log, and receives the events of reading it.
export interface LogRequest {
  path: string
  parameters: LogQuery
  signal: AbortSignal
  onPart: (part: Part) => void
  // onRetry reports an error after which the request is repeated.
  onRetry: (error: Problem) => void
}

export const waitToRetry = () => new Promise((resolve) => setTimeout(resolve, 2000))

// maxSilence is the time after which a followed log counts as disconnected. The server sends a batch every 15 seconds.
const maxSilence = 50_000

// logURL returns the address of the merged log of a workload's pods. path is the workload's path in the API.
export function logURL(path: string, parameters: LogQuery): string {
  const query = new URLSearchParams(Object.entries({ all: 'true', ...parameters }).filter(([, value]) => value !== ''))
  return `${path}/logs?${query.toString()}`
}

// readLog yields a log to its end. After a temporary error it continues at the last cursor, so no line is lost or repeated.
export async function* readLog({ path, parameters, signal, onPart, onRetry }: LogRequest, extra: LogQuery): AsyncGenerator<Part> {
  const decode = lineDecoder()
  const query: LogQuery = { ...parameters, ...extra, format: 'json' }
  let resumable = true
  for (;;) {
    let problem = new Problem('The connection broke', 0, '')
    try {
      for await (const [batch, pods] of readResponse(logURL(path, query), signal, query.follow ? maxSilence : undefined)) {
        signal.throwIfAborted()
        const part = { ...batch, lines: decode(batch), pods }
        query.cursor = batch.cursor ?? ''
        resumable = query.cursor !== ''
        onPart(part)
        yield part
        if (batch.end) return
      }
    } catch (error) {
      if (error instanceof Problem) problem = error
    }
    signal.throwIfAborted()
    if (!resumable || (problem.status >= 400 && problem.status < 500 && problem.status !== 429)) throw problem
    onRetry(problem)
    await waitToRetry()
  }
}

async function* readResponse(url: string, signal: AbortSignal, timeout: number | undefined): AsyncGenerator<[Batch, number]> {
  const connection = new AbortController()
  const watch = () => (timeout ? setTimeout(() => connection.abort(), timeout) : undefined)
  let timer = watch()
  try {
    const response = await send(new Request(url, { signal: AbortSignal.any([signal, connection.signal]) }))
    const pods = parseInt(response.headers.get('Muster-Pods') ?? '1')
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader()
    let rest = ''
    for (let chunk = await reader?.read(); chunk && !chunk.done; chunk = await reader?.read()) {
      clearTimeout(timer)
      timer = watch()
      const texts = (rest + chunk.value).split('\n')
      rest = texts.pop() ?? ''
      for (const text of texts) yield [JSON.parse(text) as Batch, pods]
    }
  } finally {
    clearTimeout(timer)
    connection.abort()
  }
}
