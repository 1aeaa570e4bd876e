import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link, useSearchParams } from 'react-router'

import { Problem } from '../api/client'
import { type Pool, openJobs, pool } from '../api/queries'
import { isStuck } from '../jobs/groups'
import { keysOf } from '../queues/tree'
import { Segments } from '../ui/Segments'
import { Failed, Loading, Note } from '../ui/states'
import { Terminal } from '../ui/Terminal'
import { type Resource, amount, resourcesIn } from '../words/amounts'
import { count } from '../words/text'
import { clock, useNow } from '../words/time'
import { type By, loadOf, sumOf } from './load'
import { Trace } from './Trace'
import { Stuck, Waits } from './Waits'

const ways: { value: By; label: string }[] = [{ value: 'queue', label: 'by queue' }, { value: 'kind', label: 'by kind' }]

// OverviewPage says how full the pool is, what waits, and what waits for its reader.
export default function OverviewPage() {
  const [query, set] = useSearchParams()
  const jobs = useQuery(openJobs(useQueryClient()))
  const queues = useQuery(pool)
  const resources = resourcesIn(keysOf(queues.data?.items ?? [])).filter(({ key }) => key !== 'ephemeral-storage' && amount(queues.data?.total[key]) > 0)
  const resource = resources.find(({ key }) => key === query.get('resource')) ?? resources[0]
  const by = ways.find(({ value }) => value === query.get('by'))?.value ?? 'queue'
  const now = useNow()
  const change = (name: string, value: string) => set((old) => (old.set(name, value), old), { replace: true })
  const all = jobs.data?.jobs ?? []
  const stuck = all.filter(isStuck).length
  const waiting = all.filter((job) => job.state === 'Queued').length
  return (
    <>
      <title>Overview · Muster</title>
      <h1 className="say">
        {resource && queues.data ? fullness(queues.data, resource) : 'Overview'}{' '}
        {jobs.data?.whole && (waiting === 0 ? 'No job waits.' : <>{count(waiting, 'job waits', 'jobs wait')}{stuck > 0 ? <>; <Link to="/jobs">{count(stuck, 'job needs your action', 'jobs need your action')}</Link></> : ''}.</>)}
      </h1>
      {resource && queues.data && <p className="say-2">{free(queues.data, resource)}</p>}
      <Failed of={queues} />
      <Failed of={jobs} />
      <div className="two">
        <section>
          {resource ? (
            <Day resource={resource} by={by}>
              <Segments label="Resource" value={resource.key} options={resources.map(({ key, name }) => ({ value: key, label: name }))} onChange={(value) => change('resource', value)} />
              <Segments label="Rows" value={by} options={ways} onChange={(value) => change('by', value)} />
            </Day>
          ) : queues.isPending && <Loading what="The pool" />}
        </section>
        <div>
          <Stuck jobs={all} now={now} />
          <Waits jobs={all} />
        </div>
      </div>
      <Terminal command="muster top" />
    </>
  )
}

function fullness({ items, total }: Pool, { key, name }: Resource): string {
  return `${Math.round((100 * sumOf(items, key)) / amount(total[key]))} % of the ${name} are in use.`
}

function free({ items, total }: Pool, { key, name, show }: Resource): string {
  const left = Math.max(0, amount(total[key]) - sumOf(items, key))
  const asked = items.reduce((sum, { pending }) => sum + amount(pending?.[key]), 0)
  if (asked === 0) return `${show(left)} ${name} are free, and nobody asks for more.`
  return `${show(left)} ${name} are free, and jobs that wait ask for ${show(asked)}.`
}

// Day has the chart, once something is known of the past.
function Day({ resource, by, children }: { resource: Resource; by: By; children: React.ReactNode }) {
  const load = useQuery(loadOf(resource.key))
  const since = load.data?.times?.[0]
  const whole = since !== undefined && Date.now() - new Date(since).getTime() > 23 * 3_600_000
  return (
    <>
      <div className="head">
        <h2>{since === undefined || whole ? 'The last 24 hours' : `Since ${clock(new Date(since), new Date())}`}</h2>
        <span className="end bar">{children}</span>
      </div>
      {load.error instanceof Problem && load.error.status === 400 ? <Note title={load.error.message}><p>{load.error.cure}</p></Note> : <Failed of={load} />}
      {load.isPending && <Loading what="The day" />}
      {load.data && (since === undefined ? <Note title="Nothing is known of the past yet"><p>A minute from now there is a beginning.</p></Note> : <Trace load={load.data} by={by} resource={resource} />)}
    </>
  )
}
