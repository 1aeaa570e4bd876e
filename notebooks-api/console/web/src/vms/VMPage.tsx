import { useParams } from 'react-router'

import { WorkloadTabs } from '../workload/WorkloadTabs'

export default function VMPage() {
  const { id = '' } = useParams()
  const [namespace = '', name = ''] = id.split('.')
  return (
    <>
      <h1 className="headline">{name}</h1>
      <WorkloadTabs workload={{ collection: 'vms', id, kind: 'LightVM', namespace, name, live: true }} />
    </>
  )
}
