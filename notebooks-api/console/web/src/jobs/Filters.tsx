import { useQuery } from '@tanstack/react-query'
import { type ReactNode, useState } from 'react'

import { kinds } from '../api/kinds'
import type { Job } from '../api/client'
import { allQueues, me } from '../api/queries'
import { kindName } from '../format/text'
import { shortUserName } from '../format/time'
import { type Filter, isFiltered, noFilter } from './filter'
import { endReasons, reasonName, reasons } from './reasons'

const jobKinds = kinds.filter(({ type, api }) => type !== 'server' && api !== 'Pod').map(({ api }) => api)
const states = ['Queued', 'Running', 'Suspended', 'Scheduled', 'Succeeded', 'Failed', 'Cancelled']
const periods = new Map([['1h', 'Last hour'], ['24h', 'Last 24 hours'], ['7d', 'Last 7 days'], ['30d', 'Last 30 days']])

const waitingReasons = reasons.map(({ key }) => key)

function describeReason(key: string): string {
  return `${waitingReasons.includes(key) ? 'Waiting' : 'Ended'}: ${reasonName(key).toLowerCase()}`
}

interface Props {
  // jobs are the listed jobs. Their namespaces, queues and users are offered in addition to the user's own.
  jobs: Job[]
  filter: Filter
  change: (values: Partial<Filter>) => void
  children: ReactNode
}

export function Filters({ jobs, filter, change, children }: Props) {
  const user = useQuery(me).data
  const queues = useQuery(allQueues).data ?? []
  const select = (field: keyof Filter, label: string, all: string, values: (string | undefined)[], name = (value: string) => value) => (
    <select aria-label={label} value={filter[field]} onChange={(event) => change({ [field]: event.target.value })}>
      <option value="">{all}</option>
      {[...new Set([...values, filter[field]])].map((value) => value && <option key={value} value={value}>{name(value)}</option>)}
    </select>
  )
  return (
    <div className="bar filters job-filters" role="search">
      <Search text={filter.text} onChange={(text) => change({ text })} />
      {select('namespace', 'Namespace', 'All namespaces', [...(user?.namespaces ?? []), ...jobs.map((job) => job.namespace)].sort())}
      {select('queue', 'Queue', 'All queues', [...queues.map(({ name }) => name), ...jobs.map((job) => job.effectiveQueue)].sort())}
      {select('user', 'User', 'All users', [user?.name, ...jobs.map((job) => job.user).sort()], shortUserName)}
      {select('kind', 'Kind', 'All kinds', [...jobKinds, ...jobs.map((job) => job.kind)], kindName)}
      {select('state', 'State', 'All states', states)}
      {select('reason', 'Reason', 'All reasons', [...waitingReasons, ...endReasons.map(({ key }) => key)], describeReason)}
      {select('since', 'Submitted', 'Any time', [...periods.keys()], (since) => periods.get(since) ?? `Since ${since}`)}
      {filter.schedule && select('schedule', 'Schedule', 'All jobs', [], (id) => `Runs of ${jobs[0]?.runOf?.name ?? id}`)}
      {children}
      {isFiltered(filter) && <button className="btn" onClick={() => change(noFilter)}>Clear filters</button>}
    </div>
  )
}

// Search keeps its own text while it has the focus, because the URL is updated too late for fast typing.
function Search({ text, onChange }: { text: string; onChange: (text: string) => void }) {
  const [typed, setTyped] = useState<string>()
  return (
    <input
      type="search" placeholder="Part of a name" aria-label="Search by name" maxLength={253} value={typed ?? text} onBlur={() => setTyped(undefined)}
      onChange={(event) => {
        setTyped(event.target.value)
        onChange(event.target.value)
      }}
    />
  )
}
