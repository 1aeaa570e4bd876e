import type { Job } from '../api/client'

// Group is a section of the job list, such as the jobs that need the user's action.
export interface Group {
  title: string
  jobs: Job[]
}

// isStuck reports whether a job that has not ended needs a person to act.
export function isStuck(job: Job): boolean {
  return job.needsAction === true && (job.state === 'Queued' || job.state === 'Running')
}

const groups: { title: string; includes: (job: Job) => boolean }[] = [
  { title: 'Action needed', includes: isStuck },
  { title: 'Waiting', includes: (job) => job.state === 'Queued' },
  { title: 'Running', includes: (job) => job.state === 'Running' },
  { title: 'Suspended', includes: (job) => job.state === 'Suspended' },
  { title: 'Scheduled', includes: (job) => job.state === 'Scheduled' },
  { title: 'Finished', includes: () => true },
]

export function grouped(jobs: Job[]): Group[] {
  const found = groups.map(({ title }) => ({ title, jobs: [] as Job[] }))
  for (const job of jobs) found[groups.findIndex((group) => group.includes(job))]?.jobs.push(job)
  return found.filter((group) => group.jobs.length > 0)
}

// isCancellable reports whether a job can be cancelled. Schedules are suspended or deleted instead.
export function isCancellable(job: Job): boolean {
  return !job.schedule && ['Queued', 'Running', 'Suspended'].includes(job.state)
}
