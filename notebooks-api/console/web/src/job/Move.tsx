import { useMutation, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'

import { type Job, Problem, api, dataOf } from '../api/client'
import { usePermissions } from '../api/permissions'
import { ConfirmButton } from '../ui/ConfirmButton'

// isMovable reports whether a job can still be moved to another queue.
export function isMovable({ state, actions }: Job): boolean {
  return (actions ?? []).includes('changeQueue') && (state === 'Queued' || state === 'Suspended')
}

const [maxAttempts, retryDelay] = [60, 1000]

// move changes a job's queue. A job that has pods is suspended first, and the change is retried while the pods
// terminate.
async function move({ id = '', state, kind }: Job, queue: string): Promise<Job> {
  const params = { params: { path: { id } } }
  const hasPods = state === 'Queued' && kind !== 'SparkApplication'
  if (hasPods) await api.POST('/v1/jobs/{id}:suspend', params)
  try {
    for (let n = 1; ; n++) {
      try {
        return dataOf(await api.PATCH('/v1/jobs/{id}', { ...params, body: { queue } }))
      } catch (error) {
        if (!hasPods || n === maxAttempts || !(error instanceof Problem) || error.status !== 409) throw error
        await new Promise((resolve) => setTimeout(resolve, retryDelay))
      }
    }
  } finally {
    if (hasPods) await api.POST('/v1/jobs/{id}:resume', params)
  }
}

// Move is a button that moves a waiting job to another queue that its namespace may use.
export function Move({ job }: { job: Job }) {
  const client = useQueryClient()
  const permissions = usePermissions(job.namespace)
  const queues = permissions.may('change', job.kind) ? permissions.queues.filter((name) => name !== job.effectiveQueue) : []
  const [selected, choose] = useState('')
  const queue = queues.includes(selected) ? selected : queues[0]
  const moving = useMutation({ mutationFn: (to: string) => move(job, to), onSettled: () => client.invalidateQueries() })
  if (!queue) return null
  return (
    <>
      {moving.isPending && <span role="status">Moving the job to {moving.variables}. Keep this page open…</span>}
      {moving.error && <span className="error" role="alert">{moving.error.message}</span>}
      <ConfirmButton
        label="Change queue" question={<>Move <span className="m">{job.name}</span> to another queue?</>} disabled={moving.isPending} onConfirm={() => moving.mutate(queue)}
        consequence="The job will start over at the back of the new queue."
      >
        <p><label>Queue <select className="field" value={queue} onChange={(event) => choose(event.target.value)}>{queues.map((name) => <option key={name}>{name}</option>)}</select></label></p>
      </ConfirmButton>
    </>
  )
}
