import { queryOptions, useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { useNavigate } from 'react-router'

import { type Alternative, type Gang, type Job, Problem, api, dataOf } from '../api/client'
import { Cells } from '../ui/Cell'
import { Sure } from '../ui/Sure'
import { amount, resourcesIn } from '../words/amounts'
import { ordinal } from '../words/text'
import { clock, useNow } from '../words/time'
import { isHopeless } from './answer'

const alternativesOf = (id: string) =>
  queryOptions({
    queryKey: ['alternatives', id],
    queryFn: async ({ signal }) => {
      try {
        return dataOf(await api.GET('/v1/jobs/{id}/explain', { params: { path: { id }, query: { alternatives: true } }, signal })).alternatives ?? []
      } catch (error) {
        if (error instanceof Problem) return []
        throw error
      }
    },
    // The scheduler has no answer yet for a job that has just come.
    refetchInterval: ({ state }) => (state.data?.length ? 20_000 : 3000),
  })

// Sooner says what would have a job start sooner, and what would not.
export function Sooner({ job, gang }: { job: Job; gang: Gang }) {
  const now = useNow()
  const id = job.id ?? ''
  const reshaping = useReshaping(id)
  const all = useQuery(alternativesOf(id)).data ?? []
  if (all.length === 0) return null
  const never = isHopeless(gang.verdict)
  const starts = never ? 'never' : gang.start?.at ? clock(new Date(gang.start.at), now) : gang.place ? `${ordinal(gang.place)} in line` : 'later'
  // For a job that never starts, all is sooner that starts at all.
  const helps = ({ foretold }: Alternative) => foretold.starts || (never && !neverStarts(foretold))
  const yes = all.filter(helps).sort((a, b) => Number(b.foretold.starts) - Number(a.foretold.starts))
  const no = all.filter((one) => !helps(one))
  return (
    <section>
      <div className="head"><h2>What would be sooner</h2><span className="q">nothing is changed by asking</span></div>
      {reshaping.error && <p className="ill" role="alert">{reshaping.error.message}</p>}
      <table className="cures">
        <thead><tr><th>It starts</th><th colSpan={2}>if</th></tr></thead>
        <tbody>
          {yes.map((one) => (
            <tr key={one.if}>
              {one.foretold.starts ? <td className="has">now</td> : <td className="wants">in its turn</td>}
              <td className="wide"><details><summary>{one.if}</summary><pre tabIndex={0}>{changeOf(one)}</pre></details></td>
              <td>
                {(job.actions ?? []).includes('reshape') && (
                  <Sure
                    label="Run it so" name={one.if} question={<>Submit <span className="m">{job.name}</span> anew?</>} disabled={reshaping.isPending} act={() => reshaping.mutate(one)}
                    consequence={`It gets ${changeOf(one).split('\n')[0] ?? ''}, and the job that waits now is cancelled. Its program has to cope with that.`}
                  />
                )}
              </td>
            </tr>
          ))}
          <tr><td>{starts}</td><td className="wide" colSpan={2}>you change nothing</td></tr>
          {no.map((one) => (
            <tr key={one.if} className="no">
              <td>{neverStarts(one.foretold) ? 'never' : 'no sooner'}</td>
              <td className="wide" colSpan={2}>{one.if}{one.foretold.verdict?.wanted ? <Fit alternative={one} /> : null}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  )
}

const neverStarts = ({ verdict }: Alternative['foretold']) => verdict !== undefined && isHopeless(verdict)

// useReshaping submits a job anew as an alternative has it, and goes there.
function useReshaping(id: string) {
  const client = useQueryClient()
  const go = useNavigate()
  return useMutation({
    mutationFn: async ({ role, count, request }: Alternative) =>
      dataOf(await api.POST('/v1/jobs/{id}:reshape', { params: { path: { id } }, body: { count, request, ...(role && { role }) } })),
    onSuccess: async (job) => {
      await go(`/jobs/${job.id ?? ''}`)
      await client.invalidateQueries()
    },
  })
}

function Fit({ alternative: { foretold } }: { alternative: Alternative }) {
  const { placed = 0, wanted = 0 } = foretold.verdict ?? {}
  return <> <span className="q">({placed} of {wanted} fit)</span> {wanted <= 32 && <Cells of={[['has', placed], ['wants', wanted - placed]]} />}</>
}

// changeOf is what has to be written into the manifest.
function changeOf({ role, count, request }: Alternative): string {
  const amounts = resourcesIn(Object.keys(request)).map(({ key }) => `  ${key}: ${key === 'memory' ? `${Math.round(amount(request[key]) / 2 ** 20)}Mi` : (request[key] ?? '')}`)
  return [`${role === undefined || role === '' || role === 'default' ? 'pods' : `${role}s`}: ${count}`, 'resources of each:', ...amounts].join('\n')
}
