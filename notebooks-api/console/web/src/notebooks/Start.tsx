import { keepPreviousData, useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'

import { type Forecast, Problem, type Profile } from '../api/client'
import { usePermissions } from '../api/permissions'
import { useDebounced } from '../ui/debounce'
import { ActionError, Field } from '../ui/Field'
import { QueueOptions } from '../ui/QueueOptions'
import { Loading } from '../ui/states'
import { ordinal, sentence } from '../format/text'
import { servers } from './Actions'
import { sizeOf } from './NotebookRow'
import { type NotebookOptions, create, forecastStarts, profiles } from './queries'

const storageKey = 'muster.notebook'

// customProfile is the profile value for a notebook with custom settings.
const customProfile = ''

interface Choice {
  profile: string
  queue: string
  settings: { image: string; server: NonNullable<NotebookOptions['server']>; cpus: number; memory: number; gpus: number }
}

const defaultChoice: Choice = { profile: customProfile, queue: '', settings: { image: '', server: 'jupyterlab', cpus: 2, memory: 8, gpus: 0 } }

// lastChoice returns the settings of the last notebook that the user started, to prefill the form.
function lastChoice(): Choice {
  try {
    const last = JSON.parse(localStorage.getItem(storageKey) ?? '{}') as Partial<Choice>
    return { ...defaultChoice, ...last, settings: { ...defaultChoice.settings, ...last.settings } }
  } catch {
    return defaultChoice
  }
}

function optionsOf({ profile, queue, settings: { image, server, cpus, memory, gpus } }: Choice): NotebookOptions {
  const queueOption = queue && { queue }
  return profile === customProfile ? { image, server, cpu: String(cpus), memory: `${memory}Gi`, ...(gpus > 0 && { gpus }), ...queueOption } : { profile, ...queueOption }
}

// unusedName returns a name that no existing notebook uses.
function unusedName(taken: string[]): string {
  for (let n = 1; ; n++) {
    const name = n === 1 ? 'lab' : `lab-${n}`
    if (!taken.includes(name)) return name
  }
}

// Start is the form that starts a notebook. It shows a start estimate for each profile.
export function Start({ namespace, taken }: { namespace: string; taken: string[] }) {
  const client = useQueryClient()
  const profileQuery = useQuery(profiles)
  const [stored, choose] = useState(lastChoice)
  // The previously used queue may belong to another namespace.
  const choice = { ...stored, queue: usePermissions(namespace).queues.includes(stored.queue) ? stored.queue : '' }
  const [typedName, setTypedName] = useState<string>()
  const all = profileQuery.data ?? []
  // The previously used profile may no longer exist.
  const selected = all.some(({ name }) => name === choice.profile) ? choice.profile : (all[0]?.name ?? customProfile)
  const isCustom = choice.profile === customProfile && choice.settings.image !== ''
  const effective = { ...choice, profile: isCustom ? customProfile : selected }
  const candidates = [...all.map(({ name }) => optionsOf({ ...choice, profile: name })), ...(choice.settings.image ? [optionsOf({ ...choice, profile: customProfile })] : [])]
  const debounced = useDebounced(candidates)
  const starts = useQuery({
    queryKey: ['notebook-starts', namespace, debounced],
    queryFn: ({ signal }) => forecastStarts(namespace, debounced, signal),
    enabled: debounced.length > 0, placeholderData: keepPreviousData, staleTime: 10_000, refetchInterval: 20_000,
  })
  const name = typedName ?? unusedName(taken)
  const starting = useMutation({
    mutationFn: () => create(namespace, name, optionsOf(effective)),
    onSuccess: () => {
      localStorage.setItem(storageKey, JSON.stringify(effective))
      setTypedName(undefined)
      return client.invalidateQueries({ queryKey: ['notebooks'] })
    },
  })
  const isTaken = starting.error instanceof Problem && starting.error.status === 409
  const nameError = isTaken ? 'A notebook with this name already exists. Choose another name.' : undefined
  if (profileQuery.isPending) return <section className="near"><Loading label="profiles" /></section>
  const forecast = starts.data?.[effective.profile === customProfile ? all.length : all.findIndex((profile) => profile.name === effective.profile)]
  return (
    <section className="near">
      <div className="head"><h2>Start a notebook</h2>{all.length > 0 && <span className="q">estimated start</span>}</div>
      <form onSubmit={(event) => { event.preventDefault(); starting.mutate() }}>
        <fieldset className="bare">
          <legend className="sr">Profile</legend>
          <ul className="prof">
            {all.map((profile, i) => (
              <ProfileOption key={profile.name} profile={profile} selected={effective.profile === profile.name} forecast={starts.data?.[i]} choose={() => choose({ ...choice, profile: profile.name })} />
            ))}
          </ul>
        </fieldset>
        <CustomSettings open={profileQuery.isSuccess && effective.profile === customProfile} choice={choice} choose={(settings) => choose({ ...choice, profile: customProfile, settings })} />
        <div className="then">
          <p role="status">{starting.error && !isTaken ? <ActionError error={starting.error} /> : <StartOutcome forecast={forecast} />}</p>
          <button className="btn go tall" disabled={starting.isPending || (effective.profile === customProfile && !choice.settings.image) || forecast?.start === 'never'}>{forecast && !forecast.starts ? 'Start when possible' : 'Start'}</button>
        </div>
        <div className="fields">
          <Field label="Name" error={nameError} hint="Lowercase letters, digits and hyphens.">
            {(control) => <input {...control} value={name} required maxLength={52} pattern="[a-z0-9]([a-z0-9\-]*[a-z0-9])?" onChange={(event) => setTypedName(event.target.value.toLowerCase())} />}
          </Field>
          <Field label="Queue">
            {(control) => <select {...control} value={choice.queue} onChange={(event) => choose({ ...choice, queue: event.target.value })}><QueueOptions namespace={namespace} /></select>}
          </Field>
        </div>
      </form>
    </section>
  )
}

function ProfileOption({ profile, selected, forecast, choose }: { profile: Profile; selected: boolean; forecast: Forecast | undefined; choose: () => void }) {
  return (
    <li>
      <label title={profile.description}>
        <input type="radio" name="profile" checked={selected} onChange={choose} />
        <b>{profile.name}</b>
        <span className="q">{sizeOf(profile.resources) || profile.description}</span>
        <span className="at"><StartEstimate forecast={forecast} /></span>
      </label>
    </li>
  )
}

function StartEstimate({ forecast }: { forecast: Forecast | undefined }) {
  if (!forecast) return <span className="q">…</span>
  if (forecast.starts) return <span className="has">now</span>
  if (forecast.start === 'never') return <span className="error">never</span>
  return <span className="wants">{forecast.place ? `${ordinal(forecast.place)} in line` : 'later'}</span>
}

// StartOutcome describes the expected result of starting the notebook.
function StartOutcome({ forecast }: { forecast: Forecast | undefined }) {
  if (!forecast) return null
  if (forecast.starts) return <><b className="has">Would start now.</b> The image may need to be pulled first.</>
  const reason = sentence(forecast.verdict?.summary ?? forecast.unknown ?? 'The start time is unknown')
  if (forecast.start === 'never') return <><b className="error">Would never start.</b> {reason} {forecast.verdict?.cure}</>
  return <><b className="wants">Would wait.</b> {reason}</>
}

// CustomSettings is the form section for a custom image and size.
function CustomSettings({ open, choice: { settings }, choose }: { open: boolean; choice: Choice; choose: (settings: Choice['settings']) => void }) {
  const number = (key: 'cpus' | 'memory' | 'gpus', label: string, min: number) => (
    <>
      <label htmlFor={`own-${key}`}>{label}</label>
      <input id={`own-${key}`} className="field" type="number" min={min} max={100_000} step={key === 'gpus' ? 1 : 'any'} value={settings[key]} onChange={(event) => choose({ ...settings, [key]: event.target.valueAsNumber || 0 })} />
    </>
  )
  return (
    <details className="own" open={open}>
      <summary>Custom image or size</summary>
      <div className="opts">
        <label htmlFor="own-image">Image</label>
        <input id="own-image" className="field" value={settings.image} placeholder="quay.io/jupyter/scipy-notebook:2026-12-01" onChange={(event) => choose({ ...settings, image: event.target.value.trim() })} />
        <label htmlFor="own-server">Opens in</label>
        <select id="own-server" className="field" value={settings.server} onChange={(event) => choose({ ...settings, server: event.target.value as Choice['settings']['server'] })}>
          {Object.entries(servers).map(([key, name]) => <option key={key} value={key}>{name}</option>)}
        </select>
        {number('cpus', 'CPUs', 0.1)}
        {number('memory', 'GiB of memory', 0.1)}
        {number('gpus', 'GPUs', 0)}
      </div>
    </details>
  )
}
