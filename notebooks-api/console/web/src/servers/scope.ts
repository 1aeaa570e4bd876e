import { useQuery } from '@tanstack/react-query'
import { useSearchParams } from 'react-router'

import { Problem } from '../api/client'
import { visibleNamespaces } from '../api/permissions'
import { useNamespace } from '../ui/Namespace'
import { pollInterval } from './server'

// The API lists one namespace per request. These limits keep a list of all namespaces within the caller's rate limit.
const [maxNamespaces, millisecondsPerRequest] = [100, 200]

// Scope selects the namespaces of a list. New servers are created in namespace, even if the list shows all namespaces.
export type Scope = ReturnType<typeof useScope>

export function useScope() {
  const [query, setQuery] = useSearchParams()
  const namespace = useNamespace()
  const visible = useQuery(visibleNamespaces).data ?? []
  const offersAll = visible.length > 1 && visible.length <= maxNamespaces
  const all = offersAll && query.has('all')
  return {
    namespace, all, offersAll,
    choices: [...new Set([...visible, namespace])],
    listed: all ? visible : [namespace].filter(Boolean),
    // choose selects a namespace. An empty name selects all namespaces.
    choose: (name: string) => setQuery(name ? { namespace: name } : { namespace, all: '1' }, { replace: true }),
  }
}

// listOptions returns the query options for a list of servers. A list of all namespaces skips forbidden namespaces.
export function listOptions<T>({ all, listed }: Scope, list: (namespace: string, signal: AbortSignal) => Promise<T[]>) {
  const skipForbidden = (error: unknown): T[] => {
    if (all && error instanceof Problem && error.status === 403) return []
    throw error
  }
  return {
    queryFn: async ({ signal }: { signal: AbortSignal }) => (await Promise.all(listed.map((name) => list(name, signal).catch(skipForbidden)))).flat(),
    enabled: listed.length > 0,
    refetchInterval: Math.max(pollInterval, listed.length * millisecondsPerRequest),
  }
}
