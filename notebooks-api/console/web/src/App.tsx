import { Suspense, lazy } from 'react'
import { Route, Routes } from 'react-router'

import { JobsPage } from './jobs/JobsPage'
import { Shell } from './ui/Shell'
import { Loading, NotFound } from './ui/states'

const AlertsPage = lazy(() => import('./alerts/AlertsPage'))
const ImagesPage = lazy(() => import('./images/ImagesPage'))
const JobPage = lazy(() => import('./job/JobPage'))
const NodesPage = lazy(() => import('./nodes/NodesPage'))
const NotebookPage = lazy(() => import('./notebooks/NotebookPage'))
const NotebooksPage = lazy(() => import('./notebooks/NotebooksPage'))
const OverviewPage = lazy(() => import('./overview/OverviewPage'))
const QueuesPage = lazy(() => import('./queues/QueuesPage'))
const SchedulesPage = lazy(() => import('./schedules/SchedulesPage'))
const ServicePage = lazy(() => import('./services/ServicePage'))
const ServicesPage = lazy(() => import('./services/ServicesPage'))
const SubmitPage = lazy(() => import('./submit/SubmitPage'))
const UsagePage = lazy(() => import('./usage/UsagePage'))
const VMPage = lazy(() => import('./vms/VMPage'))
const VMsPage = lazy(() => import('./vms/VMsPage'))
const WhatIfPage = lazy(() => import('./whatif/WhatIfPage'))

export function App() {
  return (
    <Shell>
      <Suspense fallback={<Loading label="the page" />}>
        <Routes>
          <Route index element={<OverviewPage />} />
          <Route path="jobs" element={<JobsPage />} />
          <Route path="jobs/:id" element={<JobPage />} />
          <Route path="submit" element={<SubmitPage />} />
          <Route path="schedules" element={<SchedulesPage />} />
          <Route path="services" element={<ServicesPage />} />
          <Route path="services/:id" element={<ServicePage />} />
          <Route path="vms" element={<VMsPage />} />
          <Route path="vms/:id" element={<VMPage />} />
          <Route path="notebooks" element={<NotebooksPage />} />
          <Route path="notebooks/:id" element={<NotebookPage />} />
          <Route path="images" element={<ImagesPage />} />
          <Route path="alerts" element={<AlertsPage />} />
          <Route path="queues" element={<QueuesPage />} />
          <Route path="nodes" element={<NodesPage />} />
          <Route path="usage" element={<UsagePage />} />
          <Route path="what-if" element={<WhatIfPage />} />
          <Route path="*" element={<NotFound />} />
        </Routes>
      </Suspense>
    </Shell>
  )
}
