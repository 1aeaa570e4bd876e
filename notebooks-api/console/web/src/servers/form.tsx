import { type InputHTMLAttributes, type ReactNode, useState } from 'react'

import { usePermissions } from '../api/permissions'
import { sizeNote } from '../format/amounts'
import { Field, fieldError } from '../ui/Field'
import { QueueOptions } from '../ui/QueueOptions'
import './servers.css'

// Form holds the input of a form whose fields are named like the fields of the request.
export interface Form<T> {
  values: T
  set: <K extends keyof T>(name: K, value: T[K]) => void
  error: Error | null
  // errorAt returns the server's message about a field, until the user edits that field.
  errorAt: (name: keyof T & string) => string | undefined
}

export function useForm<T extends object>(initial: T, request: { error: Error | null; variables: T | undefined }): Form<T> {
  const [values, setValues] = useState(initial)
  const { error, variables: submitted } = request
  return {
    values, error,
    set: (name, value) => setValues((old) => ({ ...old, [name]: value })),
    errorAt: (name) => (submitted?.[name] === values[name] ? withoutName(fieldError(error, `body.${name}`), name) : undefined),
  }
}

// withoutName removes the names of the object and the field from a message that is shown below the field's label.
function withoutName(message: string | undefined, name: string): string | undefined {
  return message?.replace(/^\S+ "[^"]*" is invalid: (spec\S*: )?/, '').replace(new RegExp(`^${name}(\\[\\d+\\])?: `), '')
}

type TextForm<K extends string> = Pick<Form<Record<K, string>>, 'values' | 'errorAt'> & { set: (name: K, value: string) => void }

interface TextProps<K extends string> extends Omit<InputHTMLAttributes<HTMLElement>, 'form'> {
  form: TextForm<NoInfer<K>>
  name: K
  label: string
  hint?: ReactNode
  full?: boolean
  // rows makes the field a text area.
  rows?: number
}

export function TextField<K extends string>({ form, name, label, hint, full = false, rows, ...attributes }: TextProps<K>) {
  const Control = rows ? 'textarea' : 'input'
  return (
    <Field label={label} hint={hint} full={full} error={form.errorAt(name)}>
      {(control) => (
        <Control
          {...control} {...attributes} rows={rows} value={form.values[name]} onChange={(event) => form.set(name, event.target.value)}
          autoComplete="off" autoCapitalize="off" spellCheck={false}
        />
      )}
    </Field>
  )
}

// SizeField is a field for memory or disk space. If the server will rewrite the size, a note replaces the hint.
export function SizeField<K extends string>(props: TextProps<K>) {
  return <TextField {...props} hint={sizeNote(props.form.values[props.name]) ?? props.hint} />
}

export function NameField({ form }: { form: TextForm<'name'> }) {
  return (
    <TextField
      form={form} name="name" label="Name" required pattern="[a-z]([a-z0-9\-]*[a-z0-9])?"
      title="Use lowercase letters, digits and hyphens. Start with a letter, and end with a letter or digit."
    />
  )
}

export function QueueField({ form, namespace, emptyLabel }: { form: TextForm<'queue'>; namespace: string; emptyLabel?: string | undefined }) {
  const { queues } = usePermissions(namespace)
  const { queue } = form.values
  return (
    <Field label="Queue" error={form.errorAt('queue')}>
      {(control) => (
        <select {...control} value={queue} onChange={(event) => form.set('queue', event.target.value)}>
          <QueueOptions namespace={namespace} emptyLabel={emptyLabel} />
          {queue && !queues.includes(queue) && <option value={queue}>{queue} (not available)</option>}
        </select>
      )}
    </Field>
  )
}

export function Checkbox({ checked, onChange, children }: { checked: boolean; onChange: (checked: boolean) => void; children: ReactNode }) {
  return <label className="check"><input type="checkbox" checked={checked} onChange={(event) => onChange(event.target.checked)} /> <span>{children}</span></label>
}
