import { useEffect, useState } from 'react'

const minute = 60_000
const pad = (n: number) => String(n).padStart(2, '0')

// formatTime returns the time of day, with the date if it is not today.
export function formatTime(at: Date, now: Date): string {
  const time = `${pad(at.getHours())}:${pad(at.getMinutes())}`
  return at.toDateString() === now.toDateString() ? time : `${at.toLocaleDateString(undefined, { day: 'numeric', month: 'short' })}, ${time}`
}

// formatMessage converts the timestamps in a message to local time and shortens service account names.
export function formatMessage(message: string, now: Date): string {
  return shortUserName(message).replace(/\b\d{4}-\d\d-\d\dT[\d:.]+Z/g, (at) => formatTime(new Date(at), now))
}

export function shortUserName(user: string): string {
  return user.replace(/system:serviceaccount:([^:\s]+):/g, '$1/')
}

export function formatDuration(milliseconds: number): string {
  const minutes = Math.max(0, milliseconds) / minute
  if (minutes < 1) return `${Math.round(minutes * 60)} s`
  if (minutes < 60) return `${Math.round(minutes)} min`
  const hours = Math.floor(minutes / 60)
  if (hours < 24) return `${hours} h ${pad(Math.floor(minutes % 60))} min`
  return `${Math.floor(hours / 24)} d ${hours % 24} h`
}

// useNow returns the current time and updates it at the given interval, in milliseconds.
export function useNow(interval = 10_000): Date {
  const [now, set] = useState(() => new Date())
  useEffect(() => {
    const timer = setInterval(() => set(new Date()), interval)
    return () => clearInterval(timer)
  }, [interval])
  return now
}
