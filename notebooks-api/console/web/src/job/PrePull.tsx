import type { Gang } from '../api/client'

// PrePull shows how many of a waiting job's planned nodes already have its images.
export function PrePull({ progress: { nodes, pulled, pulling, problem } }: { progress: NonNullable<Gang['prePull']> }) {
  return (
    <section>
      <div className="head"><h2>Images</h2>{pulling > 0 && <span className="q">{pulling} {pulling === 1 ? 'pull' : 'pulls'} in progress</span>}</div>
      <p>Pulled on <b>{pulled}</b> of {nodes} planned {nodes === 1 ? 'node' : 'nodes'}.</p>
      {problem && <p className="q" style={{ overflowWrap: 'anywhere' }}>Problem on {problem}</p>}
    </section>
  )
}
