import type { TabProps } from '../workload/workload'

export default function MetricsTab({ workload }: TabProps) {
  return <p className="q">No metrics are available for {workload.name}.</p>
}
