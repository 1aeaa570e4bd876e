import type { CSSProperties } from 'react'

const minute = 60_000
const steps = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1440, 2880, 10_080].map((n) => n * minute)
const maxTicks = 6

// Axis maps times, in milliseconds, to horizontal positions in percent.
export interface Axis {
  begin: number
  now: number
  end: number
  x: (at: number) => number
  between: (from: number, to: number) => CSSProperties
  ticks: number[]
}

// axisOf returns an axis from a job's submission until after the last known event. The past takes at most 40% of the
// width, so that the future stays readable after a long wait.
export function axisOf(submitted: number, now: number, last: number): Axis {
  const end = now + Math.max((last - now) * 1.3, last > now ? 0 : now - submitted, 5 * minute)
  const begin = Math.min(Math.max(submitted, now - ((end - now) * 2) / 3), now - (end - now) * 0.03)
  const x = (at: number) => (100 * (Math.min(Math.max(at, begin), end) - begin)) / (end - begin)
  const step = steps.find((candidate) => (end - begin) / candidate <= maxTicks) ?? (end - begin) / maxTicks
  const zone = new Date(now).getTimezoneOffset() * minute
  const ticks: number[] = []
  for (let tick = Math.ceil((begin - zone) / step) * step + zone; tick < end; tick += step) if (x(tick) > 4 && x(tick) < 96) ticks.push(tick)
  return { begin, now, end, x, ticks, between: (from, to) => ({ left: `${x(from)}%`, width: `${Math.max(0, x(to) - x(from))}%` }) }
}
