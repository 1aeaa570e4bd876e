import { capitalize } from '../format/text'
import type { View } from './feed'
import type { Message } from './lines'

// advice replaces the server's fixes that are written for the CLI.
const keptByStore = 'Only the log store keeps the lines that a node has discarded.'
const advice: Record<string, string> = { Rotated: keptByStore, PodDeleted: keptByStore, NotStarted: '' }

const describe = ({ code, message, fix }: Message) => `${capitalize(message)}. ${advice[code] ?? (fix ? `${capitalize(fix)}.` : '')}`

// Messages shows errors, lost lines and notices.
export function Messages({ view: { failure, interruption, lost, notices }, onRetry }: { view: View; onRetry: () => void }) {
  return (
    <div className="log-messages" role="status">
      {failure && (
        <p className="stale">
          <b>{capitalize(failure.message)}.</b> {advice[failure.code] ?? failure.detail}
          <button type="button" className="btn" onClick={onRetry}>Try again</button>
        </p>
      )}
      {interruption?.code === 'NotStarted'
        ? <p className="q">{capitalize(interruption.message)}</p>
        : interruption && <p className="stale"><b>{capitalize(interruption.message)}.</b> Reconnecting…</p>}
      {lost.length > 0 && (
        <div className="stale">
          <b>This log is incomplete.</b>
          <ul>{lost.map((message) => <li key={message.message}>{describe(message)}</li>)}</ul>
        </div>
      )}
      {notices.map((message) => <p key={message.message} className="q">{describe(message)}</p>)}
    </div>
  )
}
