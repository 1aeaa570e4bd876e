import { Fragment, useState } from 'react'

import { capitalize, count } from '../format/text'
import { Time } from '../ui/Time'
import type { Top, Unit, Use } from './queries'
import { formatValue } from './units'

const resources = [
  { key: 'cpu', title: 'CPU', unit: 'cores' },
  { key: 'memory', title: 'Memory', unit: 'bytes' },
  { key: 'gpu', title: 'GPU', unit: 'percent' },
  { key: 'gpuMemory', title: 'GPU memory', unit: 'bytes' },
] as const

type Row = Partial<Record<(typeof resources)[number]['key'], Use>> & { name: string; note: string }

const firstPods = 10

// Peaks shows the current and peak use of each pod. If that list is hard to survey, a table of the roles precedes it.
export function Peaks({ top }: { top: Top }) {
  const [showAll, setShowAll] = useState(false)
  const [pods, roles] = [top.pods ?? [], top.roles ?? []]
  if (top.missing || pods.length === 0) return null
  const roleRows = roles.map((role) => ({ ...role, name: role.role, note: count(role.pods, 'pod') }))
  const podRows = pods.map((pod) => ({ ...pod, note: pod.running || top.finished ? '' : 'ended' }))
  return (
    <section>
      <div className="head">
        <h2>{top.finished ? 'Peak use' : 'Current and peak use'}</h2>
        <span className="q">of <span className="m">{top.workload}</span> since <Time at={top.since} /></span>
      </div>
      {roles.map(({ role, oomKilled, tooShort }) => (
        <Fragment key={role}>
          {oomKilled && <p className="error">A process of the role <span className="m">{role}</span> ran out of memory, so it needs more than its peak.</p>}
          {tooShort && <p className="q">No pod of the role <span className="m">{role}</span> was measured for a minute, so its peaks can be far too low.</p>}
        </Fragment>
      ))}
      {(roles.length > 1 ? roles.length < pods.length : pods.length > firstPods) && <Table label="Highest use of a pod in each role" heading="Role (highest pod)" rows={roleRows} />}
      <Table label="Use of each pod" heading="Pod" rows={showAll ? podRows : podRows.slice(0, firstPods)} />
      {!showAll && pods.length > firstPods && <p className="remark"><button className="btn" onClick={() => setShowAll(true)}>Show {count(pods.length - firstPods, 'more pod')}</button></p>}
      {top.omitted && <p className="q remark">{count(top.omitted, 'other pod is', 'other pods are')} not listed.</p>}
    </section>
  )
}

function Table({ label, heading, rows }: { label: string; heading: string; rows: Row[] }) {
  const shown = resources.filter(({ key }) => rows.some((row) => row[key]?.peak !== undefined))
  return (
    <table className="stack peaks" aria-label={label}>
      <thead><tr><th>{heading}</th>{shown.map(({ key, title }) => <th key={key}>{title}</th>)}</tr></thead>
      <tbody>
        {rows.map((row) => (
          <tr key={row.name}>
            <td className="whole-row"><span className="m">{row.name}</span> <span className="q">{row.note}</span></td>
            {shown.map(({ key, title, unit }) => <td key={key} className="whole-row" data-label={title}><Figures use={row[key] ?? {}} unit={unit} /></td>)}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

function Figures({ use: { current, peak, request, limit }, unit }: { use: Use; unit: Unit }) {
  const describe = (figures: Record<string, number | undefined>) =>
    Object.entries(figures).flatMap(([name, value]) => (value === undefined ? [] : `${name} ${formatValue(value, unit)}`)).join(', ')
  // The request for GPUs is their number, and not a percentage.
  const bounds = unit === 'percent' ? request && count(request, 'GPU') : describe({ request, limit })
  return <>{describe({ now: current, peak }) || 'no data'} {bounds && <span className="q">({bounds})</span>}</>
}

// Advice shows the recommended requests of a recurring job.
export function Advice({ top: { advice } }: { top: Top }) {
  if (!advice?.length) return null
  return (
    <section>
      <h2>Sizing advice</h2>
      <p>Muster never applies advice. Check that the last runs had typical input before you follow it.</p>
      <ul className="remark">
        {advice.map(({ role = '', resource, action, message }) => (
          <li key={`${role} ${resource}`} className={action === 'Increase' || action === 'Decrease' ? '' : 'q'}>{capitalize(message)}.</li>
        ))}
      </ul>
    </section>
  )
}
