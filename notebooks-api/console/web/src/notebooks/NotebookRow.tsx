import type { ReactNode } from 'react'
import { Link } from 'react-router'

import type { Notebook } from '../api/client'
import { Cell, type Mark } from '../ui/Cell'
import { describeAmounts } from '../format/amounts'
import { firstSentence } from '../format/text'
import { formatTime, formatDuration } from '../format/time'
import { Actions } from './Actions'
import { isIdle } from './groups'

// sizeOf returns a short description of a notebook's resources.
export function sizeOf(resources: Record<string, string> | undefined): string {
  return describeAmounts(resources).replace(' of memory', '')
}

export function NotebookRow({ notebook, mark, now }: { notebook: Notebook; mark: Mark; now: Date }) {
  const when = timeText(notebook, now)
  return (
    <tr>
      <td><Cell mark={mark} label={notebook.state} /></td>
      <td><Link className="m" to={`/notebooks/${notebook.id}`}>{notebook.name}</Link></td>
      <td className="x q">{sizeOf(notebook.resources)}</td>
      <td className="wide" title={notebook.message}>{statusText(notebook, now)}{when && <span className="small">{when}</span>}</td>
      <td className="n x">{when}</td>
      <td className="n acts"><span className="acts"><Actions notebook={notebook} /></span></td>
    </tr>
  )
}

function statusText(notebook: Notebook, now: Date): ReactNode {
  const { state, message, home, idleSince, stopsAt } = notebook
  if (state === 'Running' && !message && idleSince) {
    const since = new Date(idleSince).getTime()
    const idle = formatDuration(now.getTime() - since)
    if (!isIdle(notebook, now)) return `used ${idle} ago`
    const percent = stopsAt ? (100 * (now.getTime() - since)) / Math.max(1, new Date(stopsAt).getTime() - since) : 0
    return <>{stopsAt && <span className="pg idle" aria-hidden="true"><i style={{ width: `${Math.min(100, percent)}%` }} /></span>}idle for {idle}</>
  }
  if (state === 'Running') return message ? firstSentence(message) : 'in use'
  const kept = state === 'Stopped' && home ? '; home directory kept' : ''
  return `${firstSentence(message ?? '') || (defaultMessages[state] ?? 'creating the pod')}${kept}`
}

// defaultMessages is the status text for states in which the server sends no message.
const defaultMessages: Partial<Record<Notebook['state'], string>> = { Stopped: 'stopped by a user', Stopping: 'shutting down' }

function timeText(notebook: Notebook, now: Date): ReactNode {
  const { state, estimatedStart, stopsAt, started } = notebook
  if (state === 'Waiting') return estimatedStart && <b className="wants">starts by {formatTime(new Date(estimatedStart), now)}</b>
  if (state !== 'Running') return null
  if (isIdle(notebook, now)) return stopsAt && <b>stops at {formatTime(new Date(stopsAt), now)}</b>
  return started && `for ${formatDuration(now.getTime() - new Date(started).getTime())}`
}
