import { useState } from 'react'

import type { Group } from './groups'

// useStableOrder freezes the row order while the pointer is over the table, so that a row does not move just before a
// click. The contents of the rows still update. A new view, such as another filter, always replaces the rows.
export function useStableOrder(groups: Group[], view: string, held: boolean): Group[] {
  const [kept, keep] = useState({ groups, view })
  if (!held || kept.view !== view) {
    if (kept.groups !== groups || kept.view !== view) keep({ groups, view })
    return groups
  }
  const latest = new Map(groups.flatMap(({ jobs }) => jobs).map((job) => [job.id, job]))
  return kept.groups.map(({ title, jobs }) => ({ title, jobs: jobs.map((job) => latest.get(job.id) ?? job) }))
}
