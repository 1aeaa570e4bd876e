import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useSearchParams } from 'react-router'

import { capitalize } from '../format/text'
import { Failed, Loading, Note } from '../ui/states'
import { detailsQuery } from '../workload/queries'
import { type TabProps, apiPath } from '../workload/workload'
// Screen is not loaded lazily, because it must take the focus at once, before the user types.
import Screen from './Screen'
import type { Notice } from './connection'
import './terminal.css'

interface Session {
  number: number
  pod: string
  container: string
}

const connecting: Notice = { code: 'Connecting', title: 'connecting' }
const closedByUser: Notice = { code: 'Closed', title: 'you have disconnected' }

// TerminalTab opens a shell in a container of a workload. It connects only on request, because each session is audited.
export default function TerminalTab({ workload }: TabProps) {
  const details = useQuery(detailsQuery(workload))
  const [query, setQuery] = useSearchParams()
  const [session, setSession] = useState<Session>()
  const [notice, setNotice] = useState<Notice>()
  const [screenReader, setScreenReader] = useState(false)
  if (!details.data) return details.error ? <Failed of={details} /> : <Loading label="pods" />

  const open = notice?.code === 'Connecting' || notice?.code === 'Connected'
  const active = open ? session : undefined
  const running = details.data.pods.filter(({ phase }) => phase === 'Running')
  const pod = running.find(({ name }) => name === query.get('pod')) ?? running.find(({ ready }) => ready) ?? running[0]
  const container = pod?.containers.find((name) => name === query.get('container')) ?? pod?.containers[0]
  if (!pod && !session) {
    return <Note title="No pod is running"><p>A terminal needs a running {workload.collection === 'vms' ? 'VM' : 'pod'}.</p></Note>
  }

  const choose = (key: string, value: string) => setQuery((old) => ({ ...Object.fromEntries(old), [key]: value }), { replace: true })
  const start = () => {
    if (!pod || !container) return
    setQuery((old) => ({ ...Object.fromEntries(old), pod: pod.name, container }), { replace: true })
    setSession({ number: (session?.number ?? 0) + 1, pod: pod.name, container })
    setNotice(connecting)
  }
  return (
    <div className="shell">
      <div className="bar">
        <Choice label="Pod" value={pod?.name} options={running.map(({ name }) => name)} fixed={active?.pod} onChange={(name) => choose('pod', name)} />
        <Choice label="Container" value={container} options={pod?.containers ?? []} fixed={active?.container} onChange={(name) => choose('container', name)} />
        {/* The buttons ignore the second click of a double click, which would undo the first. */}
        {open
          ? <button className="btn" onClick={({ detail }) => detail < 2 && setNotice(closedByUser)}>Disconnect</button>
          : <button className="btn go" disabled={!pod} onClick={({ detail }) => detail < 2 && start()}>{session ? 'Reconnect' : 'Connect'}</button>}
        <label><input type="checkbox" checked={screenReader} onChange={(event) => setScreenReader(event.target.checked)} /> Screen reader mode</label>
      </div>
      <p role="status"><Status notice={notice} open={open} /></p>
      {session && (
        <Screen
          key={session.number} open={open} screenReader={screenReader} onNotice={setNotice}
          url={`${location.origin}${apiPath(workload)}/terminal?${new URLSearchParams({ pod: session.pod, container: session.container }).toString()}`}
        />
      )}
    </div>
  )
}

function Status({ notice, open }: { notice: Notice | undefined; open: boolean }) {
  if (!notice) return <span className="q">The shell runs with your permissions. Muster records who connects and when, but not what you type.</span>
  if (notice.code === 'Connected') {
    return <><b className="has">Connected.</b> <span className="q">To move the focus out, press <kbd>Shift+Tab</kbd>, or <kbd>Esc</kbd> and then <kbd>Tab</kbd>. Leaving this tab disconnects.</span></>
  }
  const expected = open || notice.code === 'Exited' || notice === closedByUser
  return <><b className={expected ? '' : 'error'}>{capitalize(notice.title ?? notice.code)}{open ? '…' : '.'}</b> {notice.detail}</>
}

interface ChoiceProps {
  label: string
  value: string | undefined
  options: string[]
  // fixed is the value of an open session, which cannot change.
  fixed: string | undefined
  onChange: (value: string) => void
}

function Choice({ label, value, options, fixed, onChange }: ChoiceProps) {
  const shown = fixed ? [fixed] : options
  return (
    <select aria-label={label} value={fixed ?? value} disabled={Boolean(fixed) || options.length === 0} onChange={(event) => onChange(event.target.value)}>
      {shown.map((name) => <option key={name}>{name}</option>)}
      {shown.length === 0 && <option>No {label.toLowerCase()} is running</option>}
    </select>
  )
}
