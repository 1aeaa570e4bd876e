import type { Queue } from '../api/client'
import { type Resource, amount, withUnit } from '../format/amounts'
import { formatDuration } from '../format/time'

// limitedAncestors returns the ancestors of a queue that limit running jobs or users.
function limitedAncestors(queue: Queue, queues: Queue[]): string[] {
  const parent = queues.find((other) => other.name === queue.parent)
  if (!parent) return []
  const above = limitedAncestors(parent, queues.filter((other) => other !== parent))
  return parent.maxRunning || parent.maxPerUser ? [parent.name, ...above] : above
}

// policiesOf describes a queue's policies for sharing over time, with its past usage of a resource.
function policiesOf(queue: Queue, queues: Queue[], resource: Resource): string[] {
  const { maxRunning, running = 0, maxPerUser, userTurns, usageHalfLife, pastUsage, budget, idleGPUs } = queue
  const parts: string[] = []
  if (maxRunning) parts.push(`runs ${running} of at most ${maxRunning} ${maxRunning === 1 ? 'job' : 'jobs'}`)
  if (maxPerUser) parts.push(`each user may have ${Object.entries(maxPerUser).map(([name, limit]) => `${name}=${limit}`).join(', ')}`)
  const above = limitedAncestors(queue, queues)
  if (above.length > 0) parts.push(`the limits of ${above.join(' and ')} apply`)
  if (userTurns) parts.push('users take turns')
  if (usageHalfLife) parts.push(`has used ${withUnit(resource, amount(pastUsage?.[resource.key]))} on average (half-life ${usageHalfLife})`)
  if (idleGPUs) parts.push(`idle GPUs are ${idleGPUs.onlyReports ? 'reported' : 'released'} after ${formatDuration(1000 * idleGPUs.timeoutSeconds)} (needs the metrics store)`)
  if (budget?.used === 0) parts.push(`${budget.gpuHours} GPU hours a month, with no usage reported yet`)
  else if (budget) parts.push(`${(Math.floor(budget.used * 100) / 100).toFixed(2)} of ${budget.gpuHours} GPU hours used this month`)
  if (budget && budget.used >= budget.gpuHours) parts.push('goes last')
  return [...parts, ...(queue.warnings ?? []).map((warning) => `warning: ${warning}`)]
}

export function Policies({ queues, resource }: { queues: Queue[]; resource: Resource }) {
  const rows = queues.map((queue) => ({ name: queue.name, parts: policiesOf(queue, queues, resource) })).filter(({ parts }) => parts.length > 0)
  if (rows.length === 0) return null
  return (
    <section>
      <div className="head"><h2>Policies</h2></div>
      <table className="compact">
        <thead><tr><th>Queue</th><th>Policies</th></tr></thead>
        <tbody>
          {rows.map(({ name, parts }) => <tr key={name}><td>{name}</td><td className="wide">{parts.join('; ')}</td></tr>)}
        </tbody>
      </table>
    </section>
  )
}
