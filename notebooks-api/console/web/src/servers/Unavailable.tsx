import type { UseQueryResult } from '@tanstack/react-query'
import { Link } from 'react-router'

import { Problem } from '../api/client'
import { Failed, Loading } from '../ui/states'
import type { Collection } from './server'

export const isGone = ({ error }: UseQueryResult) => error instanceof Problem && error.status === 404

// Unavailable replaces the page of a server that is loading, cannot be loaded, or does not exist.
export function Unavailable({ query, noun, collection }: { query: UseQueryResult; noun: string; collection: Collection }) {
  if (!query.error) return <Loading label={`the ${noun}`} />
  if (!isGone(query)) return <Failed of={query} page />
  return (
    <>
      <h1 className="headline">This {noun} does not exist.</h1>
      <p className="subhead">It may have been deleted, or you may not have permission to see it. <Link to={`/${collection}`}>View {noun}s</Link></p>
    </>
  )
}
