import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'

import type { Job } from '../api/client'
import { me } from '../api/queries'
import { isCancellable } from './groups'

// Selection holds the jobs that the user has selected to cancel.
export interface Selection {
  // candidates are the listed jobs that can be selected.
  candidates: Job[]
  // jobs are the selected candidates. A job that a filter hides, or that has ended, is not selected.
  jobs: Job[]
  accepts: (job: Job) => boolean
  has: (job: Job) => boolean
  set: (jobs: Job[], selected: boolean) => void
}

export function useSelection(listed: Job[]): Selection {
  const [ids, setIDs] = useState<ReadonlySet<string | undefined>>(new Set())
  const user = useQuery(me).data
  const accepts = (job: Job) => isCancellable(job) && (user?.everywhere === true || (user?.namespaces ?? []).includes(job.namespace))
  const has = (job: Job) => ids.has(job.id)
  const set = (jobs: Job[], selected: boolean) => {
    const next = new Set(ids)
    for (const { id } of jobs) next[selected ? 'add' : 'delete'](id)
    setIDs(next)
  }
  const candidates = listed.filter(accepts)
  return { candidates, jobs: candidates.filter(has), accepts, has, set }
}
