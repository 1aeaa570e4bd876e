import { Link } from 'react-router'

import { describeAmounts } from '../format/amounts'
import { formatDuration, shortUserName } from '../format/time'
import { Time } from '../ui/Time'
import type { Details } from './queries'

export function Facts({ details: { queue, user, requests, created, started, finished, deleted } }: { details: Details }) {
  const facts = {
    Requests: describeAmounts(requests),
    Queue: queue && <Link className="link" to={`/jobs?queue=${encodeURIComponent(queue)}`}>{queue}</Link>,
    Owner: user ? shortUserName(user) : <span className="q">not recorded</span>,
    Created: created && <Time at={created} />,
    Started: started && <Time at={started} />,
    Finished: finished && <Time at={finished} />,
    Duration: started && finished && formatDuration(Date.parse(finished) - Date.parse(started)),
    Deleted: deleted && <Time at={deleted} />,
  }
  return (
    <section>
      <h2 className="sr">Summary</h2>
      <dl className="facts">
        {Object.entries(facts).map(([name, value]) => value && <div key={name}><dt>{name}</dt><dd>{value}</dd></div>)}
      </dl>
    </section>
  )
}
