import type { Gang } from '../api/client'
import { count } from '../format/text'
import { formatTime } from '../format/time'

type Step = NonNullable<NonNullable<Gang['start']>['steps']>[number]

// Lane is one row of the timeline. It represents one or more pods of a job.
export interface Lane {
  name: string
  node?: string
  size: number
  // placed is true if these pods have capacity now. Other pods get capacity after the jobs in step have ended, if those
  // jobs are known.
  placed: boolean
  step?: Step | undefined
}

// The scheduler uses the role "default" for members that have no role.
export function nounOf(role: string | undefined): string {
  return role === undefined || role === '' || role === 'default' ? 'pod' : role
}

// lanesOf returns one lane per pod if the scheduler has planned each pod. Otherwise pods that wait for the same jobs
// share a lane.
export function lanesOf(gang: Gang, jobName: string): Lane[] {
  const members = gang.start?.members ?? []
  if (members.length === 0) return groupedLanes(gang)
  return members.map(({ pod, role, node, step = 0 }) => ({
    name: pod?.replace(`${jobName}-`, /-(\d+-)?[a-z0-9]{5}$/.test(pod) ? 'pod ' : '') ?? nounOf(role),
    node, size: 1, placed: step === 0, step: gang.start?.steps?.[step - 1],
  }))
}

function groupedLanes({ verdict, start }: Gang): Lane[] {
  const { placed = 0, wanted = 0, role } = verdict
  const lane = (size: number, isPlaced: boolean, step?: Step): Lane => ({ name: count(size, nounOf(role)), size, placed: isPlaced, step })
  const lanes = placed > 0 ? [lane(placed, true)] : []
  const steps = start?.steps ?? []
  let covered = placed
  steps.forEach((step, i) => {
    const placedAfter = i === steps.length - 1 ? wanted : step.role === role ? Math.min(step.placed ?? covered, wanted) : covered
    if (placedAfter <= covered) return
    lanes.push(lane(placedAfter - covered, false, step))
    covered = placedAfter
  })
  return covered < wanted ? [...lanes, lane(wanted - covered, false)] : lanes
}

// describeLane says whether the pods of a lane have capacity, or which jobs must end first.
export function describeLane({ placed, step }: Lane, now: Date): string {
  if (!step) return placed ? 'has capacity' : 'no capacity yet'
  const { ended, others = 0, at } = step
  const names = (ended ?? []).map(({ name }) => name)
  const first = names.slice(0, 2)
  const more = names.length - first.length + others
  if (names.length === 0) first.push(others === 1 ? 'another tenant’s job' : `${others} jobs of other tenants`)
  else if (more > 0) first.push(`${more} more`)
  return `until ${first.join(', ')} ${names.length + others > 1 ? 'end' : 'ends'}, ${at ? formatTime(new Date(at), now) : 'time unknown'}`
}
