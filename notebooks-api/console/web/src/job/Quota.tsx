import type { CSSProperties } from 'react'
import { Link } from 'react-router'

import type { Gang, Job } from '../api/client'
import { type Resource, amount, isLent, resourcesIn, withUnit } from '../format/amounts'
import { formatTime, useNow } from '../format/time'
import { Cells } from '../ui/Cell'
import { startTimeOf } from '../whatif/forecast'
import { axisOf } from './axis'
import { type QuotaUse, sharesOf } from './shares'
import { Timeline } from './Timeline'

const [chartHeight, labelHeight, maxCells] = [180, 16, 64]

function resourceOf({ resource: key }: QuotaUse): Resource {
  return resourcesIn([key])[0] ?? { key, name: key, show: String }
}

// QuotaChart shows the quota over time: the jobs that use it below the limit, and this job's request on top of them.
export function QuotaChart({ job, gang, quota }: { job: Job; gang: Gang; quota: QuotaUse }) {
  const now = useNow()
  const { show, name } = resourceOf(quota)
  const [limit, used, requested] = [amount(quota.limit), amount(quota.used), amount(quota.requested)]
  const shares = sharesOf(quota)
  const start = startTimeOf(gang.start)
  const submitted = new Date(job.created ?? gang.created).getTime()
  const axis = axisOf(submitted, now.getTime(), start?.at.getTime() ?? Math.max(...shares.map(({ ends }) => ends?.getTime() ?? 0)))
  const scale = chartHeight / Math.max(used + requested, limit)
  const block = (base: number, size: number, from: number, to: number): CSSProperties => ({ ...axis.between(from, to), bottom: base * scale, height: size * scale })
  const label = (size: number, text: string) => size * scale >= labelHeight && <span>{text}</span>
  const usedAfter = (i: number) => shares.slice(i + 1).reduce((sum, share) => sum + share.amount, 0)
  const usedAtStart = shares.reduce((sum, share) => sum + (start && share.ends && share.ends <= start.at ? 0 : share.amount), 0)
  const excess = used + requested - limit
  const request = `${job.name} requests ${show(requested)}${excess > 0 ? `: ${show(excess)} more than the quota leaves` : ''}`
  return (
    <section>
      <div role="img" aria-label={`Queue ${quota.queue} uses ${show(used)} of ${withUnit({ name, show }, limit)}. ${request}.`}>
        <Timeline axis={axis} start={start}>
          <div className="quota-chart" style={{ height: chartHeight }}>
            {shares.map((share, i) => (
              <span key={i} className="block has" style={block(usedAfter(i), share.amount, axis.begin, share.ends?.getTime() ?? axis.end)}>
                {label(share.amount, `${share.name}: ${show(share.amount)}${share.ends ? `, until ${formatTime(share.ends, now)}` : ''}`)}
              </span>
            ))}
            <span className="block want" style={block(used, requested, submitted, start?.at.getTime() ?? axis.end)}>{label(requested, request)}</span>
            {start && <span className="block runs" style={block(Math.min(usedAtStart, limit - requested), requested, start.at.getTime(), axis.end)} />}
            <span className="limit" style={{ bottom: limit * scale }}><span>quota: {withUnit({ name, show }, limit)}</span></span>
          </div>
        </Timeline>
      </div>
    </section>
  )
}

// QuotaHolders lists the workloads that use the quota, and when they end.
export function QuotaHolders({ quota }: { quota: QuotaUse }) {
  const now = useNow()
  const { key, show, name } = resourceOf(quota)
  const left = Math.max(0, amount(quota.limit) - amount(quota.used))
  const hasCells = key.includes('/') && !isLent(key) && amount(quota.limit) <= maxCells
  return (
    <section>
      <div className="head"><h2>Who uses the quota of {quota.queue}</h2><span className="q">{name}</span></div>
      <ul className="quota-holders">
        {sharesOf(quota).map((share, i) => (
          <li key={i}>
            {share.path ? <Link className="m" to={share.path}>{share.name}</Link> : <span>{share.name}</span>}
            <b>{show(share.amount)}</b>
            <span className="q">{share.ends ? `ends about ${formatTime(share.ends, now)}` : 'end unknown'}</span>
            {hasCells && <Cells of={[['by', share.amount]]} />}
          </li>
        ))}
        <li>
          <span>left</span><b>{show(left)}</b><span className="q">this job requests {show(amount(quota.requested))}</span>
          {hasCells && <Cells of={[['free', left]]} />}
        </li>
      </ul>
    </section>
  )
}
