import { useQuery } from '@tanstack/react-query'
import { useRef } from 'react'
import { NavLink } from 'react-router'

import { jobCounts } from '../jobs/queries'

interface Page {
  to: string
  name: string
  // As the screen gets narrower, the pages of rank 3 and then of rank 2 move into the "More" menu.
  rank: 1 | 2 | 3
}

const pages: Page[] = [
  { to: '/', name: 'Overview', rank: 1 },
  { to: '/jobs', name: 'Jobs', rank: 1 },
  { to: '/schedules', name: 'Schedules', rank: 2 },
  { to: '/services', name: 'Services', rank: 1 },
  { to: '/vms', name: 'VMs', rank: 2 },
  { to: '/notebooks', name: 'Notebooks', rank: 1 },
  { to: '/alerts', name: 'Alerts', rank: 2 },
  { to: '/images', name: 'Images', rank: 3 },
  { to: '/what-if', name: 'What if', rank: 3 },
  { to: '/queues', name: 'Queues', rank: 3 },
  { to: '/nodes', name: 'Nodes', rank: 3 },
  { to: '/usage', name: 'Usage', rank: 3 },
]

export function Navigation() {
  const menu = useRef<HTMLDetailsElement>(null)
  const close = () => menu.current?.removeAttribute('open')
  const link = ({ to, name, rank }: Page) => (
    <NavLink key={to} to={to} end={to === '/'} className={`rank-${rank}`} onClick={close}>
      {name} {to === '/jobs' && <WaitingCount />}
    </NavLink>
  )
  return (
    <nav aria-label="Pages">
      {pages.map(link)}
      <details ref={menu} className="more" onKeyDown={({ key }) => key === 'Escape' && close()}>
        <summary>More</summary>
        <div>{pages.filter(({ rank }) => rank > 1).map(link)}</div>
      </details>
    </nav>
  )
}

function WaitingCount() {
  const waiting = useQuery(jobCounts()).data?.states.Queued
  return waiting ? <b className="wants" title={`${waiting} waiting`}>{waiting}</b> : null
}
