import { useQuery } from '@tanstack/react-query'

import { count } from '../format/text'
import { timelineQuery } from '../workload/queries'
import type { Workload } from '../workload/workload'
import { type Metrics, versionsQuery } from './queries'

// Marker is an event that the charts show at a Unix time.
export interface Marker {
  type: 'restart' | 'rollout'
  time: number
  label: string
}

// restartsIn finds restarts as increases of the metric that counts the restarts in the preceding ten minutes.
function restartsIn({ times, metrics }: Metrics): Marker[] {
  const counts = metrics?.find(({ name }) => name === 'restarts')?.total?.values ?? []
  const markers: Marker[] = []
  let before = counts[0] ?? 0
  for (const [i, time] of (times ?? []).entries()) {
    const now = counts[i] ?? before
    if (now > before) markers.push({ type: 'restart', time, label: count(now - before, 'restart') })
    before = now
  }
  return markers
}

const rollout = (at: string, label: string): Marker => ({ type: 'rollout', time: Date.parse(at) / 1000, label })

// useMarkers returns the restarts and rollouts in the time range of the metrics, oldest first.
export function useMarkers(workload: Workload, metrics: Metrics): Marker[] {
  const enabled = workload.collection === 'services'
  const versions = useQuery({ ...versionsQuery(workload), enabled }).data ?? []
  const events = useQuery({ ...timelineQuery(workload), enabled }).data?.items ?? []
  const [start, end] = [metrics.times?.[0] ?? 0, metrics.times?.at(-1) ?? 0]
  return [
    ...restartsIn(metrics),
    ...versions.map(({ created, number }) => rollout(created, `rollout of version ${number}`)),
    ...events.filter(({ reason }) => reason === 'MicroserviceTakenBack').map(({ time }) => rollout(time, 'rollback')),
  ].filter(({ time }) => time > start - metrics.step && time <= end).sort((a, b) => a.time - b.time)
}
