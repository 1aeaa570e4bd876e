import type { TabProps } from '../workload/workload'

export default function PortsTab({ workload }: TabProps) {
  return <p className="q">No ports for {workload.name}.</p>
}
