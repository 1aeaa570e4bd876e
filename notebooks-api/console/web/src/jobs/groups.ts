import type { Job } from '../api/client'
import { type Filter, matches } from './filter'

// Group has the jobs that need the same of their reader.
export interface Group {
  title: string
  jobs: Job[]
}

// isStuck reports whether a job that has not ended needs a person to act.
export function isStuck(job: Job): boolean {
  return job.needsAction === true && (job.state === 'Queued' || job.state === 'Running')
}

const groups: { title: string; has: (job: Job) => boolean }[] = [
  { title: 'Need your action', has: isStuck },
  { title: 'Wait', has: (job) => job.state === 'Queued' },
  { title: 'Run', has: (job) => job.state === 'Running' },
  { title: 'Are suspended', has: (job) => job.state === 'Suspended' },
  { title: 'Run on a schedule', has: (job) => job.state === 'Scheduled' },
  { title: 'Have ended', has: () => true },
]

export function grouped(jobs: Job[]): Group[] {
  const found = groups.map(({ title }) => ({ title, jobs: [] as Job[] }))
  for (const job of jobs) found[groups.findIndex((group) => group.has(job))]?.jobs.push(job)
  return found.filter((group) => group.jobs.length > 0)
}

export function filtered(all: Group[], filter: Filter): Group[] {
  return all.map(({ title, jobs }) => ({ title, jobs: jobs.filter((job) => matches(job, filter)) })).filter((group) => group.jobs.length > 0)
}
