import type { TabProps } from '../workload/workload'

export default function TerminalTab({ workload }: TabProps) {
  return <p className="q">No terminal is available for {workload.name}.</p>
}
