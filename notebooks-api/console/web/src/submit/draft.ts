import type { Problem } from '../api/client'
import type { FormField } from './fields'
import { type Manifest, isWithin, set } from './manifest'

// Source is the manifest that the user starts from.
export interface Source {
  manifest?: Manifest
  // isScript is true if the server builds the job from the inputs. The manifest then holds only their defaults.
  isScript?: boolean
  // template is set if the server must enforce a template's locked fields.
  template?: { name: string; locked: string[] }
}

// Draft holds the user's input.
export interface Draft {
  // edits maps the labels of the changed fields to their text.
  edits: Record<string, string>
  // text is set while the user edits the manifest as text.
  text?: string | undefined
}

// Errors maps the labels of inputs to their problems.
export type Errors = Record<string, string | undefined>

// applyEdits returns a copy of a manifest with the user's changes. The request, not the manifest, names the namespace.
export function applyEdits(source: Manifest, fields: FormField[], edits: Draft['edits']): Manifest {
  const manifest = structuredClone(source)
  set(manifest, ['metadata', 'namespace'], undefined)
  for (const field of fields) {
    const text = edits[field.label]
    if (text !== undefined && text !== field.read(source)) field.write(manifest, text.trim())
  }
  return manifest
}

// inspect checks the fields without a request. It returns the invalid fields, and stand-ins for the empty required fields.
export function inspect(source: Manifest, fields: FormField[], edits: Draft['edits']) {
  const invalid: Errors = {}
  const standIns: Draft['edits'] = {}
  for (const { label, read, check, standIn } of fields) {
    const text = (edits[label] ?? read(source))?.trim()
    const problem = text && label in edits ? check?.(text, source) : undefined
    if (problem) invalid[label] = problem
    if (text === '' && standIn) standIns[label] = standIn
  }
  return { invalid, standIns }
}

export function isLocked({ paths }: FormField, { template }: Source): boolean {
  return paths.some((path) => template?.locked.some((locked) => isWithin(path.join('.'), locked)))
}

// locate assigns the invalid parts of a rejected request to the inputs of the form.
// aliases maps further locations to labels.
export function locate(problem: Problem | undefined, fields: FormField[], aliases: Errors): Errors {
  const errors: Errors = {}
  for (const { location = '', message } of problem?.errors ?? []) {
    const path = location.replace(/^body\./, '').replace(/\[(.*?)\]/g, '.$1')
    // The server wraps the job in a schedule if the request has a cron expression.
    const candidates = [path, path.replace(/^spec\.jobTemplate\./, ''), path.replace(/^spec\.template\./, 'spec.')]
    const field = fields.find(({ paths }) => paths.some((own) => candidates.some((candidate) => isWithin(candidate, own.join('.')))))
    const label = field?.label ?? { ...aliases, 'query.schedule': 'Schedule', 'metadata.namespace': 'Namespace' }[path]
    if (label) errors[label] ??= message
  }
  return errors
}
