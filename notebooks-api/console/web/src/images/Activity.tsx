import { useQuery } from '@tanstack/react-query'

import { Cell } from '../ui/Cell'
import { Failed } from '../ui/states'
import { Time } from '../ui/Time'
import { shortenDigest } from './names'
import { auditQuery, isPermanent } from './queries'

const pastTense = { pull: 'pulled', push: 'pushed', delete: 'deleted' }
const reasons: Record<number, string> = { 403: 'no permission', 404: 'not found', 409: 'immutable or in use', 413: 'the quota or the disk was full' }

// Activity shows the latest audit events. It is hidden if the user may not read them, or if the server has no database.
export function Activity({ namespace }: { namespace: string }) {
  const query = useQuery(auditQuery(namespace))
  if (query.isPending || isPermanent(query.error) || query.data?.length === 0) return null
  return (
    <section>
      <h2>Recent activity</h2>
      <Failed of={query} />
      {query.data && (
        <table className="rows">
          <thead><tr><th><span className="sr">Result</span></th><th>Time</th><th>Event</th></tr></thead>
          <tbody>
            {query.data.map(({ id, time, user, action, image, status }) => {
              const failed = status >= 400
              return (
                <tr key={id}>
                  <td><Cell mark={failed ? 'error' : 'done'} label={failed ? 'Failed' : 'Succeeded'} /></td>
                  <td className="q"><Time at={time} /></td>
                  <td className="image-name">
                    {user} {failed ? `could not ${action}` : pastTense[action]} <span className="m" title={image}>{shortenDigest(image)}</span>
                    {failed && ` (${reasons[status] ?? `status ${status}`})`}
                  </td>
                </tr>
              )
            })}
          </tbody>
        </table>
      )}
    </section>
  )
}
