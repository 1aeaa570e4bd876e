import { Link } from 'react-router'

import { count, firstSentence, list } from '../format/text'
import { formatMessage, useNow } from '../format/time'
import { Cell, type Mark } from '../ui/Cell'
import { useQueryParameter } from '../ui/useQueryParameter'
import type { Pod } from './queries'
import { logsLink } from './logsLink'
import type { Workload } from './workload'

const pageSize = 25

// Pods is a table of pods that is filtered and paged in the browser.
export function Pods({ workload, pods, more }: { workload: Workload; pods: Pod[]; more: boolean }) {
  const [text, setText] = useQueryParameter('pod')
  const [pageText, setPage] = useQueryParameter('page')
  const wanted = text.trim().toLowerCase()
  const found = pods.filter((pod) => `${pod.name} ${pod.node ?? ''} ${stateOf(pod)}`.toLowerCase().includes(wanted))
  const pages = Math.ceil(found.length / pageSize)
  const page = Math.max(1, Math.min(pages, parseInt(pageText) || 1))
  const byState = [...Map.groupBy(pods, stateOf)].map(([state, members]) => `${members.length} ${state.toLowerCase()}`)
  const search = (value: string) => {
    setText(value)
    setPage('')
  }
  return (
    <section>
      <div className="head">
        <h2>{pods.length === 0 ? 'No pods' : `${more ? 'The first ' : ''}${count(pods.length, 'pod')}`}</h2>
        <span className="q">{pods.length > 1 && list(byState)}</span>
      </div>
      {pods.length === 0 && <p className="q">{workload.live ? 'The pods have not been created yet.' : 'The pods were removed, or were never created.'}</p>}
      {(pods.length > 10 || text) && (
        <div className="bar">
          <input type="search" placeholder="Filter by name, node or state" aria-label="Filter pods" value={text} onChange={(event) => search(event.target.value)} />
          <span className="q" role="status">{found.length === 0 ? 'No pods match.' : pages > 1 && `Page ${page} of ${pages}`}</span>
          {pages > 1 && <button className="btn" disabled={page === 1} onClick={() => setPage(String(page - 1))}>Previous</button>}
          {pages > 1 && <button className="btn" disabled={page === pages} onClick={() => setPage(String(page + 1))}>Next</button>}
        </div>
      )}
      {found.length > 0 && <Table pods={found.slice((page - 1) * pageSize, page * pageSize)} />}
    </section>
  )
}

function Table({ pods }: { pods: Pod[] }) {
  const now = useNow()
  return (
    <table className="stack" aria-label="Pods">
      <thead><tr><th>Pod</th><th>State</th><th>Node</th><th className="n">Restarts</th><th className="n">Exit code</th><th>Message</th></tr></thead>
      <tbody>
        {pods.map((pod) => (
          <tr key={pod.name}>
            <td className="whole-row">
              <Link className="m" to={logsLink(pod)} title="Show the log">{pod.name}</Link>
              {pod.class && <span className="q" title="Workload class"> {pod.class}{pod.lent && ', on lent capacity'}</span>}
            </td>
            <td><Cell mark={markOf(pod)} /> {stateOf(pod)}</td>
            <td className="m" data-label="on">{pod.node}</td>
            <td className="n" data-label="restarts">{pod.restarts}</td>
            <td className={pod.exitCode ? 'n error' : 'n'} data-label="exit code">{pod.exitCode}</td>
            <td className="wide q">{pod.message && formatMessage(firstSentence(pod.message), now)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}

function stateOf({ phase, ready, oomKilled, cause, node }: Pod): string {
  if (oomKilled && (phase === 'Failed' || !ready)) return 'Out of memory'
  if (cause === 'CrashLoop') return 'Crashing'
  if (phase === 'Pending' && node) return cause ? 'Cannot start' : 'Starting'
  return phase === 'Running' && !ready ? 'Not ready' : phase
}

function markOf({ phase, cause, node }: Pod): Mark {
  if (phase === 'Failed' || (cause && node)) return 'error'
  if (phase === 'Pending') return 'wants'
  return phase === 'Running' ? 'has' : 'done'
}
