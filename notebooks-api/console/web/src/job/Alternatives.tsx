import { queryOptions, useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { useNavigate } from 'react-router'

import { type Alternative, type Gang, type Job, Problem, api, dataOf } from '../api/client'
import { usePermissions } from '../api/permissions'
import { amount, lentCPU, lentMemory } from '../format/amounts'
import { count, ordinal, sentence } from '../format/text'
import { useNow } from '../format/time'
import { ConfirmButton } from '../ui/ConfirmButton'
import { shortTime, startTimeOf } from '../whatif/forecast'
import { nounOf } from './lanes'

// The verdict is part of the key, because the alternatives change with the reason for the wait.
export const alternativesQuery = (id: string, verdict: string) =>
  queryOptions({
    queryKey: ['alternatives', id, verdict],
    queryFn: async ({ signal }) => {
      try {
        return dataOf(await api.GET('/v1/jobs/{id}/explain', { params: { path: { id }, query: { alternatives: true } }, signal }))
      } catch (error) {
        if (error instanceof Problem) return null
        throw error
      }
    },
    refetchInterval: 15_000,
  })

// Alternatives lists the changes that would make a job start sooner, and applies them.
export function Alternatives({ job, gang }: { job: Job; gang: Gang }) {
  const now = useNow()
  const id = job.id ?? ''
  const reshaping = useReshaping(id)
  const { may } = usePermissions(job.namespace)
  const all = useQuery(alternativesQuery(id, gang.verdict.code)).data?.alternatives ?? []
  if (all.length === 0) return null
  const helpful = all.filter(({ sooner }) => sooner).toSorted((a, b) => Number(b.foretold.starts) - Number(a.foretold.starts))
  const behind = helpful[0]?.behind ?? 0
  const mayResubmit = (job.actions ?? []).includes('reshape') && may('create', job.kind) && may('change', job.kind)
  const timeOf = (start: Gang['start'], otherwise: string) => {
    const time = startTimeOf(start)
    return time ? shortTime(time, now) : otherwise
  }
  return (
    <section>
      <div className="head"><h2>Ways to start sooner</h2></div>
      {reshaping.error && <p className="error" role="alert">{sentence(reshaping.error.message)} {reshaping.error instanceof Problem && reshaping.error.detail}</p>}
      {helpful.length === 0 ? <p className="q">Muster found no other number of pods, GPUs or whole CPUs with which the job would start sooner.</p> : (
        <table className="compact">
          <thead><tr><th>It would start</th><th colSpan={2}>if</th></tr></thead>
          <tbody>
            {helpful.map((option) => (
              <tr key={option.if}>
                {option.foretold.starts ? <td className="has">now</td> : <td className="wants">{timeOf(option.foretold.estimate, 'after queuing')}</td>}
                <td className="wide"><details><summary>{option.if}</summary><pre tabIndex={0}>{describeChange(option)}</pre></details></td>
                <td>
                  {mayResubmit && (
                    <ConfirmButton
                      label="Resubmit" name={option.if} question={<>Resubmit <span className="m">{job.name}</span>?</>} disabled={reshaping.isPending} onConfirm={() => reshaping.mutate(option)}
                      consequence="The waiting job will be cancelled and replaced by a new job at the back of the queue. Your application must support the new size."
                    >
                      <pre>{describeChange(option)}</pre>
                    </ConfirmButton>
                  )}
                </td>
              </tr>
            ))}
            <tr>
              <td>{gang.verdict.needsAction ? 'never' : timeOf(gang.start, gang.place ? `${ordinal(gang.place)} in line` : 'later')}</td>
              <td className="wide" colSpan={2}>you changed nothing</td>
            </tr>
          </tbody>
        </table>
      )}
      {behind > 0 && <p className="q footnote">If you submit the job again, {count(behind, 'waiting job')} will go first and can delay it.</p>}
    </section>
  )
}

// useReshaping resubmits a job with an alternative's pod count and requests, and opens the new job's page.
function useReshaping(id: string) {
  const client = useQueryClient()
  const navigate = useNavigate()
  return useMutation({
    mutationFn: async (option: Alternative) =>
      dataOf(await api.POST('/v1/jobs/{id}:reshape', { params: { path: { id } }, body: { count: option.count, request: changedRequests(option), ...(option.role && { role: option.role }) } })),
    onSuccess: async (job) => {
      await navigate(`/jobs/${job.id ?? ''}`)
      await client.invalidateQueries()
    },
  })
}

// changedRequests returns the requests that an alternative changes. Memory is rounded down to whole MiB.
// A manifest requests lent capacity as cpu and memory.
function changedRequests({ request, currentRequest }: Alternative): Record<string, string> {
  const changed = Object.entries(request).filter(([key, value]) => value !== currentRequest?.[key])
  return Object.fromEntries(changed.map(([key, value]) => {
    if (key === 'memory' || key === lentMemory) return ['memory', `${Math.max(1, Math.floor(amount(value) / 2 ** 20))}Mi`]
    return key === lentCPU ? ['cpu', String(amount(value) / 1000)] : [key, value]
  }))
}

function describeChange(option: Alternative): string {
  const requests = Object.entries(changedRequests(option)).map(([key, value]) => `  ${key}: ${value}`)
  return [`${nounOf(option.role)}s: ${option.count}`, ...(requests.length > 0 ? ['requests of each:', ...requests] : [])].join('\n')
}
