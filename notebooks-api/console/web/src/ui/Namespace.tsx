import { useQuery } from '@tanstack/react-query'
import { useSearchParams } from 'react-router'

import { visibleNamespaces } from '../api/permissions'
import { me } from '../api/queries'

// useNamespace returns the namespace in the URL. It defaults to the user's own namespace or, if the user cannot see
// that namespace, to the first visible namespace. The result is empty while the default is loading.
export function useNamespace(): string {
  const [query] = useSearchParams()
  const home = useQuery(me).data?.namespace
  const visible = useQuery(visibleNamespaces)
  const chosen = query.get('namespace')
  if (chosen) return chosen
  if (home === undefined || visible.isPending) return ''
  return visible.data?.includes(home) ? home : (visible.data?.[0] ?? home)
}

// NamespaceSelect changes the namespace that useNamespace returns.
export function NamespaceSelect() {
  const [, setQuery] = useSearchParams()
  const namespace = useNamespace()
  const names = new Set([...(useQuery(visibleNamespaces).data ?? []), namespace])
  const choose = (name: string) => setQuery((query) => ({ ...Object.fromEntries(query), namespace: name }), { replace: true })
  return (
    <select aria-label="Namespace" value={namespace} onChange={(event) => choose(event.target.value)}>
      {[...names].map((name) => <option key={name}>{name}</option>)}
    </select>
  )
}
