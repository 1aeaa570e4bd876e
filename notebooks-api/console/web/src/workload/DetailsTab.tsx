import type { TabProps } from '../workload/workload'

export default function DetailsTab({ workload }: TabProps) {
  return <p className="q">No details for {workload.name}.</p>
}
