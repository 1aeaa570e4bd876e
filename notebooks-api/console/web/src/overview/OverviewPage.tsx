import { useQuery } from '@tanstack/react-query'
import { useSearchParams } from 'react-router'

import { Problem } from '../api/client'
import { type Pool, pool } from '../api/queries'
import { isStuck } from '../jobs/groups'
import { firstJobs, jobCounts } from '../jobs/queries'
import { demandOf, keysOf } from '../queues/tree'
import { Segments } from '../ui/Segments'
import { Failed, Loading, Note } from '../ui/states'
import { Terminal } from '../ui/Terminal'
import { type Resource, amount, hasFlavor, isLent, resourcesIn, withUnit } from '../format/amounts'
import { count, list } from '../format/text'
import { formatTime, useNow } from '../format/time'
import { type By, loadQuery, sumOf } from './load'
import { Trace } from './Trace'
import { Stuck, Waits, Workloads, maxStuck } from './Waits'
import { type Inventory, type Status, useInventory } from './workloads'
import './overview.css'

const groupings: { value: By; label: string }[] = [{ value: 'queue', label: 'by queue' }, { value: 'kind', label: 'by kind' }]

// OverviewPage shows cluster utilization, the user's workloads of all kinds, and the workloads that need the user's action.
export default function OverviewPage() {
  const [query, set] = useSearchParams()
  const jobs = useQuery(jobCounts())
  const waits = useQuery(jobCounts({ state: ['Queued'] }))
  const firstInLine = useQuery({ ...firstJobs({ state: ['Queued', 'Running'], sort: 'state' }, maxStuck), enabled: Boolean(jobs.data?.needsAction) })
  const { query: inventory, omitted } = useInventory()
  const queues = useQuery(pool)
  const resources = resourcesIn(keysOf(queues.data?.items ?? []))
    .filter(({ key }) => key !== 'ephemeral-storage' && !isLent(key) && amount(queues.data?.total[key]) > 0)
  const resource = resources.find(({ key }) => key === query.get('resource')) ?? resources[0]
  const hasKinds = !hasFlavor(resource?.key ?? '')
  const by = groupings.find(({ value }) => hasKinds && value === query.get('by'))?.value ?? 'queue'
  const now = useNow()
  const change = (name: string, value: string) => set((old) => (old.set(name, value), old), { replace: true })
  const stuckJobs = jobs.data?.needsAction ? (firstInLine.data ?? []).filter(isStuck).map((job): Status => ({ ...job, path: `/jobs/${job.id ?? ''}` })) : []
  const stuckOthers = (inventory.data ?? []).flatMap(({ items }) => items.filter(({ needsAction }) => needsAction))
  const stuck = (jobs.data?.needsAction ?? 0) + stuckOthers.length
  const queued = jobs.data?.states.Queued ?? 0
  return (
    <>
      <title>Overview · Muster</title>
      <h1 className="headline">
        {resource && queues.data ? describeUtilization(queues.data, resource) : 'Overview'}{' '}
        {jobs.data && describeWaiting(queued, inventory.data ?? [])}{' '}
        {stuck > 0 && <a href="#action-needed">{count(stuck, 'workload needs your action', 'workloads need your action')}.</a>}
      </h1>
      {resource && queues.data && <p className="subhead">{describeFreeCapacity(queues.data, resource)}</p>}
      <Failed of={queues} />
      <Failed of={jobs} />
      <Failed of={inventory} />
      <div className="two">
        <section>
          {resource ? (
            <UsageHistory resource={resource} by={by}>
              <Segments label="Resource" value={resource.key} options={resources.map(({ key, name }) => ({ value: key, label: name }))} onChange={(value) => change('resource', value)} />
              {hasKinds && <Segments label="Grouping" value={by} options={groupings} onChange={(value) => change('by', value)} />}
            </UsageHistory>
          ) : queues.isPending && <Loading label="cluster capacity" />}
        </section>
        <div>
          {jobs.data && (stuck > 0 || inventory.data) && <Stuck workloads={[...stuckOthers, ...stuckJobs]} total={stuck} now={now} />}
          {waits.data && <Waits counts={waits.data.reasons} />}
          {jobs.data && <Workloads jobs={jobs.data.states} inventory={inventory.data ?? []} omitted={omitted} />}
        </div>
      </div>
      <Terminal command="muster top" />
    </>
  )
}

function describeUtilization({ items, total }: Pool, { key, name }: Resource): string {
  return `${Math.round((100 * sumOf(items, key)) / amount(total[key]))}% of the ${name} are in use.`
}

function describeWaiting(jobs: number, inventory: Inventory): string {
  const others = inventory.map(({ noun, items }) => ({ noun, waiting: items.filter(({ state }) => state === 'Queued' || state === 'Waiting').length }))
  const kinds = [{ noun: 'job', waiting: jobs }, ...others].filter(({ waiting }) => waiting > 0)
  if (kinds.length === 0) return 'None of your workloads is waiting.'
  return `${list(kinds.map(({ noun, waiting }) => count(waiting, noun)))} ${kinds.length === 1 && kinds[0]?.waiting === 1 ? 'is' : 'are'} waiting.`
}

function describeFreeCapacity({ items, total, unavailable }: Pool, { key, name, show }: Resource): string {
  const closed = amount(unavailable[key])
  const left = Math.max(0, amount(total[key]) - closed - sumOf(items, key))
  const requested = items.reduce((sum, queue) => sum + demandOf(queue, key), 0)
  const demand = requested > 0 ? `, and the waiting workloads of all tenants request ${show(requested)}` : ''
  return `${withUnit({ name, show }, left)} ${show(left) === '1' ? 'is' : 'are'} free${demand}.${closed > 0 ? ` Another ${show(closed)} are on nodes that are cordoned or not ready.` : ''}`
}

// UsageHistory shows the usage chart once history data is available.
function UsageHistory({ resource, by, children }: { resource: Resource; by: By; children: React.ReactNode }) {
  const load = useQuery(loadQuery(resource.key))
  const since = load.data?.times?.[0]
  const now = useNow()
  const fullDay = since !== undefined && now.getTime() - new Date(since).getTime() > 23 * 3_600_000
  return (
    <>
      <div className="head">
        <h2>{since === undefined || fullDay ? 'The last 24 hours' : `Since ${formatTime(new Date(since), new Date())}`}</h2>
        <span className="end bar">{children}</span>
      </div>
      {load.error instanceof Problem && load.error.status === 400 ? <Note title={load.error.message}><p>{load.error.detail}</p></Note> : <Failed of={load} />}
      {load.isPending && <Loading label="usage history" />}
      {load.data && (since === undefined ? <Note title="No usage history yet"><p>The first data will appear in about a minute.</p></Note> : <Trace load={load.data} by={by} resource={resource} />)}
    </>
  )
}
