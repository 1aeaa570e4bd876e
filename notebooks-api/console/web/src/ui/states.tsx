import type { ReactNode } from 'react'
import { Link } from 'react-router'

import { Problem } from '../api/client'
import { capitalize } from '../format/text'
import { formatTime } from '../format/time'

export function Loading({ label }: { label: string }) {
  return (
    <div className="note" aria-busy="true">
      <p className="sr" role="status">Loading {label}</p>
      {['62%', '88%', '74%', '81%'].map((width) => (
        <div key={width} className="sk" style={{ width }} />
      ))}
    </div>
  )
}

export function Note({ title, page, children }: { title: string; page?: boolean; children?: ReactNode }) {
  const Heading = page ? 'h1' : 'h2'
  return (
    <div className="note">
      <Heading>{title}</Heading>
      {children}
    </div>
  )
}

export function NotFound() {
  return (
    <Note title="Page not found" page>
      <p>
        <Link className="link" to="/jobs">View jobs</Link>
      </p>
    </Note>
  )
}

interface QueryState {
  error: Error | null
  dataUpdatedAt: number
  refetch: () => unknown
}

// Failed shows why the last request failed. Data that was loaded earlier stays on the page, with the time when it was
// loaded. Set page if the error replaces the whole page, including its headline.
export function Failed({ of, page = false }: { of: QueryState; page?: boolean }) {
  if (!of.error) return null
  const detail = of.error instanceof Problem ? of.error.detail : ''
  if (of.dataUpdatedAt > 0) {
    return (
      <p className="stale" role="status">
        <b>As of {formatTime(new Date(of.dataUpdatedAt), new Date())}.</b> {capitalize(of.error.message)}. {detail}
      </p>
    )
  }
  return (
    <Note title={capitalize(of.error.message)} page={page}>
      <p>{detail}</p>
      <button className="btn" onClick={() => void of.refetch()}>Try again</button>
    </Note>
  )
}
