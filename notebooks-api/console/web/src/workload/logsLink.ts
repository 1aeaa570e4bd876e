import type { Pod } from './queries'

type LoggingPod = Pick<Pod, 'role' | 'cause' | 'failedContainer'>

// logFilterOf selects the log of a pod. If a container keeps the pod from running, it selects that container.
export function logFilterOf({ role, cause, failedContainer }: LoggingPod = {}): { role?: string; container?: string } {
  return { ...(role && { role }), ...(cause && failedContainer && { container: failedContainer }) }
}

// logsLink returns the address of the tab with a pod's log, relative to the workload's page.
export function logsLink(pod?: LoggingPod): string {
  return `?${new URLSearchParams({ tab: 'logs', ...logFilterOf(pod) }).toString()}`
}
