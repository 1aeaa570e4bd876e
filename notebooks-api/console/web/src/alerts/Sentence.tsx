import { type ReactNode, useId } from 'react'

import { kinds } from '../api/kinds'
import { capitalize } from '../format/text'
import { type Draft, matchesOf, withKind, withMetric } from './draft'
import { hasThreshold, kindNamed, metricNamed, metricsOf } from './menu'

interface Props {
  draft: Draft
  onChange: (draft: Draft) => void
  // errorAt returns the server's message about a field of the request, such as target.name.
  errorAt: (field: string) => string | undefined
  // knownChannels lists the channels that other rules use.
  knownChannels: string[]
}

const aggregations = { avg: 'average', max: 'highest', min: 'lowest', sum: 'total' }
const matches = { '': 'in the namespace', name: 'named', selector: 'with the labels' }

// Sentence is the part of the rule form that reads as a sentence. Each line shows the errors of its fields below it.
export function Sentence({ draft, onChange, errorAt, knownChannels }: Props) {
  const id = useId()
  const { kind, match, metric } = draft
  const control = (field: string, label: string) => ({ 'aria-label': label, 'aria-invalid': Boolean(errorAt(field)), ...(errorAt(field) && { 'aria-describedby': id + field }) })
  const bound = (key: 'subject' | 'aggregation' | 'comparison' | 'threshold' | 'for' | 'recipients' | 'channels') => ({
    value: draft[key], onChange: (event: { target: { value: string } }) => onChange({ ...draft, [key]: event.target.value }),
  })
  const line = (fields: string[], content: ReactNode, hint?: string) => (
    <div>
      {content}
      {fields.map((field) => errorAt(field) && <small key={field} id={id + field} className="error" role="alert">{capitalize(errorAt(field) ?? '')}</small>)}
      {hint && !fields.some(errorAt) && <small className="q">{hint}</small>}
    </div>
  )
  const duration = <input {...control('for', 'Duration')} {...bound('for')} {...verbatim} maxLength={32} placeholder={metric.type === 'lasting' ? metric.examples : '0s'} />
  return (
    <div className="sentence">
      {line(['aggregation', 'metric'], <>
        When {hasThreshold(metric) && 'the '}
        {metric.type === 'pod' && <select {...control('aggregation', 'Aggregation')} {...bound('aggregation')}><Options of={Object.entries(aggregations)} /></select>}{' '}
        <select {...control('metric', 'Metric')} value={metric.name} onChange={(event) => onChange(withMetric(draft, metricNamed(event.target.value)))}>
          <Options of={[...new Set([...metricsOf(kind), metric])].map(({ name, title }) => [name, title])} />
        </select>
      </>)}
      {line(['target.kind', 'target.name', 'target.selector'], <>
        of{' '}
        <select {...control('target.kind', 'Kind')} value={kind?.name ?? ''} onChange={(event) => onChange(withKind(draft, kindNamed(event.target.value)))}>
          <Options of={[['', 'any workload'], ...[...new Set(kind ? [...kinds, kind] : kinds)].map(({ name, title }): [string, string] => [name, `${match === 'name' ? 'the' : 'any'} ${title}`])]} />
        </select>{' '}
        <select aria-label="Selection" value={match} onChange={(event) => onChange({ ...draft, match: event.target.value as Draft['match'], subject: '' })}>
          <Options of={[...new Set([...matchesOf(kind), match])].map((value) => [value, matches[value]])} />
        </select>{' '}
        {match === 'name' && <input {...control('target.name', 'Workload name')} {...bound('subject')} {...verbatim} required maxLength={253} placeholder="shop" />}
        {match === 'selector' && <input {...control('target.selector', 'Label selector')} {...bound('subject')} {...verbatim} required maxLength={1000} placeholder="team=shop" />}
      </>)}
      {line(['comparison', 'threshold', 'for'], <>
        {metric.type === 'momentary' && 'occurs'}
        {metric.type === 'lasting' && <>exceeds {duration}</>}
        {hasThreshold(metric) && <>
          is <select {...control('comparison', 'Comparison')} {...bound('comparison')}><Options of={[['Above', 'above'], ['Below', 'below']]} /></select>{' '}
          <input {...control('threshold', 'Threshold')} {...bound('threshold')} {...verbatim} maxLength={32} placeholder={metric.examples} /> for {duration}
        </>},
      </>, metric.hint)}
      {line(['recipients'], <>notify <input {...control('recipients', 'Recipients')} {...bound('recipients')} {...verbatim} placeholder="mail addresses and WeCom user IDs" /></>)}
      {line(
        ['channels'], <>through <input {...control('channels', 'Channels')} {...bound('channels')} {...verbatim} placeholder="the default channels" />.</>,
        `${knownChannels.length > 0 ? `Existing rules use these channels: ${knownChannels.join(', ')}. ` : ''}If you save an unknown channel, the error lists the available channels.`,
      )}
    </div>
  )
}

const verbatim = { autoCapitalize: 'none', autoComplete: 'off', spellCheck: false }

function Options({ of }: { of: [value: string, label: string][] }) {
  return of.map(([value, label]) => <option key={value} value={value}>{label}</option>)
}
