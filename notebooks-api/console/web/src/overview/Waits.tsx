import { Link } from 'react-router'

import { count, firstSentence } from '../format/text'
import { formatDuration } from '../format/time'
import { reasons } from '../jobs/reasons'
import { Cell } from '../ui/Cell'
import type { Inventory, Status } from './workloads'

export const maxStuck = 8

// Stuck lists the workloads that need the user's action. total includes the workloads that were not loaded.
export function Stuck({ workloads, total, now }: { workloads: Status[]; total: number; now: Date }) {
  const shown = workloads.slice(0, maxStuck)
  return (
    <section id="action-needed" aria-labelledby="action-needed-title">
      <div className="head"><h2 id="action-needed-title">Action needed</h2></div>
      {total === 0 && <p className="q">Nothing needs your action.</p>}
      <ul className="why">
        {shown.map(({ path, name, created, message }) => (
          <li key={path}>
            <Cell mark="error" />
            <Link className="m" to={path}>{name}</Link>
            <span className="num">{created && formatDuration(now.getTime() - new Date(created).getTime())}</span>
            <small>{firstSentence(message ?? '')}</small>
          </li>
        ))}
      </ul>
      {total > shown.length && <p className="q">and {count(total - shown.length, 'more', 'more')}, listed first on the page of each kind</p>}
    </section>
  )
}

// Waits counts the queued jobs by the reason why they are waiting.
export function Waits({ counts }: { counts: Record<string, number> }) {
  const groups = reasons.filter(({ key }) => counts[key])
  if (groups.length === 0) return null
  return (
    <section>
      <div className="head"><h2>Jobs are waiting for</h2></div>
      <ul className="why tally">
        {groups.map(({ key, name, description }) => (
          <li key={key}><b>{counts[key]}</b><Link to={`/jobs?state=Queued&reason=${key}`}>{name}</Link><small>{description}</small></li>
        ))}
      </ul>
    </section>
  )
}

const stateNames: Record<string, string> = { Queued: 'waiting', Suspended: 'stopped' }

// Workloads counts the user's workloads by kind and state.
export function Workloads({ jobs, inventory, omitted }: { jobs: Record<string, number>; inventory: Inventory; omitted: number }) {
  const statesOf = (items: Status[]) => [...Map.groupBy(items, ({ state }) => stateNames[state] ?? state.toLowerCase())].map(([state, all]) => [state, all.length] as const)
  const jobStates = [['running', jobs.Running ?? 0], ['waiting', jobs.Queued ?? 0], ['suspended', jobs.Suspended ?? 0]] as const
  const rows = [{ path: '/jobs', title: 'Jobs', states: jobStates.filter(([, n]) => n > 0) }, ...inventory.map(({ path, title, items }) => ({ path, title, states: statesOf(items) }))]
  return (
    <section aria-labelledby="workloads-title">
      <div className="head"><h2 id="workloads-title">Your workloads</h2></div>
      <ul className="why tally">
        {rows.map(({ path, title, states }) => (
          <li key={path}>
            <b>{states.reduce((sum, [, n]) => sum + n, 0)}</b>
            <Link to={path}>{title}</Link>
            <span className="num">{states.map(([state, n]) => `${n} ${state}`).join(', ')}</span>
          </li>
        ))}
      </ul>
      {omitted > 0 && <p className="q">Services, VMs and notebooks in {count(omitted, 'more namespace')} are not counted.</p>}
    </section>
  )
}
