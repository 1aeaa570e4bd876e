import type { Unit } from './queries'

const prefixes = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']

// scaleOf returns the multiple of a unit that suits a value, and the multiple's symbol.
function scaleOf(unit: Unit, value: number): [factor: number, symbol: string] {
  const power = Math.max(0, Math.min(prefixes.length - 1, Math.floor(Math.log2(value) / 10)))
  switch (unit) {
    case 'bytes': return [1024 ** power, ` ${prefixes[power] ?? ''}`]
    case 'bytesPerSecond': return [1024 ** power, ` ${prefixes[power] ?? ''}/s`]
    case 'seconds': return value < 1 ? [0.001, ' ms'] : [1, ' s']
    case 'cores': return [1, value === 1 ? ' CPU' : ' CPUs']
    case 'percent': return [1, '%']
    case 'perSecond': return [1, '/s']
    case 'count': return [1, '']
  }
}

// formatValue returns a value with three significant digits and its unit, such as "101 MiB".
export function formatValue(value: number, unit: Unit): string {
  const [factor, symbol] = scaleOf(unit, value)
  const scaled = value / factor
  if (scaled > 0 && scaled < 0.001) return `<0.001${symbol}`
  return `${scaled >= 100 ? Math.round(scaled) : Number(Number(scaled.toFixed(3)).toPrecision(3))}${symbol}`
}

// shortestAxis keeps the noise of an idle workload from filling a chart.
const shortestAxis: Record<Unit, number> = { bytes: 1024, bytesPerSecond: 1024, seconds: 0.01, cores: 0.01, percent: 1, perSecond: 0.1, count: 3 }

// valueTicks returns up to five round values from zero to at least the given value.
export function valueTicks(highest: number, unit: Unit): number[] {
  const end = Math.max(highest, shortestAxis[unit])
  const [factor] = scaleOf(unit, end)
  const least = end / factor / 4
  const decade = 10 ** Math.floor(Math.log10(least))
  const round = decade * ([1, 2, 5].find((multiple) => multiple * decade >= least) ?? 10)
  const step = factor * (unit.startsWith('bytes') ? 2 ** Math.ceil(Math.log2(least)) : round)
  return Array.from({ length: Math.ceil(end / step - 1e-9) + 1 }, (_, i) => i * step)
}
