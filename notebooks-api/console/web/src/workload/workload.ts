import { kinds } from '../api/kinds'

// Workload identifies a workload of any kind.
export interface Workload {
  collection: 'jobs' | 'services' | 'vms' | 'notebooks'
  // id is the API's ID: the UID of a job or schedule, and NAMESPACE.NAME for other workloads.
  id: string
  // kind is the Kubernetes kind, such as Job or LightVM.
  kind: string
  namespace: string
  name: string
  // live is false if the workload has ended, is stopped or is deleted.
  live: boolean
  // failed is true if the workload has ended with a failure.
  failed?: boolean
}

export interface TabProps {
  workload: Workload
}

export function apiPath({ collection, id }: Workload): string {
  return `/v1/${collection}/${encodeURIComponent(id)}`
}

export function isSchedule({ kind }: Pick<Workload, 'kind'>): boolean {
  return kinds.some(({ api, type }) => api === kind && type === 'schedule')
}
