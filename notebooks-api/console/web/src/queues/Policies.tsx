import type { Queue } from '../api/client'
import { type Resource, amount, withUnit } from '../format/amounts'
import { formatDuration } from '../format/time'

// policiesOf describes a queue's policies for sharing over time, with its past usage of a resource.
function policiesOf(queue: Queue, resource: Resource): string[] {
  const { maxRunning, running = 0, maxPerUser, userTurns, usageHalfLife, pastUsage, budget, idleGPUs } = queue
  const parts: string[] = []
  if (maxRunning) parts.push(`runs ${running} of at most ${maxRunning} ${maxRunning === 1 ? 'job' : 'jobs'}`)
  if (maxPerUser) parts.push(`each user may have ${Object.entries(maxPerUser).map(([name, limit]) => `${name}=${limit}`).join(', ')}`)
  if (userTurns) parts.push('users take turns')
  if (usageHalfLife) parts.push(`past usage ${withUnit(resource, amount(pastUsage?.[resource.key]))} (half-life ${usageHalfLife})`)
  if (idleGPUs) parts.push(`idle GPUs are ${idleGPUs.onlyReports ? 'reported' : 'released'} after ${formatDuration(1000 * idleGPUs.timeoutSeconds)}`)
  if (budget) parts.push(`${budget.used.toFixed(2)} of ${budget.gpuHours} GPU hours used this month`)
  if (budget && budget.used >= budget.gpuHours) parts.push('goes last')
  return [...parts, ...(queue.warnings ?? []).map((warning) => `warning: ${warning}`)]
}

export function Policies({ queues, resource }: { queues: Queue[]; resource: Resource }) {
  const rows = queues.map((queue) => ({ name: queue.name, parts: policiesOf(queue, resource) })).filter(({ parts }) => parts.length > 0)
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
