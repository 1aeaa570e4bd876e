import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'

import { detailsQuery } from '../workload/queries'
import type { Workload } from '../workload/workload'
import { type Filter, isFiltered, noFilter } from './filter'
import type { Line } from './lines'
import { type Zone, parseWallClock, wallClock } from './zone'

// sourcePrefix begins the names of the containers that provide a log source.
const sourcePrefix = 'log-'
const outputs = ['stdout', 'stderr']
const second = 1000

interface Props {
  workload: Workload
  lines: Line[]
  filter: Filter
  zone: Zone
  onChange: (change: Partial<Filter>) => void
}

export function Filters({ workload, lines, filter, zone, onChange }: Props) {
  const { pods = [], containers: planned = [] } = useQuery(detailsQuery(workload)).data ?? {}
  const roles = useRoles([...pods, ...lines])
  const groups = distinct(roles.map((role) => role.replace(/-\d+$/, ''))).filter((group) => group !== 'pod' && !roles.includes(group))
  const containers = distinct([...pods.flatMap((pod) => pod.containers), ...planned.map(({ name = '' }) => name)])
  const sources = containers.filter((name) => name.startsWith(sourcePrefix)).map((name) => name.slice(sourcePrefix.length))
  // A source other than stdout and stderr is a container, so it excludes the choice of another container.
  const setContainer = (container: string) => onChange({ container, ...(!outputs.includes(filter.source) && { source: '' }) })
  const setSource = (source: string) => onChange({ source, ...(sources.includes(source) && { container: '' }) })
  return (
    <div className="bar log-filters" role="search" aria-label="Log filters">
      <input type="search" placeholder="Search the log" aria-label="Search the log" maxLength={1000} value={filter.grep}
        onChange={(event) => onChange({ grep: event.target.value })} />
      <Choice label="Pod" value={filter.role} onChange={(role) => onChange({ role })}
        options={[['', 'All pods'], ...groups.map((group): Option => [group, `All ${group} pods`]), ...named(roles)]} />
      <Choice label="Container" value={filter.container} onChange={setContainer} options={[['', 'Default container'], ...named(containers)]} />
      <Choice label="Source" value={filter.source} onChange={setSource}
        options={[['', 'stdout and stderr'], ...named([...outputs, ...sources])]} />
      <Choice label="Level" value={filter.level} onChange={(level) => onChange({ level })}
        options={[['', 'All levels'], ['warning', 'Warnings and errors'], ['error', 'Errors']]} />
      <TimeField label="From" value={filter.since} zone={zone} offset={0} onChange={(since) => onChange({ since })} />
      <TimeField label="To" value={filter.until} zone={zone} offset={second} onChange={(until) => onChange({ until })} />
      {(filter.previous || pods.some(({ restarts }) => restarts > 0)) && (
        <label>
          <input type="checkbox" checked={filter.previous !== ''}
            onChange={(event) => onChange({ previous: event.target.checked ? 'true' : '' })} />
          Previous run only
        </label>
      )}
      {isFiltered(filter) && <button type="button" className="btn" onClick={() => onChange(noFilter)}>Clear filters</button>}
    </div>
  )
}

const distinct = (names: string[]) => [...new Set(names)].filter(Boolean)

// useRoles returns all roles that have appeared so far. Deleted pods appear only in the log.
function useRoles(current: { role?: string }[]): string[] {
  const [roles, setRoles] = useState<string[]>([])
  const all = distinct([...roles, ...current.map(({ role = '' }) => role)])
  if (all.length > roles.length) setRoles(all.sort(new Intl.Collator('en', { numeric: true }).compare))
  return roles
}

type Option = [value: string, label: string]

const named = (names: string[]) => names.map((name): Option => [name, name])

interface FieldProps {
  label: string
  value: string
  onChange: (value: string) => void
}

// Choice also shows a value that is not among the options, because the value can come from a link.
function Choice({ label, value, options, onChange }: FieldProps & { options: Option[] }) {
  const labels = new Map(options)
  if (!labels.has(value)) labels.set(value, value)
  return (
    <select aria-label={label} value={value} onChange={(event) => onChange(event.target.value)}>
      {[...labels].map(([option, text]) => <option key={option} value={option}>{text}</option>)}
    </select>
  )
}

// TimeField edits a timestamp that is offset milliseconds after the time in the field, so that a range can include its last second.
function TimeField({ label, value, zone, offset, onChange }: FieldProps & { zone: Zone; offset: number }) {
  const change = (clock: string) => onChange(wallClock(parseWallClock(clock, zone) + offset, 'UTC').replace(/\.\d+$/, 'Z'))
  return (
    <label>
      <span>{label}</span>
      <input type="datetime-local" step="1" max="9999-01-01T00:00" value={wallClock(Date.parse(value) - offset, zone).slice(0, 19)}
        onChange={(event) => change(event.target.value)} />
    </label>
  )
}
