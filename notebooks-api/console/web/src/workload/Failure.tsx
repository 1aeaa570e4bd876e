import { queryOptions, useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'

import { api } from '../api/client'
import { usePermissions } from '../api/permissions'
import { plainLine } from '../format/log'
import { capitalize } from '../format/text'
import { logFilterOf, logsLink } from './logsLink'
import type { Pod } from './queries'
import type { Workload } from './workload'

const tail = 15

// lastLines queries the end of a pod's log. Without a pod, the server chooses the workload's main pod.
const lastLines = ({ collection, id }: Workload, pod: Pod | undefined) =>
  queryOptions({
    queryKey: ['workload', collection, id, 'last-lines', pod?.name, pod?.restarts, pod?.failedContainer],
    queryFn: async ({ signal }) => {
      const params = { path: { id }, query: { tail, ...logFilterOf(pod) } }
      const { data = '' } = await api.GET(`/v1/${collection}/{id}/logs`, { params, parseAs: 'text', signal })
      return data.trimEnd().split('\n').map(plainLine).join('\n')
    },
    staleTime: 30_000,
  })

// Failure shows why a workload or one of its pods failed, and the last lines of the log.
export function Failure({ workload, pod }: { workload: Workload; pod: Pod | undefined }) {
  const { logs, loaded } = usePermissions(workload.namespace)
  const lines = useQuery({ ...lastLines(workload, pod), enabled: logs })
  let remark = lines.isPending ? 'Loading the log…' : 'The log is empty.'
  if (lines.error) remark = `The log is unavailable: ${lines.error.message}.`
  if (loaded && !logs) remark = 'You do not have permission to read logs in this namespace.'
  return (
    <section>
      <div className="head">
        <h2>Last log lines{pod && <> of <span className="m">{pod.name}</span></>}{pod?.failedContainer && <>, container <span className="m">{pod.failedContainer}</span></>}</h2>
        {lines.data && <Link className="link" to={logsLink(pod)}>Open the full log</Link>}
      </div>
      {/* The headline of a failed workload already has the cause. */}
      {!workload.failed && pod?.message && <p className="error cause">{capitalize(pod.message)}</p>}
      {lines.data ? <pre className="excerpt" tabIndex={0} role="region" aria-label="Last log lines">{lines.data}</pre> : <p className="q">{remark}</p>}
    </section>
  )
}
