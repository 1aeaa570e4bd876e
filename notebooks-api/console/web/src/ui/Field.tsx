import { type ReactNode, useId } from 'react'

import { Problem } from '../api/client'
import { capitalize } from '../format/text'

// ControlProps connects a form control to its label, hint and error.
export interface ControlProps {
  id: string
  className: string
  'aria-invalid': boolean
  'aria-describedby': string | undefined
}

interface Props {
  label: string
  hint?: ReactNode
  error?: string | undefined
  // full makes the field span all columns of a <div className="fields">.
  full?: boolean
  children: (control: ControlProps) => ReactNode
}

// Field is a labeled form control, with its error or else its hint below it:
//
//   <Field label="Image" error={fieldError(mutation.error, 'body.image')}>{(control) => <input {...control} />}</Field>
export function Field({ label, hint, error, full, children }: Props) {
  const id = useId()
  const note = error || hint ? `${id}-note` : undefined
  return (
    <div className={full ? 'labeled full' : 'labeled'}>
      <label htmlFor={id}>{label}</label>
      {children({ id, className: 'field', 'aria-invalid': Boolean(error), 'aria-describedby': note })}
      {error ? <small id={note} className="error" role="alert">{capitalize(error)}</small> : hint && <small id={note} className="q">{hint}</small>}
    </div>
  )
}

// fieldError returns the server's message about one part of a rejected request, such as body.image or body.ports[0].
export function fieldError(error: Error | null, location: string): string | undefined {
  if (!(error instanceof Problem)) return undefined
  return error.errors?.find(({ location: at = '' }) => at === location || at.startsWith(`${location}.`) || at.startsWith(`${location}[`))?.message
}

// ActionError shows why an action failed, and how to fix the problem.
export function ActionError({ error }: { error: Error | null }) {
  if (!error) return null
  return <span className="error" role="alert">{capitalize(error.message).replace(/\.?$/, '.')} {error instanceof Problem && error.detail}</span>
}
