import { useQuery } from '@tanstack/react-query'
import { useSearchParams } from 'react-router'

import type { Report } from '../api/client'
import { type By, usageQuery } from '../api/queries'
import { Segments } from '../ui/Segments'
import { Failed, Loading, Note } from '../ui/states'
import { Terminal } from '../ui/Terminal'
import { useNow } from '../format/time'
import { FlavorFilter } from './FlavorFilter'

type Hours = 'gpuHours' | 'cpuHours' | 'memoryGiBHours' | 'lentCpuHours' | 'lentMemoryGiBHours'
type Item = NonNullable<Report['items']>[number]

const standardResources: { value: Hours; label: string }[] = [
  { value: 'gpuHours', label: 'GPU hours' },
  { value: 'cpuHours', label: 'CPU hours' },
  { value: 'memoryGiBHours', label: 'GiB hours' },
]
const lentResources: typeof standardResources = [
  { value: 'lentCpuHours', label: 'lent CPU hours' },
  { value: 'lentMemoryGiBHours', label: 'lent GiB hours' },
]
const groupings: { value: By; label: string }[] = [
  { value: 'namespace', label: 'by namespace' },
  { value: 'queue', label: 'by queue' },
  { value: 'user', label: 'by user' },
  { value: 'flavor', label: 'by flavor' },
]
const monthsBack = 12

