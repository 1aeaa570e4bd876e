import type { components } from '../api/schema'

export type Batch = components['schemas']['LogBatch']
export type Message = NonNullable<Batch['lost']>[number]

export interface Line {
  id: number
  // time is a timestamp in UTC with nine decimals, so that timestamps can be compared as text. It never decreases within a
  // pod, although stdout and stderr are stamped separately. The server's since and until cut a log in the same order.
  time: string
  pod: string
  role: string
  text: string
  level: string
  // partial is true if no line end follows.
  partial: boolean
}

// Size limits the memory that lines use.
export interface Size {
  lines: number
  characters: number
}

let nextID = 0

// lineDecoder returns a function that converts the consecutive batches of one log to lines.
export function lineDecoder(): (batch: Batch) => Line[] {
  const pods = new Map<string, { time: string; decoder: TextDecoder }>()
  return (batch) => (batch.lines ?? []).map(({ time, pod, role, text, bytes, level = '', partial = false }) => {
    const state = pods.get(pod) ?? { time: '', decoder: new TextDecoder() }
    pods.set(pod, state)
    const padded = `${time.slice(0, 19)}.${time.slice(20, -1).padEnd(9, '0')}Z`
    if (padded > state.time) state.time = padded
    // The server can split a long line within a character.
    const decoded = bytes ? state.decoder.decode(Uint8Array.from(atob(bytes), (byte) => byte.charCodeAt(0)), { stream: partial }) : text
    return { id: nextID++, time: state.time, pod, role, text: decoded, level, partial }
  })
}

// merge returns the lines of both lists in time order.
export function merge(lines: Line[], added: Line[]): Line[] {
  return lines.concat(added).sort((a, b) => Number(a.time > b.time) - Number(a.time < b.time))
}

// head returns the first lines that fit in a size. Lines with the same time stay together, because pages are cut by time.
export function head(lines: Line[], size: Size): Line[] {
  let characters = 0
  const end = lines.findIndex((line, i) => {
    const full = i >= size.lines || characters >= size.characters
    characters += line.text.length
    return full && line.time !== lines[i - 1]?.time
  })
  return end < 0 ? lines : lines.slice(0, end)
}

export function tail(lines: Line[], size: Size): Line[] {
  return head(lines.toReversed(), size).reverse()
}

// justAfter returns the timestamp that is one nanosecond later.
export function justAfter(time: string): string {
  const nanoseconds = Number(time.slice(20, -1)) + 1
  if (nanoseconds === 1e9) return new Date(Date.parse(`${time.slice(0, 19)}Z`) + 1000).toISOString()
  return `${time.slice(0, 20)}${String(nanoseconds).padStart(9, '0')}Z`
}
