import type { TabProps } from '../workload/workload'

export default function EventsTab({ workload }: TabProps) {
  return <p className="q">No events for {workload.name}.</p>
}
