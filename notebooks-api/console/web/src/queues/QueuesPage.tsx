import { useQuery } from '@tanstack/react-query'
import { Link, useSearchParams } from 'react-router'

import { allQueues } from '../api/queries'
import { Failed, Loading, Note } from '../ui/states'
import { Segments } from '../ui/Segments'
import { Terminal } from '../ui/Terminal'
import { type Resource, resourcesIn, withUnit } from '../format/amounts'
import { list } from '../format/text'
import { Policies } from './Policies'
import { QueueBar } from './QueueBar'
import { type Claim, claimsOf } from './reclaim'
import { type Row, keysOf, rowsOf } from './tree'

export default function QueuesPage() {
  const queues = useQuery(allQueues)
  const [query, setQuery] = useSearchParams()
  const resources = resourcesIn(keysOf(queues.data ?? []))
  const resource = resources.find(({ key }) => key === query.get('resource')) ?? resources[0]
  const rows = resource ? rowsOf(queues.data ?? [], resource.key) : []
  return (
    <>
      <title>Queues · Muster</title>
      <h1 className="headline">{queues.data && resource ? summary(rows, resource) : 'Queues'}</h1>
      <Failed of={queues} />
      {queues.isPending && <Loading label="queues" />}
      {queues.data && !resource && <Note title="No queue has any usage or quota"><p>A queue’s usage appears here as soon as one of its workloads starts. Administrators create queues and set their quotas.</p></Note>}
      {resource && (
        <section>
          <div className="head">
            <h2>Usage by queue</h2>
            <span className="end">
              <Segments label="Resource" value={resource.key} options={resources.map(({ key, name }) => ({ value: key, label: name }))} onChange={(key) => setQuery({ resource: key }, { replace: true })} />
            </span>
          </div>
          <Table rows={rows} resource={resource} />
          <p className="key">
            <span><i className="c on" /> used</span><span><i className="c lent" /> borrowed</span><span><i className="c want" /> pending</span>
            <span><i className="tick" /> deserved</span><span><i className="tick small" /> quota</span><span><i className="under" /> guaranteed</span>
          </p>
        </section>
      )}
      {resource && <Reclaim claims={claimsOf(rows)} resource={resource} />}
      {resource && <Policies queues={rows.map((row) => row.queue)} resource={resource} />}
      <Terminal command="muster queues" />
    </>
  )
}

function Reclaim({ claims, resource: { show, name } }: { claims: Claim[]; resource: Resource }) {
  if (claims.length === 0) return null
  return (
    <section>
      <div className="head"><h2>Reclaimable resources</h2><span className="q">a queue can reclaim {name} as soon as one of its jobs needs them</span></div>
      <table className="compact">
        <thead><tr><th>Queue</th><th className="n">up to</th><th>from</th></tr></thead>
        <tbody>
          {claims.map(({ queue, limit, from }) => (
            <tr key={queue}>
              <td>{queue}</td>
              <td className="n b">{show(limit)}</td>
              <td className="wide">{list(from.map((other) => `${other.queue} (${show(other.borrowed)})`))}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  )
}

function summary(rows: Row[], { name, show }: Resource): string {
  const leaves = rows.filter((row) => !rows.some(({ queue }) => queue.parent === row.queue.name))
  const borrowers = leaves.filter((row) => row.borrowed > 0)
  if (borrowers.length > 0) {
    const sum = borrowers.reduce((all, row) => all + row.borrowed, 0)
    const names = borrowers.length > 3 ? `${borrowers.length} queues` : list(borrowers.map((row) => row.queue.name))
    return `${names} ${borrowers.length === 1 ? 'has' : 'have'} borrowed ${withUnit({ name, show }, sum)}.`
  }
  const used = leaves.reduce((all, row) => all + row.used, 0)
  return `Queues are using ${withUnit({ name, show }, used)}, and none has borrowed any.`
}

function Table({ rows, resource: { key, show, name } }: { rows: Row[]; resource: Resource }) {
  const scale = Math.max(1e-9, ...rows.map((row) => Math.max(row.used + row.pending, row.deserved, row.capability))) * 1.01
  const cell = (n: number) => (n > 0 ? show(n) : '')
  return (
    <table className="tree">
      <thead>
        <tr>
          <th>Queue</th><th className="x"><span className="sr">Chart</span></th><th className="n">used</th><th className="n">deserved</th><th className="n x">borrowed</th>
          <th className="n x">guaranteed</th><th className="n x">quota</th><th className="n">pending</th>
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={row.queue.name}>
            <td style={{ paddingLeft: row.level * 20 }}>
              <Link to={`/jobs?queue=${encodeURIComponent(row.queue.name)}`}>{row.queue.name}</Link>
              {row.queue.state !== 'Open' && <span className="error" title={row.queue.problem}> {row.queue.state.toLowerCase()}</span>}
            </td>
            <td className="g x"><QueueBar row={row} scale={scale} label={`uses ${show(row.used)} of ${show(row.deserved)} deserved ${name}`} /></td>
            <td className="n b">{show(row.used)}</td>
            <td className="n">{cell(row.deserved)}</td>
            <td className="n x">{cell(row.borrowed)}</td>
            <td className="n q x">{cell(row.guaranteed)}</td>
            <td className="n q x">{row.queue.capability?.[key] === undefined ? '' : show(row.capability)}</td>
            <td className="n wants">{cell(row.pending)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}
