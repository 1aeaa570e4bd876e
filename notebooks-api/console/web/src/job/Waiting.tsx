import type { Gang, Job } from '../api/client'
import { count } from '../format/text'
import { Cells } from '../ui/Cell'
import { Alternatives } from './Alternatives'
import { FlavorStarts } from './FlavorStarts'
import { Fragments } from './Fragments'
import { Lanes } from './Lanes'
import { nounOf } from './lanes'
import { PrePull } from './PrePull'
import { QuotaChart, QuotaHolders } from './Quota'
import './waiting.css'

const maxCells = 200

// Waiting explains why a job is waiting: a picture of the wait, the changes that would shorten it, and the evidence.
export function Waiting({ job, gang }: { job: Job; gang: Gang }) {
  const { verdict, quota } = gang
  const ruledOut = verdict.ruledOut ?? []
  return (
    <>
      {quota && <QuotaChart job={job} gang={gang} quota={quota} />}
      {verdict.wanted ? (verdict.needsAction ? <EmptyClusterFit verdict={verdict} /> : <Lanes job={job} gang={gang} />) : null}
      <div className="two">
        <div>
          <FlavorStarts job={job} gang={gang} />
          <Alternatives job={job} gang={gang} />
          {verdict.code === 'NoRoom' && !verdict.needsAction && <Fragments gang={gang} />}
        </div>
        <div>
          {quota && <QuotaHolders quota={quota} />}
          {gang.prePull && <PrePull progress={gang.prePull} />}
          {ruledOut.length > 0 && <RuledOut nodes={verdict.nodes ?? 0} by={ruledOut} />}
        </div>
      </div>
    </>
  )
}

function EmptyClusterFit({ verdict: { placed = 0, wanted = 0, role } }: { verdict: Gang['verdict'] }) {
  return (
    <section>
      <div className="head"><h2>{placed} of {count(wanted, nounOf(role))} would fit on empty nodes</h2><span className="q">all pods must start together</span></div>
      {wanted <= maxCells && <p className="mass"><Cells of={[['has', placed], ['wants', wanted - placed]]} /></p>}
    </section>
  )
}

function RuledOut({ nodes, by }: { nodes: number; by: NonNullable<Gang['verdict']['ruledOut']> }) {
  return (
    <section>
      <div className="head"><h2>Nodes ruled out (of {nodes})</h2></div>
      <dl className="rule">
        {by.map((entry) => (
          <div key={entry.constraint}>
            <dt className="n">{entry.nodes}</dt>
            <dd aria-hidden="true"><i style={{ width: `${(100 * entry.nodes) / Math.max(nodes, entry.nodes)}%` }} /></dd>
            <dd>{entry.reason ?? entry.constraint}</dd>
          </div>
        ))}
      </dl>
    </section>
  )
}
