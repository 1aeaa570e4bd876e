// Argument is a group of words that belong together, such as a flag and its value.
export type Argument = (string | number)[]

// plain matches the words that no shell interprets.
const plain = /^[A-Za-z0-9_./:+,-]+$/

// commandLine appends arguments to a command, and leaves out each argument that has an empty or unsafe word. Values can
// come from a link from another user. Quoting is not enough: shells differ, and terminals act on control characters.
export function commandLine(command: string, args: Argument[]): string {
  return [command, ...args.filter((words) => words.every((word) => plain.test(String(word)))).flat()].join(' ')
}

// displayCommand shows the command of a container, and quotes the words that a shell would split or interpret.
export function displayCommand(words: string[]): string {
  return words.map((word) => (/^[\w./:+=,@%-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)).join(' ')
}

// Kubernetes expands a container's command and variables: $(NAME) becomes the value of a variable, and $$ becomes $.

// escapeDollars returns the word that Kubernetes expands to the given text. If the text is an edit of stored words, their
// references to variables remain references.
export function escapeDollars(text: string, stored: string[] = []): string {
  const references = stored.flatMap((word) => word.match(/\$\$|\$\([^$)]*\)/g) ?? [])
  return text.replace(/\$\([^$)]*\)|\$(?=[$(])/g, (match) => (references.includes(match) ? match : `$${match}`))
}

// unescapeDollars reverses escapeDollars.
export function unescapeDollars(word: string): string {
  return word.replaceAll('$$', () => '$')
}
