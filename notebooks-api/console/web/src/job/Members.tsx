import type { Gang } from '../api/client'
import { Cell } from '../ui/Cell'
import { count } from '../format/text'

const maxNodes = 200

// Members shows the pods of a running gang, grouped by node.
export function Members({ gang }: { gang: Gang }) {
  const slots = gang.slots ?? []
  if (slots.length < 2) return null
  const nodes = Map.groupBy(slots, (slot) => slot.node)
  return (
    <section>
      <div className="head">
        <h2>{count(slots.length, 'member')} on {count(nodes.size, 'node')}</h2>
        <span className="key"><span><Cell mark="has" /> running</span><span><Cell mark="wants" /> reserved for a future pod</span></span>
      </div>
      <ul className="pods">
        {[...nodes].slice(0, maxNodes).map(([node, nodeSlots]) => (
          <li key={node}>
            <span className="m">{node}</span>
            <span className="roll">{nodeSlots.map((slot, i) => <Cell key={slot.pod ?? i} mark={slot.pod ? 'has' : 'wants'} label={slot.pod ?? 'reserved'} />)}</span>
          </li>
        ))}
      </ul>
      {nodes.size > maxNodes && <p className="q">and {count(nodes.size - maxNodes, 'more node')}</p>}
    </section>
  )
}
