import { useMutation, useQueryClient } from '@tanstack/react-query'
import { Link, useNavigate } from 'react-router'

import { type Job, api, dataOf } from '../api/client'
import { type Permissions, usePermissions } from '../api/permissions'
import { ConfirmButton } from '../ui/ConfirmButton'
import { ActionError } from '../ui/Field'
import { Move } from './Move'

interface Action {
  verb: 'suspend' | 'resume' | 'cancel' | 'retry' | 'run' | 'delete'
  label: string
  // consequence makes the action ask for confirmation.
  consequence?: string
}

const resume: Action = { verb: 'resume', label: 'Resume' }

const jobActions = {
  retry: { verb: 'retry', label: 'Run again' },
  suspend: { verb: 'suspend', label: 'Suspend', consequence: 'The job’s pods will be stopped, and unsaved work will be lost. When you resume the job, it waits in its queue again.' },
  cancel: { verb: 'cancel', label: 'Cancel the job', consequence: 'The job’s pods will be stopped, and unsaved work will be lost. The job stays in the list.' },
  delete: { verb: 'delete', label: 'Delete', consequence: 'The job and its manifest will be deleted, so you cannot run or clone it again. Its logs are kept only if the log store is enabled.' },
} satisfies Record<string, Action>

const scheduleActions = {
  run: { verb: 'run', label: 'Run now' },
  suspend: { verb: 'suspend', label: 'Suspend', consequence: 'No new runs start until you resume the schedule. Runs that have started continue.' },
  delete: { verb: 'delete', label: 'Delete', consequence: 'The schedule and all of its runs will be deleted. Unfinished runs will be stopped, and their unsaved work will be lost.' },
} satisfies Record<string, Action>

// runKinds maps each kind of schedule to the kind of its runs.
export const runKinds: Record<string, string> = { CronJob: 'Job', ScheduledSparkApplication: 'SparkApplication' }

// availableActions returns the actions that the job supports in its state, and that the user may use.
function availableActions({ kind, state, actions, deleted }: Job, { may }: Permissions): Action[] {
  if (deleted) return []
  const maySuspend = (actions ?? []).includes('suspend') && may('change', kind)
  const isStopped = state === 'Suspended' || state === 'Cancelled'
  const runKind = runKinds[kind]
  let offered
  if (runKind) {
    offered = [may('create', runKind) && scheduleActions.run, maySuspend && (isStopped ? resume : scheduleActions.suspend), may('delete', kind) && scheduleActions.delete]
  } else if (['Succeeded', 'Failed', 'Cancelled'].includes(state)) {
    offered = [actions?.includes('retry') && may('create', kind) && jobActions.retry, isStopped && maySuspend && resume, may('delete', kind) && jobActions.delete]
  } else { // The server cancels a job that cannot be suspended by deleting it.
    offered = [maySuspend && (isStopped ? resume : jobActions.suspend), (maySuspend || may('delete', kind)) && jobActions.cancel]
  }
  return offered.flatMap((action) => (action ? [action] : []))
}

// isClonable reports whether the server knows a manifest for the job. A deleted run has the manifest of its schedule.
function isClonable({ actions, deleted, runOf }: Job): boolean {
  return deleted ? runOf !== undefined : (actions ?? []).some((action) => action === 'retry' || action === 'run')
}

async function apply(id: string, verb: Action['verb']): Promise<Job | null> {
  const params = { params: { path: { id } } }
  if (verb === 'delete') {
    await api.DELETE('/v1/jobs/{id}', params)
    return null
  }
  return dataOf(await api.POST(`/v1/jobs/{id}:${verb}`, params))
}

// Actions shows the buttons for a job or schedule. In a list, each button also names its job for screen reader users.
export function Actions({ job, inList = false }: { job: Job; inList?: boolean }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const permissions = usePermissions(job.namespace)
  const id = job.id ?? ''
  const mutation = useMutation({
    mutationFn: (verb: Action['verb']) => apply(id, verb),
    onSuccess: async (updated) => {
      if (!inList && updated === null) await navigate(job.kind in runKinds ? '/schedules' : '/jobs')
      else if (!inList && updated?.id !== id) await navigate(`/jobs/${updated?.id ?? ''}`)
      await client.invalidateQueries()
    },
  })
  const named = (label: string) => inList && { 'aria-label': `${label} ${job.name}` }
  const button = ({ verb, label, consequence }: Action) => {
    const act = () => mutation.mutate(verb)
    // The second click of a double click can arrive after the first action has finished.
    if (!consequence) return <button key={label} className="btn" {...named(label)} disabled={mutation.isPending} onClick={({ detail }) => detail < 2 && act()}>{label}</button>
    const question = <>{label.split(' ')[0]} <span className="m">{job.name}</span>?</>
    return <ConfirmButton key={label} label={label} {...(inList && { name: job.name })} question={question} consequence={consequence} disabled={mutation.isPending} onConfirm={act} />
  }
  return (
    <span className="end">
      <ActionError error={mutation.error} />
      {job.kind === 'SparkApplication' && (!job.deleted || !!job.report?.applicationId) && !['Queued', 'Suspended'].includes(job.state) && <a className="btn" href={`/v1/jobs/${id}/ui/`} target="_blank" rel="noreferrer">Spark UI</a>}
      {!inList && isClonable(job) && permissions.may('create', job.kind) && <Link className="btn" to={`/submit?clone=${id}`}>Clone and edit</Link>}
      {!inList && <Move key={id} job={job} />}
      {availableActions(job, permissions).map(button)}
    </span>
  )
}
