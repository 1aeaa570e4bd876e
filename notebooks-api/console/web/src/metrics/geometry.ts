const [minute, hour, day] = [60, 3600, 86_400]
const tickSteps = [minute, 2 * minute, 5 * minute, 15 * minute, 30 * minute, hour, 3 * hour, 6 * hour, 12 * hour, day, 2 * day, 7 * day]

// timeTicks returns at most the given number of round local times between two Unix times, with their labels.
export function timeTicks(start: number, end: number, most: number): { time: number; label: string }[] {
  const step = tickSteps.find((seconds) => (end - start) / seconds < most) ?? 14 * day
  const ticks = []
  const at = new Date(start * 1000)
  // The steps follow the local clock, so that they stay round when daylight saving time starts or ends.
  for (at.setHours(0, 0, 0, 0); at.getTime() <= end * 1000; at.setSeconds(at.getSeconds() + step)) {
    if (at.getTime() < start * 1000) continue
    const clock = at.toTimeString().slice(0, 5)
    ticks.push({ time: at.getTime() / 1000, label: clock === '00:00' ? at.toLocaleDateString(undefined, { day: 'numeric', month: 'short' }) : clock })
  }
  return ticks
}

// linePath returns an SVG path that is interrupted at each missing value. A value between two gaps becomes a segment
// without length, which a round line cap draws as a dot.
export function linePath(values: (number | null)[], x: (index: number) => number, y: (value: number) => number): string {
  return values.map((value, i) => {
    if (value === null) return ''
    const point = `${x(i).toFixed(1)} ${y(value).toFixed(1)}`
    return typeof values[i - 1] === 'number' ? `L${point}` : `M${point}h0`
  }).join('')
}

// nearest returns the index of the number that is closest to a target, or -1 if there are no numbers.
export function nearest(numbers: (number | null | undefined)[], target: number): number {
  const distances = numbers.map((n) => (typeof n === 'number' ? Math.abs(n - target) : Infinity))
  const least = Math.min(...distances)
  return least === Infinity ? -1 : distances.indexOf(least)
}
