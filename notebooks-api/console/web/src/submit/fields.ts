import { escapeDollars, unescapeDollars } from '../format/command'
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
  // check returns the problem with a text that is not empty. manifest does not contain the user's changes.
  check?: (text: string, manifest: Manifest) => string | undefined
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

// uploadedName returns the name that a file had when it was uploaded. A job sees "_" for each comma and each character
// that is not ASCII.
export function uploadedName(url: string): string {
  const encoded = /\/artifacts\/[^/]+\/[0-9a-f]{64}\/[^/]+\/([\w-]+)\/[^/]+$/.exec(url)?.[1]
  if (!encoded) return fileName(url)
  try {
    return new TextDecoder().decode(Uint8Array.from(atob(encoded.replaceAll('-', '+').replaceAll('_', '/')), (c) => c.charCodeAt(0)))
  } catch {
    return fileName(url)
  }
}

// addFiles adds URLs to the text of a list of files. A new file replaces a file that was uploaded under the same name.
export function addFiles(text: string, added: string[]): string {
  return [...splitLines(text).filter((url) => !added.map(uploadedName).includes(uploadedName(url))), ...added].join('\n')
}

// checkFileNames returns the problem with a list of files in which one file would replace another file in the pod.
export function checkFileNames(text: string): string | undefined {
  const taken = new Map<string, string>()
  for (const second of new Set(splitLines(text))) {
    const name = fileName(second)
    const first = taken.get(name)
    taken.set(name, second)
    if (first) return `“${uploadedName(first)}” and “${uploadedName(second)}” would both be named “${name}” in the pod. Remove one file, and upload it under another name.`
  }
  return undefined
}

export function textField(label: string, path: Path, more?: Partial<FormField>): FormField {
  return { label, paths: [path], read: (m) => textAt(m, path), write: (m, text) => set(m, path, text), ...more }
}

export function countField(label: string, path: Path, more?: Partial<FormField>): FormField {
  return textField(label, path, { check: checks.count, write: (m, text) => set(m, path, text === '' ? undefined : Number(text)), ...more })
}

// hasReference reports whether a stored text contains a $(NAME), which an input for literal text cannot represent.
export const hasReference = (text: string) => text.replaceAll('$$', '').includes('$(')

// isOneLine reports whether a text stays the same as a line of an input, whose content is trimmed.
export const isOneLine = (text: string) => !/[\r\n]/.test(text) && text === text.trim()

// argumentsField edits a container's arguments, with one argument on each line.
export function argumentsField(path: Path): FormField {
  const read = (m: Manifest) => {
    const items = listAt<string>(m, path)
    return items.some((item) => item === '' || !isOneLine(item) || hasReference(item)) ? undefined : items.map(unescapeDollars).join('\n')
  }
  const write = (m: Manifest, text: string) => set(m, path, splitLines(text).map((line) => escapeDollars(line)))
  return { label: 'Arguments', hint: 'One argument on each line', input: 'lines', paths: [path], read, write }
}

// queueField reads the first of several places that can name a queue. It writes the first place and clears the others.
// A template's lock on one of the rare places does not lock the field.
export function queueField(paths: Path[], rare: Path[]): FormField {
  const places = [...paths, ...rare]
  return {
    label: 'Queue', input: 'queue', paths,
    read: (m) => places.map((path) => textAt(m, path)).find(Boolean) ?? '',
    write: (m, text) => places.forEach((path, i) => set(m, path, i === 0 ? text : '')),
  }
}

// replacing makes a field replace other places for the same setting, which could otherwise take precedence. The
// field shows the first of those places that is set.
export function replacing(field: FormField, ...places: Path[]): FormField {
  return {
    ...field,
    read: (m) => places.map((path) => textAt(m, path)).find(Boolean) ?? field.read(m),
    write: (m, text) => {
      for (const path of places) set(m, path, undefined)
      field.write(m, text)
    },
  }
}

// byRole returns the fields for a setting that several roles have. The first field also changes the roles that have the same
// value in the source manifest. Each other role gets its own field.
export function byRole(source: Manifest, field: FormField, roles: [string, FormField][]): FormField[] {
  const isSame = ([, other]: [string, FormField]) => other.read(source) === field.read(source)
  const write = (m: Manifest, text: string) => {
    field.write(m, text)
    for (const [, same] of roles.filter(isSame)) same.write(m, text)
  }
  return [{ ...field, write }, ...roles.filter((role) => !isSame(role)).map(([role, own]) => ({ ...own, label: `${own.label} (${role})` }))]
}
