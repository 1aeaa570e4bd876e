import type { Gang } from '../api/client'
import { ordinal } from '../format/text'
import { describeStart, startTimeOf } from '../whatif/forecast'

// describeWait returns the large text beside the headline of a waiting job: its start time, or else its place in line.
export function describeWait({ start, place, queue, quota }: Gang, now: Date): { at: string; caption: string; detail: string } | undefined {
  const time = startTimeOf(start)
  if (time) return { ...describeStart(time, now), ...(time.basis === 'reserved' && start?.moved && { detail: `delayed: ${start.moved}` }) }
  if (!place) return undefined
  const unknownHolders = quota?.holders?.some(({ ends }) => !ends)
  return { at: ordinal(place), caption: `in queue ${queue}`, detail: unknownHolders ? 'jobs that use the quota declare no runtime' : (start?.whyNoEstimate ?? start?.unknown ?? '') }
}
