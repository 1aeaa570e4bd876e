import type { Notebook } from '../api/client'
import type { Mark } from '../ui/Cell'

// Group is a section of the notebook list, such as the idle notebooks.
export interface Group {
  title: string
  mark: Mark
  notebooks: Notebook[]
}

const idleThreshold = 10 * 60_000

// isIdle reports whether a notebook has been unused for long enough to show its stop time.
export function isIdle({ state, idleSince }: Notebook, now: Date): boolean {
  return state === 'Running' && idleSince !== undefined && now.getTime() - new Date(idleSince).getTime() > idleThreshold
}

// isStuck reports whether a notebook has failed or cannot start without a change.
export function isStuck({ state, reason, needsAction }: Notebook): boolean {
  return state === 'Failed' || needsAction === true || (['Waiting', 'Starting'].includes(state) && ['CannotStart', 'ImageUnavailable'].includes(reason ?? ''))
}

const groups: { title: string; mark: Mark; includes: (notebook: Notebook, now: Date) => boolean }[] = [
  { title: 'Action needed', mark: 'error', includes: isStuck },
  { title: 'Waiting or starting', mark: 'wants', includes: ({ state }) => state === 'Waiting' || state === 'Starting' },
  { title: 'Running', mark: 'has', includes: (notebook, now) => notebook.state === 'Running' && !isIdle(notebook, now) },
  { title: 'Idle', mark: 'half', includes: ({ state }) => state === 'Running' },
  { title: 'Stopped', mark: 'done', includes: () => true },
]

export function grouped(notebooks: Notebook[], now: Date): Group[] {
  const found = groups.map(({ title, mark }): Group => ({ title, mark, notebooks: [] }))
  for (const notebook of notebooks) found[groups.findIndex(({ includes }) => includes(notebook, now))]?.notebooks.push(notebook)
  return found.filter((group) => group.notebooks.length > 0)
}

export function markOf(notebook: Notebook, now: Date): Mark {
  return groups.find(({ includes }) => includes(notebook, now))?.mark ?? 'done'
}
