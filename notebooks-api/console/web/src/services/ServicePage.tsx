import { useParams } from 'react-router'

import { WorkloadTabs } from '../workload/WorkloadTabs'

export default function ServicePage() {
  const { id = '' } = useParams()
  const [namespace = '', name = ''] = id.split('.')
  return (
    <>
      <h1 className="headline">{name}</h1>
      <WorkloadTabs workload={{ collection: 'services', id, kind: 'Microservice', namespace, name, live: true }} />
    </>
  )
}
