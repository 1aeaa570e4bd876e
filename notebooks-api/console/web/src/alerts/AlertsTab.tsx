import type { TabProps } from '../workload/workload'

export default function AlertsTab({ workload }: TabProps) {
  return <p className="q">No alert rules are available for {workload.name}.</p>
}
