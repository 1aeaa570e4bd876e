import { kinds } from '../api/kinds'

// sentence returns the first sentence of a text, capitalized and with a final period.
export function sentence(text: string): string {
  const first = firstSentence(text)
  return first && `${capitalize(first)}.`
}

export function capitalize(text: string): string {
  if (/^[\w.-]+\.[a-z]+\//.test(text)) return text // The text starts with a key such as muster.sh/queue.
  return text.charAt(0).toUpperCase() + text.slice(1)
}

// firstSentence returns the first sentence of a text without its period, for use in a table column.
export function firstSentence(text: string): string {
  return (/^(.*?)\.(?=\s+[A-Z0-9]|\s*$)/s.exec(text)?.[1] ?? text).trim()
}

// afterFirstSentence returns the rest of a text after its first sentence.
export function afterFirstSentence(text: string): string {
  const first = firstSentence(text)
  return text.slice(text.indexOf(first) + first.length).replace(/^\.\s*/, '')
}

export function count(n: number, singular: string, plural = `${singular}s`): string {
  return `${n.toLocaleString('en').replaceAll(',', ' ')} ${n === 1 ? singular : plural}`
}

export function ordinal(n: number): string {
  const end = n % 100 > 10 && n % 100 < 14 ? 'th' : (['th', 'st', 'nd', 'rd'][n % 10] ?? 'th')
  return `${n}${end}`
}

// list joins names in the form "a, b and c".
export function list(names: string[]): string {
  if (names.length < 2) return names.join('')
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1) ?? ''}`
}

export function kindName(kind: string): string {
  return kinds.find(({ api }) => api === kind)?.caption ?? kind
}
