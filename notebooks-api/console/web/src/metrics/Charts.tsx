import { useState } from 'react'

import { capitalize, count, list } from '../format/text'
import { formatDuration } from '../format/time'
import { type Workload, isSchedule } from '../workload/workload'
import { Chart, type Cursor } from './Chart'
import { MarkerShape } from './Plot'
import { type Marker, useMarkers } from './markers'
import type { Metric, Metrics } from './queries'

// The charts that most users look for come first.
const first = ['cpu', 'memory', 'gpu', 'gpuMemory', 'requestRate', 'errorRate', 'latency']
const rank = ({ name }: Metric) => (first.includes(name) ? first.indexOf(name) : first.length)

// Charts shows a chart for each metric that has values, and explains why the other metrics have none.
export function Charts({ workload, data, perPod }: { workload: Workload; data: Metrics; perPod: boolean }) {
  const markers = useMarkers(workload, data)
  const noun = isSchedule(workload) ? 'run' : 'pod'
  const all = data.metrics ?? []
  const charted = all.filter(({ total }) => total).sort((a, b) => rank(a) - rank(b))
  const missing = [...Map.groupBy(all.filter(({ total }) => !total), ({ missing }) => missing?.message ?? '')]
  return (
    <>
      {charted.length > 0 && <Legend step={data.step} markers={markers} />}
      <Grid metrics={charted} times={data.times ?? []} perPod={perPod} markers={markers} />
      {perPod && charted.length > 0 && data.omitted && (
        <p className="q remark">{count(data.omitted, `other ${noun} is`, `other ${noun}s are`)} included only in the total.</p>
      )}
      <ul className="q remark" aria-label="Metrics without data">
        {missing.map(([reason, metrics]) => (
          <li key={reason}>No data for {metrics.length === all.length ? 'this time range' : list(metrics.map(({ title }) => title))}. {capitalize(reason)}.</li>
        ))}
      </ul>
    </>
  )
}

function Grid({ metrics, ...shared }: { metrics: Metric[]; times: number[]; perPod: boolean; markers: Marker[] }) {
  const [cursor, setCursor] = useState<Cursor>()
  return <div className="metrics">{metrics.map((metric) => <Chart key={metric.name} metric={metric} cursor={cursor} onCursor={setCursor} {...shared} />)}</div>
}

function Legend({ step, markers }: { step: number; markers: Marker[] }) {
  return (
    <p className="key plot remark">
      {['use', 'request', 'limit'].map((line) => <span key={line}><svg width={20} height={10} aria-hidden="true"><path className={line} d="M1 5h18" /></svg>{line}</span>)}
      {[...new Set(markers.map(({ type }) => type))].map((type) => (
        <span key={type}><svg width={10} height={10} viewBox="-5 0 10 10" aria-hidden="true"><MarkerShape type={type} /></svg>{type}</span>
      ))}
      <span className="q">one value every {step < 600 && step % 60 ? `${step} s` : formatDuration(1000 * step)}, times in {Intl.DateTimeFormat().resolvedOptions().timeZone}</span>
    </p>
  )
}
