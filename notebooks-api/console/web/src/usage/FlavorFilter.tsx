import { useQuery } from '@tanstack/react-query'

import { usageQuery } from '../api/queries'

// FlavorFilter selects one of the flavors that were used in a period. It is hidden if there are none.
export function FlavorFilter({ since, until, value, onChange }: { since: string; until: string; value: string; onChange: (flavor: string) => void }) {
  const used = useQuery(usageQuery('flavor', since, until)).data?.items ?? []
  const flavors = [...new Set([...used.map(({ name }) => name), value])].filter(Boolean)
  if (flavors.length === 0) return null
  return (
    <select aria-label="Flavor" value={value} onChange={(event) => onChange(event.target.value)}>
      <option value="">all flavors</option>
      {flavors.map((name) => <option key={name}>{name}</option>)}
    </select>
  )
}
