const units: Record<string, number> = {
  m: 1e-3, k: 1e3, M: 1e6, G: 1e9, T: 1e12, P: 1e15,
  Ki: 2 ** 10, Mi: 2 ** 20, Gi: 2 ** 30, Ti: 2 ** 40, Pi: 2 ** 50,
}

// amount parses a Kubernetes quantity as a number.
export function amount(quantity: string | undefined): number {
  const match = /^([+-]?[\d.]+)(?:([KMGTP]i|[mkMGTP])|[eE]([+-]?\d+))?$/.exec(quantity ?? '0')
  if (!match) return 0
  return Number(match[1]) * (match[2] ? (units[match[2]] ?? 1) : 10 ** Number(match[3] ?? 0))
}

export interface Resource {
  key: string
  name: string
  show: (n: number) => string
}

const formatNumber = (n: number) => (Math.round(n * 10) / 10).toLocaleString('en').replaceAll(',', ' ')
const known: Resource[] = [
  { key: 'nvidia.com/gpu', name: 'GPUs', show: formatNumber },
  { key: 'cpu', name: 'CPUs', show: formatNumber },
  { key: 'memory', name: 'GiB of memory', show: (n) => formatNumber(n / 2 ** 30) },
  { key: 'ephemeral-storage', name: 'GiB of storage', show: (n) => formatNumber(n / 2 ** 30) },
]

// resourcesIn returns the resources for the given keys in display order, scarcest first.
export function resourcesIn(keys: Iterable<string>): Resource[] {
  const present = new Set(keys)
  const others = [...present].filter((key) => !known.some((k) => k.key === key) && key !== 'pods').sort()
  return [...known.filter((k) => present.has(k.key)), ...others.map((key) => ({ key, name: key, show: formatNumber }))]
}

// withUnit returns an amount with its unit, such as "1 CPU" or "0.5 CPUs".
export function withUnit({ name, show }: Omit<Resource, 'key'>, n: number): string {
  return `${show(n)} ${show(n) === '1' ? name.replace(/PUs$/, 'PU') : name}`
}

// describeAmounts lists resources in words, such as "1 GPU, 0.25 CPUs, 512 MiB of memory".
export function describeAmounts(amounts: Record<string, string> | undefined): string {
  return resourcesIn(Object.keys(amounts ?? {})).filter(({ key }) => amount(amounts?.[key]) > 0).map(({ key, name, show }) => {
    const n = amount(amounts?.[key])
    if (name.startsWith('GiB') && n < 2 ** 30) return `${formatNumber(n / 2 ** 20)} ${name.replace('GiB', 'MiB')}`
    return `${key === 'cpu' && n < 10 ? Number(n.toFixed(3)) : show(n)} ${n === 1 ? name.replace(/PUs$/, 'PU') : name}`
  }).join(', ')
}