// UsagePage shows one month's resource usage by namespace, queue, user or flavor.
export default function UsagePage() {
  const [query, set] = useSearchParams()
  const now = useNow(60_000)
  const monthsAgo = Math.min(Math.max(Math.round(Number(query.get('back'))), 0), monthsBack - 1) || 0
  const by = groupings.find(({ value }) => value === query.get('by'))?.value ?? 'namespace'
  const [since, until] = daysOf(now, monthsAgo)
  const flavor = query.get('flavor') ?? ''
  const usage = useQuery(usageQuery(by, since, until, flavor))
  const items = (usage.data?.items ?? []).map((item) => ({ lentCpuHours: 0, lentMemoryGiBHours: 0, ...item }))
  const resources = [...standardResources, ...lentResources.filter(({ value }) => items.some((item) => item[value] > 0))]
  const resource = resources.find(({ value }) => value === query.get('resource')) ?? resources.find(({ value }) => items.some((item) => item[value] > 0)) ?? resources[0]
  const change = (name: string, value: string) => set((old) => (old.set(name, value), old), { replace: true })
  if (!resource) return null
  const rows = items.toSorted((a, b) => b[resource.value] - a[resource.value])
  const all = rows.reduce((sum, item) => sum + item[resource.value], 0)
  const [first] = rows
  const deserved = (item: { deserved?: Partial<Record<Hours, number>> }) => item.deserved?.[resource.value]
  const maxHours = Math.max(1e-9, ...rows.flatMap((item) => [item[resource.value], deserved(item) ?? 0]))
  const hasDeserved = rows.some((item) => deserved(item) !== undefined)
  const idleOf = (item: Item) => (resource.value === 'gpuHours' ? item.idleGpuHours : undefined)
  const idle = rows.some((item) => idleOf(item) !== undefined) ? rows.reduce((sum, item) => sum + (idleOf(item) ?? 0), 0) : undefined
  return (
    <>
      <title>Usage · Muster</title>
      <h1 className="headline">
        {first && all > 0 ? `${first.name === '' ? 'Others' : first.name} used ${Math.round((100 * first[resource.value]) / all)}% of the ${hours(all)} ${resource.label}${flavor && ` on ${flavor}`} in ${monthName(now, monthsAgo)}.` : 'Usage'}
      </h1>
      {all > 0 && idle !== undefined && <p className="subhead">{idle < all / 1000 ? 'None of these hours were idle.' : `${Math.round((100 * idle) / all)}% of these hours (${hours(idle)}) were allocated but idle.`}</p>}
      <Failed of={usage} />
      <section>
        <div className="head">
          <h2>Usage breakdown</h2>
          <span className="end bar">
            <select aria-label="Month" value={monthsAgo} onChange={(event) => change('back', event.target.value)}>
              {Array.from({ length: monthsBack }, (_, i) => <option key={i} value={i}>{monthName(now, i)}</option>)}
            </select>
            <FlavorFilter since={since} until={until} value={flavor} onChange={(value) => change('flavor', value)} />
            <Segments label="Resource" value={resource.value} options={resources} onChange={(value) => change('resource', value)} />
            <Segments label="Grouping" value={by} options={groupings} onChange={(value) => change('by', value)} />
            <a className="btn" href={`/v1/usage?${new URLSearchParams({ by, since, until, ...(flavor && { flavor }), format: 'excel' }).toString()}`} download={`usage-${since}.csv`}>CSV</a>
          </span>
        </div>
        {usage.isPending && <Loading label="usage" />}
        {usage.data && rows.length === 0 && <Note title="No usage in this month"><p>Usage is counted from the time a pod is bound to a node.</p></Note>}
        {rows.length > 0 && (
          <table className="tree">
            <thead><tr><th className="by">{by}</th><th className="x"><span className="sr">Chart</span></th><th className="n">{resource.label}</th>{idle !== undefined && <th className="n">idle</th>}{hasDeserved && <><th className="n">deserved</th><th className="n">% of deserved</th></>}<th className="n x">pods</th></tr></thead>
            <tbody>
              {rows.map((item) => (
                <tr key={item.name}>
                  <td>{item.name === '' ? <span className="q">none</span> : item.name}</td>
                  <td className="g x">
                    <span className="pg long" aria-hidden="true">
                      <i style={{ width: `${(100 * (item[resource.value] - (idleOf(item) ?? 0))) / maxHours}%` }} />
                      {idleOf(item) ? <i className="open" style={{ width: `${(100 * (idleOf(item) ?? 0)) / maxHours}%` }} /> : null}
                      {deserved(item) ? <b className="tick" style={{ left: `${(100 * (deserved(item) ?? 0)) / maxHours}%` }} /> : null}
                    </span>
                  </td>
                  <td className="n b">{hours(item[resource.value])}</td>
                  {idle !== undefined && <td className="n">{idleOf(item) ? <>{hours(idleOf(item) ?? 0)} <span className="q">{Math.round((100 * (idleOf(item) ?? 0)) / Math.max(1e-9, item[resource.value]))}%</span></> : ''}</td>}
                  {hasDeserved && <DeservedCells used={item[resource.value]} deserved={deserved(item)} />}
                  <td className="n q x">{item.pods}</td>
                </tr>
              ))}
            </tbody>
          </table>
        )}
      </section>
      <Terminal command="muster usage" args={[['--by', by], ['--flavor', flavor], ['--since', since], ['--until', until]]} />
    </>
  )
}

function DeservedCells({ used, deserved }: { used: number; deserved: number | undefined }) {
  return <><td className="n q">{deserved === undefined ? '' : hours(deserved)}</td><td className="n">{deserved ? `${Math.round((100 * used) / deserved)}%` : ''}</td></>
}

function monthOf(now: Date, monthsAgo: number): Date {
  return new Date(Date.UTC(now.getFullYear(), now.getMonth() - monthsAgo, 1))
}

// daysOf returns the first and last day of a month.
function daysOf(now: Date, monthsAgo: number): [string, string] {
  const last = monthOf(now, monthsAgo - 1)
  last.setUTCDate(0)
  return [monthOf(now, monthsAgo).toISOString().slice(0, 10), last.toISOString().slice(0, 10)]
}

function monthName(now: Date, monthsAgo: number): string {
  return monthOf(now, monthsAgo).toLocaleDateString('en', { month: 'long', year: 'numeric', timeZone: 'UTC' })
}

function hours(n: number): string {
  return n.toLocaleString('en', { maximumFractionDigits: n < 10 ? 1 : 0 }).replaceAll(',', ' ')
}
