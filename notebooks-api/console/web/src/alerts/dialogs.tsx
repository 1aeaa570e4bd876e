import { useState } from 'react'

import { api } from '../api/client'
import { ActionError, Field, fieldError } from '../ui/Field'
import { FormDialog } from '../ui/FormDialog'
import { type Rule, pathOf, useRuleChange } from './queries'

interface Props {
  rule: Rule
  onClose: () => void
}

export function SilenceDialog({ rule, onClose }: Props) {
  const [duration, setDuration] = useState('2h')
  const silence = useRuleChange(() => api.POST('/v1/alerts/{id}:silence', { ...pathOf(rule), body: { for: duration.trim() } }))
  const error = fieldError(silence.error, 'body.for')
  return (
    <FormDialog title={<>Silence <span className="m">{rule.name}</span>?</>} action="Silence" onSubmit={() => silence.mutateAsync()} onClose={onClose}>
      <p>During the silence, the rule still shows its state, but sends no notifications for any workload that it watches.</p>
      <div className="fields">
        <Field label="Duration" hint="Such as 30m, 2h or 7d" error={error}>
          {(control) => <input {...control} required maxLength={32} autoCapitalize="none" value={duration} onChange={(event) => setDuration(event.target.value)} />}
        </Field>
      </div>
      {!error && <p><ActionError error={silence.error} /></p>}
    </FormDialog>
  )
}

export function DeleteDialog({ rule, onClose }: Props) {
  const remove = useRuleChange(() => api.DELETE('/v1/alerts/{id}', pathOf(rule)))
  return (
    <FormDialog title={<>Delete <span className="m">{rule.name}</span>?</>} action="Delete" danger onSubmit={() => remove.mutateAsync()} onClose={onClose}>
      <p>
        The rule and its list of notifications will be lost, and its recipients are not informed.
        {!rule.target?.name && ' The rule is deleted for all workloads that it watches.'}
      </p>
      <p><ActionError error={remove.error} /></p>
    </FormDialog>
  )
}
