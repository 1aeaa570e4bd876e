// Manifest is a Kubernetes object. The form changes only the fields that the user has edited, so all others are kept.
export type Manifest = Record<string, unknown>

export type Path = (string | number)[]

export function get(value: unknown, path: Path): unknown {
  return path.reduce((parent, step) => (parent as Manifest | null | undefined)?.[step], value)
}

// textAt returns a string or number as text, or '' if the manifest has neither at the path.
export function textAt(value: unknown, path: Path): string {
  const found = get(value, path)
  return typeof found === 'string' || typeof found === 'number' ? String(found) : ''
}

export function listAt<T>(value: unknown, path: Path): T[] {
  const found = get(value, path)
  return Array.isArray(found) ? (found as T[]) : []
}

// set changes a manifest in place. An undefined value, an empty string or an empty list removes the field.
export function set(parent: Manifest, [step = '', ...rest]: Path, value: unknown) {
  const isEmpty = value === undefined || value === '' || (Array.isArray(value) && value.length === 0)
  if (rest.length === 0) {
    if (isEmpty) Reflect.deleteProperty(parent, step)
    else parent[step] = value
  } else if (!isEmpty || parent[step]) {
    set((parent[step] ??= typeof rest[0] === 'number' ? [] : {}) as Manifest, rest, value)
  }
}

// isWithin reports whether a field is at or below a path. Both are in dotted form, such as spec.containers.0.image.
export function isWithin(field: string, path: string): boolean {
  return `${field}.`.startsWith(`${path}.`)
}

// plain matches the strings that YAML reads as the same string without quotes.
const plain = /^(?!(y|n|yes|no|on|off|true|false|null)$)[a-z/][\w./@-]*(:[\w./@-]+)*$/i

// scalar returns a value in JSON notation, with escapes for the characters that YAML does not allow or treats as line ends.
function scalar(value: unknown): string {
  if (typeof value === 'string' && plain.test(value)) return value
  return JSON.stringify(value).replace(/[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

function isNested(value: unknown): value is object {
  return typeof value === 'object' && value !== null && Object.keys(value).length > 0
}

function yamlLines(value: unknown): string[] {
  if (!isNested(value)) return [scalar(value)]
  if (Array.isArray(value)) return value.flatMap((item) => yamlLines(item).map((line, i) => (i === 0 ? '- ' : '  ') + line))
  return Object.entries(value).flatMap(([key, field]) => {
    if (!isNested(field)) return [`${scalar(key)}: ${scalar(field)}`]
    return [`${scalar(key)}:`, ...yamlLines(field).map((line) => (Array.isArray(field) ? line : `  ${line}`))]
  })
}

export function toYAML(manifest: Manifest): string {
  return `${yamlLines(manifest).join('\n')}\n`
}
