import { useQuery } from '@tanstack/react-query'
import { useNavigate, useParams } from 'react-router'

import type { Notebook } from '../api/client'
import { describeAmounts } from '../format/amounts'
import { afterFirstSentence, sentence } from '../format/text'
import { formatDuration, formatMessage, formatTime, useNow } from '../format/time'
import { Failed, Loading } from '../ui/states'
import { Terminal } from '../ui/Terminal'
import { Header, Headline, type Summary } from '../workload/Header'
import type { Workload } from '../workload/workload'
import { WorkloadTabs } from '../workload/WorkloadTabs'
import { Actions, servers } from './Actions'
import { isIdle, markOf } from './groups'
import { notebookQuery } from './queries'

export default function NotebookPage() {
  const { id = '' } = useParams()
  const query = useQuery(notebookQuery(id))
  const navigate = useNavigate()
  const now = useNow()
  if (!query.data) return query.error ? <Failed of={query} page /> : <Loading label="the notebook" />
  const notebook = query.data
  const { namespace, name, state } = notebook
  const workload: Workload = { collection: 'notebooks', id, kind: 'Notebook', namespace, name, live: state !== 'Stopped' && state !== 'Failed' }
  return (
    <>
      <Failed of={query} />
      <Header workload={workload} mark={markOf(notebook, now)} state={state.toLowerCase()} queue={notebook.effectiveQueue} user={notebook.user}>
        <span className="end"><Actions notebook={notebook} onDeleted={() => void navigate(`/notebooks?namespace=${namespace}`)} /></span>
      </Header>
      <Headline summary={summarize(notebook, now)} />
      <WorkloadTabs workload={workload} />
      <Terminal command="muster notebook list" args={[['-n', namespace]]} />
    </>
  )
}

function summarize(notebook: Notebook, now: Date): Summary {
  const { state, server, resources, home, idleSince, stopsAt, estimatedStart } = notebook
  const message = formatMessage(notebook.message ?? '', now)
  const time = (at: string | undefined, caption: string) => at !== undefined && { time: { at: formatTime(new Date(at), now), caption } }
  if (message) return { sentence: sentence(message), detail: afterFirstSentence(message), ...(state === 'Waiting' && time(estimatedStart, 'latest expected start')) }
  if (state !== 'Running') return { sentence: `The notebook is ${state.toLowerCase()}.`, detail: home ? `Its home directory is kept in the volume ${home}.` : '' }
  const size = describeAmounts(resources)
  const running = `${server ? servers[server] : 'The notebook'} is running${size && ` with ${size}`}.`
  if (!idleSince || !isIdle(notebook, now)) return { sentence: running }
  return { sentence: `The notebook has been idle for ${formatDuration(now.getTime() - Date.parse(idleSince))}.`, detail: running, ...time(stopsAt, 'stops if it stays idle') }
}
