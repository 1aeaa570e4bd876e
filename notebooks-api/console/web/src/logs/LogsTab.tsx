import { useQuery } from '@tanstack/react-query'

import { Log } from '../job/Log'
import { type TabProps, apiPath, detailsQuery } from '../workload/workload'

export default function LogsTab({ workload }: TabProps) {
  const pods = useQuery(detailsQuery(workload)).data?.pods ?? []
  return <Log path={apiPath(workload)} live={workload.live} roles={pods.map((pod) => pod.role ?? pod.name)} />
}
