import { count } from '../format/text'
import { Time } from '../ui/Time'
import type { Delivery, Notification } from './queries'
import { hasFailed } from './status'

// Notifications shows the result of each delivery of a rule's notifications. Earlier notifications are folded.
export function Notifications({ notifications: [latest, ...earlier] }: { notifications: Notification[] }) {
  if (!latest) return <p className="q">No notifications yet</p>
  return (
    <>
      <Deliveries notification={latest} />
      {earlier.length > 0 && (
        <details>
          <summary className="q">{count(earlier.length, 'earlier notification')}</summary>
          {earlier.map((notification) => <Deliveries key={notification.id} notification={notification} />)}
        </details>
      )}
    </>
  )
}

function Deliveries({ notification: { type, time, deliveries } }: { notification: Notification }) {
  return (
    <div className="notification">
      <p className="q">{type} notification at <Time at={time} /></p>
      <ul>
        {deliveries?.map((delivery) => {
          const { channel, recipient, message } = delivery
          const failed = hasFailed(delivery)
          return (
            <li key={`${channel} ${recipient ?? ''}`} className={failed ? 'error' : ''}>
              {resultOf(delivery)} {recipient && `to ${recipient} `}through {channel}{failed && message && `: ${message}`}
            </li>
          )
        })}
      </ul>
    </div>
  )
}

function resultOf({ result, attempts }: Delivery): string {
  if (result === 'Pending') return attempts > 0 ? 'Retrying to send' : 'Sending'
  return result === 'Sent' ? 'Sent' : 'Failed to send'
}
