import { useState } from 'react'
import { NavigationType, useLocation, useNavigationType, useSearchParams } from 'react-router'

// noFilter selects the whole log. The fields are parameters of both the page and the API. until is exclusive.
export const noFilter = { grep: '', role: '', container: '', source: '', level: '', since: '', until: '', previous: '' }

export type Filter = typeof noFilter

// Settings adds the time zone, which does not change which lines are shown.
export type Settings = Filter & { tz: string }

const names = [...Object.keys(noFilter), 'tz']

// useSettings keeps the settings in the URL. They are also held in state, because an input must change at once and the
// URL changes later.
export function useSettings(): [Settings, (change: Partial<Settings>) => void] {
  const [query, setQuery] = useSearchParams()
  const { key } = useLocation()
  const navigation = useNavigationType()
  const fromURL = Object.fromEntries(names.map((name) => [name, query.get(name) ?? ''])) as Settings
  const [state, setState] = useState({ key, settings: fromURL })
  if (state.key !== key && navigation !== NavigationType.Replace) setState({ key, settings: fromURL })
  else if (state.key !== key) setState({ ...state, key })
  return [state.settings, (change) => {
    const settings = { ...state.settings, ...change }
    setState({ key, settings })
    setQuery(Object.entries({ tab: 'logs', ...settings }).filter(([, value]) => value !== ''), { replace: true, preventScrollReset: true })
  }]
}

export function isFiltered(filter: Filter): boolean {
  return Object.keys(noFilter).some((name) => filter[name as keyof Filter] !== '')
}

// canGrow reports whether a filter can select lines that have not been written yet.
export function canGrow({ previous, until }: Filter): boolean {
  return !previous && (!until || Date.parse(until) > Date.now())
}
