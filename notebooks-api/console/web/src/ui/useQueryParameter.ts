import { useState } from 'react'
import { useSearchParams } from 'react-router'

// useQueryParameter is like useState for a text that is kept in the URL. The value is also held in state, because a
// text input must change at once and the URL changes later.
export function useQueryParameter(name: string): [string, (value: string) => void] {
  const [query, setQuery] = useSearchParams()
  const [value, setValue] = useState(query.get(name) ?? '')
  return [value, (changed) => {
    const updated = new URLSearchParams(location.search)
    if (changed) updated.set(name, changed)
    else updated.delete(name)
    setValue(changed)
    setQuery(updated, { replace: true, preventScrollReset: true })
  }]
}
