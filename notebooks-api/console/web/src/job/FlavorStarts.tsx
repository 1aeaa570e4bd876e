import { useQuery } from '@tanstack/react-query'

import type { Gang, Job } from '../api/client'
import { useNow } from '../format/time'
import { shortTime, startTimeOf } from '../whatif/forecast'
import { alternativesQuery } from './Alternatives'

// FlavorStarts shows when a waiting job can start in each flavor that it accepts.
export function FlavorStarts({ job, gang }: { job: Job; gang: Gang }) {
  const now = useNow()
  const all = useQuery(alternativesQuery(job.id ?? '', gang.verdict.code)).data?.flavors ?? []
  if (all.length === 0) return null
  return (
    <section>
      <div className="head"><h2>Flavors</h2><span className="q">in order of preference</span></div>
      <table className="compact">
        <thead><tr><th>Flavor</th><th>Start</th><th>Reason</th></tr></thead>
        <tbody>
          {all.map(({ flavor, prediction: { starts, evicted, estimate, verdict } }) => {
            const time = (all.length === 1 ? startTimeOf(gang.start) : undefined) ?? startTimeOf(estimate)
            const later = time ? shortTime(time, now) : verdict?.needsAction ? 'never' : 'later'
            return (
              <tr key={flavor}>
                <td className="m">{flavor}</td>
                {starts ? <td className="has">now</td> : <td className="wants">{evicted ? 'after preemption' : later}</td>}
                <td className="wide">{verdict?.summary}</td>
              </tr>
            )
          })}
        </tbody>
      </table>
    </section>
  )
}
