import { type UseQueryResult, useQuery } from '@tanstack/react-query'
import { useState } from 'react'

import { Problem, api } from '../api/client'
import type { components } from '../api/schema'
import { capitalize } from '../format/text'
import { formatTime, useNow } from '../format/time'
import { Field, fieldError } from '../ui/Field'
import { FormDialog } from '../ui/FormDialog'
import { FormError } from '../ui/FormError'
import { useDebounced } from '../ui/debounce'
import { Sentence } from './Sentence'
import { type Draft, draftOf, nameOf, previewOf, settingsOf } from './draft'
import { type Rule, type Target, pathOf, previewQuery, useRuleChange } from './queries'

interface Props {
  namespace: string
  // rule is the rule to edit. Without it, the form creates a rule, which starts with the given target.
  rule?: Rule
  target?: Target
  knownChannels: string[]
  onCreated?: (name: string) => void
  onClose: () => void
}

export function RuleForm({ namespace, rule, target = {}, knownChannels, onCreated, onClose }: Props) {
  const [draft, setDraft] = useState(() => draftOf(rule ?? { target }))
  const name = nameOf(draft)
  const save = useRuleChange(async () => {
    if (rule) await api.PATCH('/v1/alerts/{id}', { ...pathOf(rule), body: settingsOf(draft) })
    else await api.POST('/v1/alerts', { body: { namespace, name, ...settingsOf(draft) } })
    onCreated?.(name)
  })
  const request = useDebounced(previewOf(draft, namespace))
  const preview = useQuery({ ...previewQuery(request ?? { metric: '' }), enabled: request !== null })
  const change = (changed: Draft) => {
    setDraft(changed)
    // The error about the channels lists their names, so it stays visible while the user types one.
    if (save.isError && !fieldError(save.error, 'body.channels')) save.reset()
  }
  const errorAt = (field: string) => fieldError(save.error, `body.${field}`) ?? fieldError(preview.error, `body.${field}`)
  const nameTaken = !rule && save.error instanceof Problem && save.error.status === 409
  return (
    <FormDialog
      title={rule ? <>Edit <span className="m">{rule.name}</span></> : <>New alert rule in <span className="m">{namespace}</span></>}
      action={rule ? 'Save' : 'Create'} onSubmit={() => save.mutateAsync()} onClose={onClose}
    >
      <Sentence draft={draft} onChange={change} errorAt={errorAt} knownChannels={knownChannels} />
      <p className="preview" role="status" aria-label="Preview" aria-busy={preview.isFetching}>
        {request === null || isAtField(preview.error) ? 'Complete the condition to see how often the rule would have fired.' : <Preview query={preview} />}
      </p>
      <div className="fields">
        {!rule && (
          <Field label="Rule name" full error={nameTaken ? save.error?.message : errorAt('name')}>
            {(control) => <input {...control} required maxLength={63} autoCapitalize="none" value={name} onChange={(event) => change({ ...draft, name: event.target.value })} />}
          </Field>
        )}
        <Field label="Description" full hint="Optional. Each notification includes this text." error={errorAt('description')}>
          {(control) => <textarea {...control} rows={2} maxLength={2000} value={draft.description} onChange={(event) => change({ ...draft, description: event.target.value })} />}
        </Field>
      </div>
      <FormError error={nameTaken ? null : save.error} />
    </FormDialog>
  )
}

const isAtField = (error: Error | null) => fieldError(error, 'body') !== undefined

function Preview({ query: { data, error } }: { query: UseQueryResult<components['schemas']['AlertPreview']> }) {
  const now = useNow()
  if (error) return <>No preview is available: {error.message}.</>
  if (!data) return <>Checking the last day…</>
  const latest = data.alerts?.[0]
  return <>{capitalize(data.summary)}. {latest && <>The latest alert would have started at {formatTime(new Date(latest.since), now)} for <span className="m">{latest.workload}</span>.</>}</>
}
