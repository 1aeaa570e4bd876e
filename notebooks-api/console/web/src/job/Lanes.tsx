import type { Gang, Job } from '../api/client'
import { count } from '../format/text'
import { useNow } from '../format/time'
import { startTimeOf } from '../whatif/forecast'
import { axisOf } from './axis'
import { type Lane, describeLane, lanesOf, nounOf } from './lanes'
import { Timeline } from './Timeline'

const [minHeight, totalHeight] = [18, 160]

// Lanes draws a timeline of a job's pods until the estimated start. It shows when each pod gets capacity, and that all
// pods start together.
export function Lanes({ job, gang }: { job: Job; gang: Gang }) {
  const now = useNow()
  const lanes = lanesOf(gang, job.name)
  const start = startTimeOf(gang.start)
  const submitted = new Date(job.created ?? gang.created).getTime()
  const freedAt = ({ step }: Lane) => (step?.at ? new Date(step.at).getTime() : undefined)
  const axis = axisOf(submitted, now.getTime(), Math.max(start?.at.getTime() ?? 0, ...lanes.map((lane) => freedAt(lane) ?? 0)))
  const startOrEnd = start?.at.getTime() ?? axis.end
  const sum = (subset: Lane[]) => subset.reduce((all, { size }) => all + size, 0)
  const [all, placed] = [sum(lanes), sum(lanes.filter((lane) => lane.placed))]
  const perPod = lanes.some(({ node }) => node)
  // The plan can leave out a node on which a pod would fit now, if the node is not needed at the start time.
  const title = perPod && placed < (gang.verdict.placed ?? 0)
    ? `Planned nodes of the ${count(all, 'pod')}`
    : `${placed} of ${count(all, perPod ? 'pod' : nounOf(gang.verdict.role))} ${placed === 1 || all === 1 ? 'has' : 'have'} capacity now`
  return (
    <section>
      <div className="head">
        <h2>{title}</h2>
        <span className="q">all pods must start together</span>
      </div>
      <div className="pod-lanes">
        <Timeline axis={axis} start={start}>
          <ul aria-label="Pods">
            {lanes.map((lane, i) => {
              const until = lane.placed ? submitted : Math.min(freedAt(lane) ?? startOrEnd, startOrEnd)
              return (
                <li key={i} style={{ '--height': `${perPod ? minHeight : Math.max(minHeight, (totalHeight * lane.size) / all)}px` } as React.CSSProperties}>
                  <span className="who"><span className="m">{lane.name}</span> <span className="q">{lane.node}</span></span>
                  {!lane.placed && <span className="block want" style={axis.between(submitted, until)} />}
                  <span className="block has" style={axis.between(until, startOrEnd)} />
                  {start && <span className="block runs" style={axis.between(startOrEnd, axis.end)} />}
                  <span className={`what ${lane.placed ? 'has' : 'wants'}`} style={axis.between(axis.now, startOrEnd)}>{describeLane(lane, now)}</span>
                </li>
              )
            })}
          </ul>
        </Timeline>
      </div>
    </section>
  )
}
