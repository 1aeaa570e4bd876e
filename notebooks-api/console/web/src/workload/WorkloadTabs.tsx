import { type ComponentType, type ReactNode, Suspense, lazy } from 'react'
import { Link, useSearchParams } from 'react-router'

import { type Permissions, usePermissions } from '../api/permissions'
import { Loading } from '../ui/states'
import DetailsTab from './DetailsTab'
import { type TabProps, type Workload, isSchedule } from './workload'
import './workload.css'

interface Tab {
  key: string
  name: string
  Content: ComponentType<TabProps>
  // applies reports whether the tab is offered. Defaults to true.
  applies?: (workload: Workload, permissions: Permissions) => boolean
}

const hasPods = (workload: Workload) => !isSchedule(workload)

const details: Tab = { key: 'details', name: 'Details', Content: DetailsTab }

const tabs: Tab[] = [
  details,
  { key: 'ports', name: 'Ports', Content: lazy(() => import('./PortsTab')) },
  { key: 'metrics', name: 'Metrics', Content: lazy(() => import('../metrics/MetricsTab')) },
  { key: 'events', name: 'Events', Content: lazy(() => import('./EventsTab')) },
  { key: 'logs', name: 'Logs', Content: lazy(() => import('../logs/LogsTab')) },
  { key: 'alerts', name: 'Alerts', Content: lazy(() => import('../alerts/AlertsTab')) },
  {
    key: 'terminal', name: 'Terminal', Content: lazy(() => import('../terminal/TerminalTab')),
    applies: (workload, { exec }) => exec && hasPods(workload),
  },
]

// WorkloadTabs shows the tabs that all workloads have. The URL holds the current tab and that tab's filters. children
// come first on the tab Details.
export function WorkloadTabs({ workload, children }: TabProps & { children?: ReactNode }) {
  const [query] = useSearchParams()
  const permissions = usePermissions(workload.namespace)
  const offered = tabs.filter(({ applies }) => applies?.(workload, permissions) ?? true)
  const current = (permissions.loaded ? offered : tabs).find(({ key }) => key === query.get('tab')) ?? details
  const loading = <Loading label={current.name.toLowerCase()} />
  return (
    <>
      <nav className="tabs" aria-label="Tabs">
        {offered.map((tab) => (
          <Link key={tab.key} to={`?tab=${tab.key}`} preventScrollReset {...(tab === current && { 'aria-current': 'page' })}>{tab.name}</Link>
        ))}
      </nav>
      <div className="tab">
        {current === details && children}
        <Suspense key={`${workload.id} ${current.key}`} fallback={loading}>
          {offered.includes(current) ? <current.Content workload={workload} /> : loading}
        </Suspense>
      </div>
    </>
  )
}
