import { describeAmounts, lentCPU, lentMemory } from '../format/amounts'
import { displayCommand, unescapeDollars } from '../format/command'
import type { Container } from './queries'

// describeLimits omits the lent resources, whose limits only repeat the requests.
const describeLimits = (limits: Container['limits']) => describeAmounts({ ...limits, [lentCPU]: '0', [lentMemory]: '0' })

export function Containers({ containers }: { containers: Container[] }) {
  if (containers.length === 0) return null
  const hasRoles = new Set(containers.map(({ role }) => role)).size > 1
  return (
    <section>
      <div className="head"><h2>{containers.length === 1 ? 'Container' : 'Containers'}</h2></div>
      {containers.map(({ role, name, init, image, command, requests, limits }, i) => (
        <div key={i} className="container">
          {containers.length > 1 && <h3>{hasRoles && `${role ?? ''}: `}<span className="m">{name}</span> {init && <span className="q">init container</span>}</h3>}
          <dl>
            <dt>Image</dt><dd>{image ? <span className="m">{image}</span> : <span className="q">the default image</span>}</dd>
            <dt>Command</dt><dd>{command?.length ? <code>{displayCommand(command.map(unescapeDollars))}</code> : <span className="q">the image’s default</span>}</dd>
            <dt>Requests</dt><dd>{describeAmounts(requests) || <span className="q">not set</span>}</dd>
            <dt>Limits</dt><dd>{describeLimits(limits) || <span className="q">not set</span>}</dd>
          </dl>
        </div>
      ))}
    </section>
  )
}
