// reasons lists the reasons why a job can be waiting, in display order.
export const reasons: { key: string; name: string; description: string }[] = [
  { key: 'WaitingForCapacity', name: 'Capacity', description: 'not enough free capacity to start all pods at once' },
  { key: 'WaitingForQuota', name: 'Quota', description: 'the queue has reached its quota' },
  { key: 'WaitingForTurn', name: 'Queue order', description: 'other jobs or queues go first' },
  { key: 'WaitingForOthers', name: 'Dependencies', description: 'other jobs or missing objects' },
  { key: 'Starting', name: 'Pod startup', description: 'the pods are being created and started' },
  { key: 'ImageUnavailable', name: 'Image pull', description: 'the image can’t be pulled' },
  { key: 'CannotStart', name: 'Configuration change', description: 'the job, its queue or the cluster must change' },
]

// endReasons lists the reasons why a job can fail or be cancelled.
export const endReasons: { key: string; name: string }[] = [
  { key: 'ProgramFailed', name: 'Program error' },
  { key: 'OutOfMemory', name: 'Out of memory' },
  { key: 'DeadlineExceeded', name: 'Time limit reached' },
  { key: 'EndedByCluster', name: 'Evicted, or node lost' },
  { key: 'Refused', name: 'Invalid manifest' },
  { key: 'DependencyFailed', name: 'Dependency failed' },
  { key: 'NotStartedInTime', name: 'Waited too long' },
]

export function reasonName(key: string): string {
  return [...reasons, ...endReasons].find((reason) => reason.key === key)?.name ?? key
}
