import { formatTime } from '../format/time'

// Time shows a timestamp to the second in the browser's time zone, with the full date and the zone as a tooltip.
export function Time({ at }: { at: string }) {
  const date = new Date(at)
  return (
    <time dateTime={at} title={date.toLocaleString(undefined, { dateStyle: 'medium', timeStyle: 'long' })}>
      {formatTime(date, new Date())}:{String(date.getSeconds()).padStart(2, '0')}
    </time>
  )
}
