import { type Manifest, type Path, listAt, set, textAt } from './manifest'

// FormField is an input of the form, and its relation to the manifest.
export interface FormField {
  // label also identifies the field.
  label: string
  hint?: string
  // input defaults to one line of text. The text of files has one URL on each line.
  input?: 'wide' | 'lines' | 'queue' | 'file' | 'files'
  // paths are the manifest fields whose errors and template locks apply to this input.
  paths: Path[]
  // read returns undefined if the input cannot represent the manifest's value.
  read: (manifest: Manifest) => string | undefined
  write: (manifest: Manifest, text: string) => void
  // check returns the problem with a text that is not empty.
  check?: (text: string) => string | undefined
  // standIn makes the field required. The start estimate uses this value while the field is empty.
  standIn?: string
}

export const matching = (pattern: RegExp, problem: string) => (text: string) => (pattern.test(text) ? undefined : problem)

export const checks = {
  count: matching(/^[1-9]\d{0,5}$/, 'Enter a whole number, at least 1.'),
  countOrZero: matching(/^\d{1,6}$/, 'Enter a whole number, or 0.'),
  cpu: matching(/^(?=.*[1-9])(\d*\.?\d+|\d+m)$/, 'Enter a number of CPUs, such as 2 or 0.5.'),
  memory: matching(/^(\d+(\.\d+)? *[kmgt]i?b?|\d{7,})$/i, 'Enter a size with a unit, such as 512Mi or 4Gi.'),
  image: matching(/^(?!.*:\/\/)\S+$/, 'Enter an image name without spaces or https://, such as python:3.13.'),
}

export function splitLines(text: string): string[] {
  return text.split('\n').filter((line) => line.trim() !== '')
}

// fileName returns the name under which a job sees the file at a URL.
export function fileName(url: string): string {
  const name = url.slice(url.lastIndexOf('/') + 1)
  try {
    return decodeURIComponent(name)
  } catch {
    return name
  }
}

export function textField(label: string, path: Path, more?: Partial<FormField>): FormField {
  return { label, paths: [path], read: (m) => textAt(m, path), write: (m, text) => set(m, path, text), ...more }
}

export function countField(label: string, path: Path, more?: Partial<FormField>): FormField {
  return textField(label, path, { check: checks.count, write: (m, text) => set(m, path, text === '' ? undefined : Number(text)), ...more })
}

// linesField edits a list of strings with one item on each line.
export function linesField(label: string, path: Path, hint: string): FormField {
  const read = (m: Manifest) => {
    const items = listAt<string>(m, path)
    return items.some((item) => item.includes('\n') || item.trim() === '') ? undefined : items.join('\n')
  }
  return { label, hint, input: 'lines', paths: [path], read, write: (m, text) => set(m, path, splitLines(text)) }
}

// queueField reads the first of several places that can name a queue. It writes the first place and clears the others.
export function queueField(...paths: Path[]): FormField {
  return {
    label: 'Queue', input: 'queue', paths,
    read: (m) => paths.map((path) => textAt(m, path)).find(Boolean) ?? '',
    write: (m, text) => paths.forEach((path, i) => set(m, path, i === 0 ? text : '')),
  }
}

// shared makes a field also change other fields that have the same value, such as the image of each TensorFlow role.
export function shared(field: FormField, others: FormField[]): FormField {
  const write = (m: Manifest, text: string) => {
    for (const same of [field, ...others].filter((f) => f.read(m) === field.read(m))) same.write(m, text)
  }
  return { ...field, write }
}
