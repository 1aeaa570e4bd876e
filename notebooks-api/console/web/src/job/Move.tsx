import { useMutation, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'

import { type Job, Problem, api, dataOf } from '../api/client'
import { usePermissions } from '../api/permissions'
import { ConfirmButton } from '../ui/ConfirmButton'

// isMovable reports whether a job can still be moved to another queue.
function isMovable({ state, actions }: Job): boolean {
  return (actions ?? []).includes('changeQueue') && (state === 'Queued' || state === 'Suspended')
}

const [maxAttempts, retryDelay] = [60, 1000]

interface Precondition { path: { id: string }; header: { 'If-Match': string } }

// whileIn sends a request only while the job has an expected state, because another user may cancel the job, or the job
// may start. It repeats the request after the given HTTP statuses.
async function whileIn(id: string, expected: Job['state'][], retried: number[], send: (params: Precondition) => Promise<unknown>): Promise<void> {
  for (let n = 1; ; n++) {
    const current = await api.GET('/v1/jobs/{id}', { params: { path: { id } } })
    const { state } = dataOf(current)
    if (!expected.includes(state)) throw new Error(`The move has stopped, because the job is now ${state.toLowerCase()}.`)
    try {
      // A proxy that compresses the response marks the ETag as weak.
      await send({ path: { id }, header: { 'If-Match': current.response.headers.get('ETag')?.replace(/^W\//, '') ?? '*' } })
      return
    } catch (error) {
      if (n === maxAttempts || !(error instanceof Problem) || !retried.includes(error.status)) throw error
      await new Promise((resolve) => setTimeout(resolve, retryDelay))
    }
  }
}

// A job keeps its earlier state until its controller has seen the suspension.
const suspending: Job['state'][] = ['Queued', 'Running', 'Suspended']

// move changes a job's queue. A job that has pods is suspended first, and the change is retried while the pods
// terminate.
async function move({ id = '', state, kind }: Job, queue: string): Promise<void> {
  const change = (params: Precondition) => api.PATCH('/v1/jobs/{id}', { params, body: { queue } })
  if (state !== 'Queued' || kind === 'SparkApplication') return whileIn(id, [state], [412], change)
  await whileIn(id, ['Queued'], [412], (params) => api.POST('/v1/jobs/{id}:suspend', { params }))
  try {
    await whileIn(id, suspending, [409, 412], change)
  } finally {
    await whileIn(id, suspending, [412], (params) => api.POST('/v1/jobs/{id}:resume', { params }))
  }
}

function consequenceOf({ state, kind }: Job): string {
  const start = state === 'Suspended' ? 'The job stays suspended until you resume it.' : 'The job will start over at the back of the new queue.'
  return ['TFJob', 'PyTorchJob'].includes(kind) ? `${start} You can set the queue of a ${kind} only once.` : start
}

// Move is a button that moves a waiting job to another queue that its namespace may use.
export function Move({ job }: { job: Job }) {
  const client = useQueryClient()
  const permissions = usePermissions(job.namespace)
  const queues = permissions.may('change', job.kind) ? permissions.queues.filter((name) => name !== job.effectiveQueue) : []
  const [selected, choose] = useState('')
  const queue = queues.includes(selected) ? selected : queues[0]
  const moving = useMutation({ mutationFn: (to: string) => move(job, to), onSettled: () => client.invalidateQueries() })
  const error = moving.error && <span className="error" role="alert">{moving.error.message}</span>
  if (!queue || (!isMovable(job) && !moving.isPending)) return error
  return (
    <>
      {moving.isPending && <span role="status">Moving the job to {moving.variables}. Keep this page open…</span>}
      {error}
      <ConfirmButton
        label="Change queue" question={<>Move <span className="m">{job.name}</span> to another queue?</>} disabled={moving.isPending} onConfirm={() => moving.mutate(queue)}
        consequence={consequenceOf(job)}
      >
        <p><label>Queue <select className="field" value={queue} onChange={(event) => choose(event.target.value)}>{queues.map((name) => <option key={name}>{name}</option>)}</select></label></p>
      </ConfirmButton>
    </>
  )
}
