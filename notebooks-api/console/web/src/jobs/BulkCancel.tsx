import { useMutation, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'

import { type Job, api } from '../api/client'
import { count } from '../format/text'
import { ConfirmButton } from '../ui/ConfirmButton'
import type { Selection } from './selection'

interface Result {
  job: Job
  error?: string
}

async function cancel(job: Job): Promise<Result> {
  try {
    await api.POST('/v1/jobs/{id}:cancel', { params: { path: { id: job.id ?? '' } } })
    return { job }
  } catch (error) {
    return { job, error: error instanceof Error ? error.message : String(error) }
  }
}

// BulkCancel cancels the selected jobs one after another, and shows the result for each job.
export function BulkCancel({ selection: { jobs, set } }: { selection: Selection }) {
  const client = useQueryClient()
  const [results, setResults] = useState<Result[]>([])
  const mutation = useMutation({
    mutationFn: async (selected: Job[]) => {
      const done: Result[] = []
      for (const job of selected) {
        done.push(await cancel(job))
        setResults([...done])
      }
      return done
    },
    onMutate: () => setResults([]),
    onSuccess: async (done) => {
      set(done.filter(({ error }) => !error).map(({ job }) => job), false)
      await client.invalidateQueries({ queryKey: ['jobs'] })
    },
  })
  if (jobs.length === 0 && results.length === 0) return null
  return (
    <section className="bulk" aria-label="Selected jobs">
      {results.length > 0 && <Results results={results} total={mutation.variables?.length ?? 0} />}
      <div className="bar">
        {jobs.length > 0 && (
          <>
            <ConfirmButton
              label={`Cancel ${count(jobs.length, 'job')}`} question={`Cancel ${count(jobs.length, 'job')}?`} disabled={mutation.isPending}
              consequence="Their pods will be stopped, and unsaved work will be lost. The jobs stay in the list." onConfirm={() => mutation.mutate(jobs)}
            >
              <ul tabIndex={0} aria-label="Jobs to cancel">{jobs.map((job) => <li key={job.id} className="m">{job.namespace}/{job.name}</li>)}</ul>
            </ConfirmButton>
            <button className="btn" disabled={mutation.isPending} onClick={() => set(jobs, false)}>Clear the selection</button>
          </>
        )}
        {results.length > 0 && <button className="btn" disabled={mutation.isPending} onClick={() => setResults([])}>Hide the results</button>}
      </div>
    </section>
  )
}

function Results({ results, total }: { results: Result[]; total: number }) {
  const failed = results.filter(({ error }) => error)
  return (
    <>
      <h2 aria-live="polite">{results.length < total ? `Cancelling ${count(total, 'job')}…` : `Cancelled ${total - failed.length} of ${count(total, 'job')}.`}</h2>
      <ul tabIndex={0} aria-label="Results">
        {[...failed, ...results.filter(({ error }) => !error)].map(({ job, error }) => (
          <li key={job.id}><span className="m">{job.namespace}/{job.name}</span> <span className={error ? 'error' : 'q'}>{error ? `not cancelled: ${error}` : 'cancelled'}</span></li>
        ))}
      </ul>
    </>
  )
}
