import { useInfiniteQuery, useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'

import type { Job } from '../api/client'
import { me } from '../api/queries'
import type { components } from '../api/schema'
import { count } from '../format/text'
import { SubmitLink } from '../submit/SubmitLink'
import { useDebounced } from '../ui/debounce'
import { Failed, Loading, Note } from '../ui/states'
import { Terminal } from '../ui/Terminal'
import { BulkCancel } from './BulkCancel'
import { type Sort, defaultSort, isFiltered, queryOf, useFilter } from './filter'
import { Filters } from './Filters'
import { grouped } from './groups'
import { JobTable } from './JobTable'
import { jobCounts, jobPages, matchCount } from './queries'
import { useSelection } from './selection'
import { useStableOrder } from './stableOrder'
import { SortSelect } from './TableHead'
import './jobs.css'

type Counts = components['schemas']['JobCounts']

export function JobsPage() {
  const { filter, sort, change } = useFilter()
  const query = queryOf({ ...filter, text: useDebounced(filter.text) })
  const list = useInfiniteQuery(jobPages({ ...query, sort }))
  const counts = useQuery(jobCounts()).data
  const matches = useQuery({ ...matchCount(query), enabled: list.hasNextPage }).data
  const pages = list.data?.pages
  const jobs = useMemo(() => withoutDuplicates((pages ?? []).flatMap((page) => page.jobs)), [pages])
  const loaded = pages?.[0]?.query
  const groups = useMemo(() => (loaded?.sort === defaultSort ? grouped(jobs) : [{ title: '', jobs }]), [jobs, loaded])
  const [held, setHeld] = useState(false)
  const shown = useStableOrder(groups, JSON.stringify([loaded, pages?.length]), held)
  const selection = useSelection(jobs)
  const onSort = (next: Sort) => change({ sort: next === defaultSort ? '' : next })
  return (
    <>
      <title>Jobs · Muster</title>
      <div className="hero">
        <h1 className="headline">{counts ? summary(counts) : 'Jobs'}</h1>
        <SubmitLink to="/submit">Submit a job</SubmitLink>
      </div>
      <Filters jobs={jobs} filter={filter} change={change}><SortSelect sort={sort} onSort={onSort} /></Filters>
      <Failed of={list} />
      {pages?.[0]?.historyUnavailable && <p className="stale" role="status">Deleted jobs are missing because the history database is unavailable.</p>}
      {list.isPending && <Loading label="jobs" />}
      {pages && jobs.length === 0 && <EmptyState filtered={isFiltered(filter)} />}
      {jobs.length > 0 && (
        <>
          <JobTable groups={shown} sort={sort} selection={selection} onSort={onSort} onHold={setHeld} />
          <p className="older bar">
            <span className="q" role="status">{list.hasNextPage ? shownOf(jobs.length, matches) : count(jobs.length, 'job')}</span>
            {list.hasNextPage && <button className="btn" disabled={list.isFetchingNextPage} onClick={() => void list.fetchNextPage()}>Show more</button>}
            {pages?.[0]?.incomplete && <span className="wants">This order omits the oldest deleted jobs. Add a filter to include them.</span>}
            <span className="live keys"><kbd>j</kbd> <kbd>k</kbd> move, <kbd>Enter</kbd> open</span>
          </p>
        </>
      )}
      <BulkCancel selection={selection} />
      <Command namespace={filter.namespace} listed={jobs[0]?.namespace} />
    </>
  )
}

// withoutDuplicates keeps one row for a job that is on two pages because its place changed between the requests.
function withoutDuplicates(jobs: Job[]): Job[] {
  return [...new Map(jobs.map((job) => [job.id, job])).values()]
}

function summary({ states: { Running: running = 0, Queued: waiting = 0 }, needsAction }: Counts): string {
  if (running + waiting === 0) return 'No jobs are running or waiting.'
  const first = `${count(running, 'job is running', 'jobs are running')}, and ${waiting === 0 ? 'none are waiting' : count(waiting, 'is waiting', 'are waiting')}.`
  return needsAction === 0 ? first : `${first} ${count(needsAction, 'needs your action', 'need your action')}.`
}

function shownOf(shown: number, matches: Counts | undefined): string {
  if (!matches) return `The first ${count(shown, 'job')}`
  return `${shown} of ${matches.incomplete ? 'at least ' : ''}${count(matches.total, 'job')}`
}

// Command shows a command for one namespace, unless the user may work in all namespaces.
function Command({ namespace, listed }: { namespace: string; listed: string | undefined }) {
  const user = useQuery(me).data
  if (!user) return null
  const scope = user.everywhere && !namespace ? ['--all-namespaces'] : ['--namespace', namespace || (listed ?? user.namespaces?.[0] ?? user.namespace)]
  return <Terminal command="muster jobs" args={[scope, ['--watch']]} />
}

function EmptyState({ filtered }: { filtered: boolean }) {
  if (filtered) return <Note title="No matching jobs"><p>The search includes finished jobs. Remove a filter to see more jobs.</p></Note>
  return <Note title="No jobs yet"><p>Jobs appear here within seconds after they are submitted.</p></Note>
}
