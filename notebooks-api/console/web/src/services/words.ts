// joinWords formats a command so that splitWords returns the same arguments.
export function joinWords(words: string[]): string {
  return words.map((word) => (/^[^\s'"\\]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)).join(' ')
}

const part = String.raw`[^\s'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\.)*"`

// splitWords splits a command at spaces, except inside quotes, as a shell does. It expands nothing, and returns
// undefined if a quote is not closed.
export function splitWords(text: string): string[] | undefined {
  const word = new RegExp(`(?:${part})+`, 'gs')
  const joined = text.replaceAll(' \\\n', ' ')
  if (joined.replace(word, '').trim()) return undefined
  return joined.match(word)?.map((quoted) => quoted.replace(new RegExp(part, 'gs'), unquote)) ?? []
}

function unquote(text: string): string {
  if (text.startsWith("'")) return text.slice(1, -1)
  if (text.startsWith('"')) return text.slice(1, -1).replace(/\\(["\\$`])/g, '$1')
  return text.replace(/^\\/, '')
}
