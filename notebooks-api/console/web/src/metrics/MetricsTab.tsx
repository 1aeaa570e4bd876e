import { useQuery } from '@tanstack/react-query'
import { useSearchParams } from 'react-router'

import { Problem } from '../api/client'
import { capitalize } from '../format/text'
import { Segments } from '../ui/Segments'
import { Failed, Loading, Note } from '../ui/states'
import { type TabProps, isSchedule } from '../workload/workload'
import { Charts } from './Charts'
import { Advice, Peaks } from './Peaks'
import { RangePicker } from './RangePicker'
import { type Metrics, type Top, metricsQuery, topQuery } from './queries'
import { formatValue } from './units'
import './metrics.css'

// MetricsTab shows the use of a workload. The URL holds the time range, the view and the selected role or pod.
export default function MetricsTab({ workload }: TabProps) {
  const [query, setQuery] = useSearchParams()
  const change = (values: Record<string, string>) =>
    setQuery(Object.entries({ ...Object.fromEntries(query), ...values }).filter(([, value]) => value), { replace: true, preventScrollReset: true })
  const [range, role] = [{ since: query.get('since') ?? '', until: query.get('until') ?? '' }, query.get('role') ?? '']
  const perPod = query.get('view') === 'pods' || role !== ''
  const metrics = useQuery(metricsQuery(workload, range, role))
  const top = useQuery(topQuery(workload))
  const problem = metrics.error instanceof Problem ? metrics.error : undefined
  if (problem?.code === 'MetricsNotConfigured') return <Note title="This cluster has no metrics store"><p>{problem.detail}</p></Note>
  const schedule = isSchedule(workload)
  const finished = !schedule && top.data?.finished === true
  const rejected = problem?.status === 400 || problem?.status === 422
  const views = [{ value: '', label: 'Total' }, { value: 'pods', label: schedule ? 'Per run' : 'Per pod' }]
  return (
    <>
      <section>
        <h2>{(metrics.data && summarize(metrics.data)) ?? 'Resource use'}</h2>
        <div className="bar remark chart-options">
          <RangePicker range={range} fallback={finished ? '' : schedule ? '1d' : '1h'} shown={metrics.data?.times ?? []} onChange={(changed) => change({ ...changed })} />
          <Segments label="Lines" value={perPod ? 'pods' : ''} options={views} onChange={(view) => change({ view, role: '' })} />
          {perPod && !schedule && <RoleSelect top={top.data} value={role} onChange={(name) => change({ view: 'pods', role: name })} />}
        </div>
        {rejected ? (
          <Note title="These charts cannot be shown">
            <p>{capitalize(problem.message)}.</p>
            <button className="btn" onClick={() => change({ since: '', until: '', role: '' })}>Reset the charts</button>
          </Note>
        ) : <Failed of={metrics} />}
        {metrics.isPending && <Loading label="metrics" />}
        {metrics.data && <div aria-busy={metrics.isPlaceholderData}><Charts workload={workload} data={metrics.data} perPod={perPod} /></div>}
      </section>
      {!metrics.error && <Failed of={top} />}
      {top.data && <><Peaks top={top.data} /><Advice top={top.data} /></>}
    </>
  )
}

// summarize compares the highest total use in the charts with the request at that time.
function summarize({ metrics }: Metrics): string | undefined {
  const parts = (metrics ?? []).flatMap(({ name, unit, total }) => {
    if (!total?.values || (name !== 'cpu' && name !== 'memory')) return []
    const peak = Math.max(...total.values.map((value) => value ?? 0))
    const request = total.request?.[total.values.indexOf(peak)]
    return `${formatValue(peak, unit)}${name === 'memory' ? ' of memory' : ''}${request ? ` (${Math.round((100 * peak) / request)}% of the request)` : ''}`
  })
  return parts.length > 0 ? `The highest use in the charts is ${parts.join(' and ')}.` : undefined
}

function RoleSelect({ top, value, onChange }: { top: Top | undefined; value: string; onChange: (name: string) => void }) {
  const roles = (top?.roles ?? []).map(({ role }) => role)
  const names = new Set([...(roles.length > 1 ? roles : []), ...(top?.pods ?? []).map(({ name }) => name), value])
  names.delete('')
  return (
    <select aria-label="Role or pod" value={value} onChange={(event) => onChange(event.target.value)}>
      <option value="">All pods</option>
      {[...names].map((name) => <option key={name}>{name}</option>)}
    </select>
  )
}
