import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'

import { type Job, Problem, api, dataOf } from '../api/client'
import { allQueues } from '../api/queries'
import { Sure } from '../ui/Sure'

// isMovable says whether a job can still charge another queue.
export function isMovable({ state, actions }: Job): boolean {
  return (actions ?? []).includes('changeQueue') && (state === 'Queued' || state === 'Suspended')
}

const [tries, pause] = [60, 1000]

// move changes the queue of a job. One that has pods is suspended for it, and its pods may take a while to end.
async function move({ id = '', state, kind }: Job, queue: string): Promise<Job> {
  const params = { params: { path: { id } } }
  const hasPods = state === 'Queued' && kind !== 'SparkApplication'
  if (hasPods) await api.POST('/v1/jobs/{id}:suspend', params)
  try {
    for (let n = 1; ; n++) {
      try {
        return dataOf(await api.PATCH('/v1/jobs/{id}', { ...params, body: { queue } }))
      } catch (error) {
        if (!hasPods || n === tries || !(error instanceof Problem) || error.status !== 409) throw error
        await new Promise((go) => setTimeout(go, pause))
      }
    }
  } finally {
    if (hasPods) await api.POST('/v1/jobs/{id}:resume', params)
  }
}

// Move has a job that waits charge another queue.
export function Move({ job }: { job: Job }) {
  const client = useQueryClient()
  const queues = (useQuery(allQueues).data ?? []).filter(({ name, state }, _, all) => state === 'Open' && name !== job.effectiveQueue && !all.some(({ parent }) => parent === name))
  const [chosen, choose] = useState('')
  const queue = chosen || queues[0]?.name
  const moving = useMutation({ mutationFn: (to: string) => move(job, to), onSettled: () => client.invalidateQueries() })
  if (!queue) return null
  return (
    <>
      {moving.error && <span className="ill" role="alert">{moving.error.message}</span>}
      <Sure
        label="Change queue" question={<>Move <span className="m">{job.name}</span> to another queue?</>} disabled={moving.isPending} act={() => moving.mutate(queue)}
        consequence="It begins anew there, at the end of the line."
      >
        <p><label>Queue <select className="field" value={queue} onChange={(event) => choose(event.target.value)}>{queues.map(({ name }) => <option key={name}>{name}</option>)}</select></label></p>
      </Sure>
    </>
  )
}
