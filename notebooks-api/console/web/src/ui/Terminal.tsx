import { type Argument, commandLine } from '../format/command'
import { CopyButton } from './CopyButton'

// Terminal shows the equivalent command line. The command is a constant; all values go into args.
export function Terminal({ command, args = [], children }: { command: string; args?: Argument[]; children?: string }) {
  const line = commandLine(command, args)
  return (
    <div className="term">
      <span>{children ?? 'In a terminal'}</span>
      <code tabIndex={0}>{line}</code>
      <CopyButton text={line} />
    </div>
  )
}
