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

// sizeNote explains how the server reads a size that is not in Kubernetes' notation. It returns undefined for any other text.
export function sizeNote(input: string): string | undefined {
  const size = kubernetesSize(input)
  return size === input.trim() ? undefined : `“${input.trim()}” is taken as ${size}.`
}

// kubernetesSize converts a size such as 512m or 4GB, with the same rules as the Go function quantity.KubernetesSize.
export function kubernetesSize(input: string): string {
  const text = input.trim()
  const [, number, letter, rest] = /^(\d+(?:\.\d+)?) *([kmgtp])(i?b?)$/i.exec(text) ?? []
  // The API server prints 1.2Gi as 1288490188800m.
  if (!number || !letter || amount(text) >= (text.endsWith('m') ? 1e6 : Number.MIN_VALUE)) return text
  const isDecimal = rest === 'B' && letter === letter.toUpperCase()
  return `${number}${isDecimal ? letter.replace('K', 'k') : `${letter.toUpperCase()}i`}`
}

export interface Resource {
  key: string
  name: string
  show: (n: number) => string
}

// formatNumber rounds to one decimal place like the CLI, which rounds an exact tie to the even digit. toFixed differs only
// for the fraction 0.25. An amount that would round to 0 keeps three decimal places.
export const formatNumber = (n: number) => Number((n % 1 === 0.25 ? n - 0.05 : n).toFixed(Math.abs(n) < 0.05 ? 3 : 1)).toLocaleString('en').replaceAll(',', ' ')

// formatGPUs keeps three decimal places, because shares count as thousandths of a GPU.
export const formatGPUs = (n: number) => Number(n.toFixed(3)).toLocaleString('en').replaceAll(',', ' ')

// memoryPerGPU requests a GPU share in a manifest, and gpuMemory is the total memory of the shares in a status.
export const memoryPerGPU = 'muster.sh/memory-per-gpu'
export const gpuMemory = 'muster.sh/gpu-memory'

// The resources of lent capacity, in millicores and bytes.
export const lentCPU = 'muster.sh/lent-millicpu'
export const lentMemory = 'muster.sh/lent-memory'

export const isLent = (key: string) => key === lentCPU || key === lentMemory

// hasFlavor reports whether a key names a resource in a flavor, such as nvidia.com/gpu@h100.
export const hasFlavor = (key: string) => key.includes('@')

const known: Resource[] = [
  { key: 'nvidia.com/gpu', name: 'GPUs', show: formatGPUs },
  { key: gpuMemory, name: 'GiB of GPU memory', show: (n) => formatNumber(n / 2 ** 30) },
  { key: 'cpu', name: 'CPUs', show: formatNumber },
  { key: 'memory', name: 'GiB of memory', show: (n) => formatNumber(n / 2 ** 30) },
  { key: 'memory.deviceclass/gpu.nvidia.com', name: 'GiB of GPU memory', show: (n) => formatNumber(n / 2 ** 30) },
  { key: lentCPU, name: 'lent CPUs', show: (n) => formatNumber(n / 1000) },
  { key: lentMemory, name: 'GiB of lent memory', show: (n) => formatNumber(n / 2 ** 30) },
  { key: 'ephemeral-storage', name: 'GiB of storage', show: (n) => formatNumber(n / 2 ** 30) },
]

// resourcesIn returns the resources for the given keys in display order, scarcest first.
export function resourcesIn(keys: Iterable<string>): Resource[] {
  const present = new Set(keys)
  const others = [...present].filter((key) => !known.some((k) => k.key === key) && key !== 'pods').sort()
  return [...known.filter((k) => present.has(k.key)), ...others.map(otherResource)]
}

// otherResource returns a resource that is not in the known list. A known resource in a flavor keeps its unit.
function otherResource(key: string): Resource {
  const [name, flavor] = key.split('@')
  const plain = known.find((k) => k.key === name)
  return plain && flavor ? { key, name: `${plain.name} in ${flavor}`, show: plain.show } : { key, name: key, show: formatNumber }
}

// withUnit returns an amount with its unit, such as "1 CPU" or "0.5 CPUs".
export function withUnit({ name, show }: Omit<Resource, 'key'>, n: number): string {
  return `${show(n)} ${show(n) === '1' ? name.replace(/PUs\b/, 'PU') : name}`
}

// describeAmounts lists resources in words, such as "1 GPU, 0.25 CPUs, 512 MiB of memory".
export function describeAmounts(amounts: Record<string, string> | undefined): string {
  return resourcesIn(Object.keys(amounts ?? {})).filter(({ key }) => amount(amounts?.[key]) > 0).map(({ key, name, show }) => {
    const n = amount(amounts?.[key])
    if (name.startsWith('GiB') && n < 2 ** 30) return `${formatNumber(n / 2 ** 20)} ${name.replace('GiB', 'MiB')}`
    const scaled = key === lentCPU ? n / 1000 : n
    return `${name.includes('CPUs') && scaled < 10 ? Number(scaled.toFixed(3)) : show(n)} ${scaled === 1 ? name.replace(/PUs\b/, 'PU') : name}`
  }).join(', ')
}
