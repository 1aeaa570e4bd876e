import { useQuery } from '@tanstack/react-query'
import { type CSSProperties, useEffect, useMemo, useState, useSyncExternalStore } from 'react'
import { Link } from 'react-router'

import { permissionsQuery } from '../api/permissions'
import { useDebounced } from '../ui/debounce'
import { Segments } from '../ui/Segments'
import { Failed, Loading, Note } from '../ui/states'
import { runsQuery } from '../workload/Runs'
import { logsLink } from '../workload/logsLink'
import { type TabProps, type Workload, apiPath, isSchedule } from '../workload/workload'
import { Feed, type View } from './feed'
import { type Filter, canGrow, isFiltered, useSettings } from './filter'
import { Filters } from './Filters'
import type { Line } from './lines'
import { LogLine, searchPattern } from './LogLine'
import { Messages } from './Messages'
import { summarize } from './status'
import { logURL } from './stream'
import { Viewport } from './Viewport'
import { type Zone, localZoneName } from './zone'
import './logs.css'

export default function LogsTab({ workload }: TabProps) {
  if (useQuery(permissionsQuery(workload.namespace)).data?.logs !== false) return isSchedule(workload) ? <RunLog workload={workload} /> : <Log workload={workload} />
  return (
    <Note title="You do not have permission to read logs">
      <p>Ask an administrator of the namespace {workload.namespace} for the permission to get pods/log.</p>
    </Note>
  )
}

// RunLog shows the log of one run of a schedule. The default is the latest run.
function RunLog({ workload }: TabProps) {
  const query = useQuery(runsQuery(workload.id, workload.namespace))
  const [chosen, choose] = useState('')
  if (!query.data) return query.error ? <Failed of={query} /> : <Loading label="runs" />
  const runs = query.data.items ?? []
  const run = runs.find(({ id }) => id === chosen) ?? runs[0]
  if (!run) return <Note title="No runs yet"><p>A schedule has no log of its own. The log of each run appears here.</p></Note>
  const { id = '', kind, namespace, name, state } = run
  return (
    <>
      <div className="head">
        <select aria-label="Run" value={id} onChange={(event) => choose(event.target.value)}>
          {runs.map((option) => <option key={option.id} value={option.id}>{option.name} ({option.state.toLowerCase()})</option>)}
        </select>
        <Link className="link" to={`/jobs/${id}${logsLink()}`}>Open this run</Link>
      </div>
      <Log key={id} workload={{ collection: 'jobs', id, kind, namespace, name, live: state === 'Queued' || state === 'Running' }} />
    </>
  )
}

function Log({ workload }: TabProps) {
  const [{ tz, ...edited }, change] = useSettings()
  const filter = useDebounced(edited)
  const zone: Zone = tz === 'UTC' ? tz : ''
  const [feed, view] = useFeed(workload, filter)
  const following = view.pinned && !view.after
  return (
    <section className="logs">
      <div className="head">
        <p className="lead" role="status">{summarize(view, isFiltered(filter))}</p>
        <div className="bar end">
          <ZoneSwitch zone={zone} onChange={(chosen) => change({ tz: chosen })} />
          <button type="button" className="btn" onClick={() => feed.jump('start')}>Go to start</button>
          <button type="button" className="btn" onClick={() => feed.jump('end')}>Go to end</button>
          {view.growing && (
            <button type="button" className="btn" onClick={() => (view.after ? feed.jump('end') : feed.pin(!following))}>
              {following ? 'Pause' : 'Follow'}
            </button>
          )}
          {view.lines.length > 0 && (
            <a className="btn" href={logURL(apiPath(workload), { ...filter, download: 'true' })} download>Download</a>
          )}
        </div>
      </div>
      <Filters workload={workload} lines={view.lines} filter={edited} zone={zone} onChange={change} />
      <Messages view={view} onRetry={() => feed.jump('end')} />
      <Viewport feed={feed} view={view}>
        <Lines lines={view.lines} text={filter.grep} zone={zone} />
      </Viewport>
    </section>
  )
}

// useFeed opens the log at its end, and opens it again when the filter changes.
function useFeed(workload: Workload, filter: Filter): [Feed, View] {
  const [path, key] = [apiPath(workload), JSON.stringify(filter)]
  const feed = useMemo(() => new Feed(path, JSON.parse(key) as Filter), [path, key])
  const growing = workload.live && canGrow(filter)
  useEffect(() => {
    feed.jump('end')
    return () => feed.stop()
  }, [feed])
  useEffect(() => feed.setLive(growing), [feed, growing])
  return [feed, useSyncExternalStore(feed.subscribe, feed.snapshot)]
}

function ZoneSwitch({ zone, onChange }: { zone: Zone; onChange: (zone: Zone) => void }) {
  const local = localZoneName()
  return (
    <>
      <span className="q">Times in{local === 'UTC' && ' UTC'}</span>
      {local !== 'UTC' && (
        <Segments label="Time zone" value={zone} onChange={onChange}
          options={[{ value: '', label: local }, { value: 'UTC', label: 'UTC' }]} />
      )}
    </>
  )
}

function Lines({ lines, text, zone }: { lines: Line[]; text: string; zone: Zone }) {
  const search = useMemo(() => searchPattern(text), [text])
  const longestRole = lines.reduce((longest, { role }) => Math.max(longest, role.length), 0)
  return (
    <div style={{ '--role': `${longestRole}ch` } as CSSProperties}>
      {lines.map((line, i) => (
        <LogLine key={line.id} line={line} search={search} zone={zone}
          continued={line.partial && lines[i + 1]?.pod === line.pod && lines[i + 1]?.time === line.time} />
      ))}
    </div>
  )
}
