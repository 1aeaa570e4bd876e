import { useMutation, useQueryClient } from '@tanstack/react-query'
import { useNavigate } from 'react-router'

import { type Job, api, dataOf } from '../api/client'
import { ConfirmButton } from '../ui/ConfirmButton'
import { Move, isMovable } from './Move'

type Verb = 'suspend' | 'resume' | 'cancel' | 'retry' | 'delete'

const labels: Record<Verb, string> = { suspend: 'Suspend', resume: 'Resume', cancel: 'Cancel the job', retry: 'Run again', delete: 'Delete' }

const consequences: Partial<Record<Verb, string>> = {
  cancel: 'The job’s pods will be stopped, and unsaved work will be lost. The job stays in the list.',
  delete: 'The job’s pods will be stopped, and the job will be deleted. Its logs are kept only if the log store is enabled.',
}

function availableActions({ state }: Job): Verb[] {
  if (state === 'Succeeded' || state === 'Failed') return ['retry', 'delete']
  if (state === 'Cancelled') return ['resume', 'delete']
  return [state === 'Suspended' ? 'resume' : 'suspend', 'cancel']
}

async function applyAction(id: string, verb: Verb): Promise<Job | null> {
  const params = { params: { path: { id } } }
  if (verb === 'delete') {
    await api.DELETE('/v1/jobs/{id}', params)
    return null
  }
  return dataOf(await api.POST(`/v1/jobs/{id}:${verb}`, params))
}

export function Actions({ job }: { job: Job }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const id = job.id ?? ''
  const mutation = useMutation({
    mutationFn: (verb: Verb) => applyAction(id, verb),
    onSuccess: async (updated) => {
      if (updated === null) await navigate('/jobs')
      else if (updated.id !== id) await navigate(`/jobs/${updated.id ?? ''}`)
      await client.invalidateQueries()
    },
  })
  return (
    <span className="end">
      {mutation.error && <span className="error" role="alert">{mutation.error.message}</span>}
      {job.kind === 'SparkApplication' && !['Queued', 'Suspended'].includes(job.state) && <a className="btn" href={`/v1/jobs/${id}/ui/`} target="_blank" rel="noreferrer">Spark UI</a>}
      {isMovable(job) && <Move job={job} />}
      {availableActions(job).map((verb) => (
        <Action key={verb} verb={verb} name={job.name} disabled={mutation.isPending} onConfirm={() => mutation.mutate(verb)} />
      ))}
    </span>
  )
}

function Action({ verb, name, disabled, onConfirm }: { verb: Verb; name: string; disabled: boolean; onConfirm: () => void }) {
  const consequence = consequences[verb]
  if (!consequence) return <button className="btn" disabled={disabled} onClick={onConfirm}>{labels[verb]}</button>
  return <ConfirmButton label={labels[verb]} question={<>{verb === 'delete' ? 'Delete' : 'Cancel'} <span className="m">{name}</span>?</>} consequence={consequence} disabled={disabled} onConfirm={onConfirm} />
}
