import { amount, kubernetesSize, memoryPerGPU } from '../format/amounts'
import { escapeDollars, unescapeDollars } from '../format/command'
import { type FormField, checkFileNames, checks, fileName, hasReference, isOneLine, splitLines, textField } from './fields'
import { type Manifest, type Path, listAt, set, textAt } from './manifest'

// Container locates a container: pod is the path of the pod's spec.
export interface Container {
  pod: Path
  index: number
}

const pathOf = ({ pod, index }: Container, ...rest: Path): Path => [...pod, 'containers', index, ...rest]

export function imageField(c: Container): FormField {
  return textField('Image', pathOf(c, 'image'), { input: 'wide', hint: 'Such as python:3.13', check: checks.image, standIn: 'none' })
}

const quote = (word: string) => (/^[\w./:=@,+-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`)

// usesVariable reports whether Kubernetes may replace a $(NAME) in a word. Names in uppercase count even if they are not
// in env, because Kubernetes and envFrom also set variables.
function usesVariable(word: string, env: Variable[]): boolean {
  return [...word.matchAll(/\$\$|\$\(([^)]*)\)/g)].some(([, name]) => name !== undefined && (/^[A-Z_][A-Z\d_]*$/.test(name) || env.some((v) => v.name === name)))
}

// helperWords returns the words with which Muster's helper starts the command of a script, or an empty list.
export function helperWords(m: Manifest, c: Container): string[] {
  const words = listAt<string>(m, pathOf(c, 'command'))
  return words[0]?.endsWith('/muster-notebook') ? words.slice(0, words.indexOf('--') + 1) : []
}

export function commandField(c: Container): FormField {
  const [command, args] = [pathOf(c, 'command'), pathOf(c, 'args')]
  return {
    label: 'Command', hint: 'Runs in a shell. Leave empty to run the image’s own command.', input: 'lines', paths: [command, args],
    read: (m) => {
      const words = [...listAt<string>(m, command).slice(helperWords(m, c).length), ...listAt<string>(m, args)]
      if (listAt(m, command).length === 0 && words.length > 0) return undefined // The arguments belong to the image's entrypoint.
      if (words.some((word) => usesVariable(word, listAt(m, pathOf(c, 'env'))))) return undefined // A shell would run $(NAME) as a command.
      const texts = words.map(unescapeDollars)
      return texts.length === 3 && texts[0] === 'sh' && texts[1] === '-c' ? texts[2] : texts.map(quote).join(' ')
    },
    write: (m, text) => {
      set(m, command, [...helperWords(m, c), ...(text ? ['sh', '-c', escapeDollars(text)] : [])])
      set(m, args, undefined)
    },
  }
}

interface Variable {
  name: string
  value?: string
  valueFrom?: unknown
}

const fitsOnALine = ({ value = '', valueFrom }: Variable) => !valueFrom && isOneLine(value)

// isEditable reports whether the order of the variables has no effect, so that lines of literal text can represent them.
const isEditable = (all: Variable[]) => new Set(all.map(({ name }) => name)).size === all.length && !all.some(({ value = '' }) => hasReference(value))

// parseVariables returns the names and values in lines of the form NAME=value.
export function parseVariables(text: string): [string, string][] {
  return splitLines(text).map((line) => [line.slice(0, line.indexOf('=')).trim(), line.slice(line.indexOf('=') + 1)])
}

export function environmentField(c: Container): FormField {
  const path = pathOf(c, 'env')
  return {
    label: 'Environment variables', hint: 'One NAME=value on each line. Variables with valueFrom, several lines or outer spaces are hidden and kept.', input: 'lines', paths: [path],
    read: (m) => {
      const stored = listAt<Variable>(m, path)
      return isEditable(stored) ? stored.filter(fitsOnALine).map(({ name, value = '' }) => `${name}=${unescapeDollars(value)}`).join('\n') : undefined
    },
    write: (m, text) => {
      const typed = parseVariables(text).map(([name, value]) => ({ name, value: escapeDollars(value) }))
      set(m, path, [...listAt<Variable>(m, path).filter((v) => !fitsOnALine(v) && !typed.some(({ name }) => name === v.name)), ...typed])
    },
    check: (text) => {
      const invalid = splitLines(text).find((line) => !/^\s*[\w.-]+\s*=/.test(line))
      return invalid && `Write “${invalid.slice(0, 40)}” as NAME=value.`
    },
  }
}

// resourceField edits a request. A limit that equals the request changes with it, and a limit that is too low is raised.
// The field is read-only if the pod's own resources take precedence.
function resourceField(c: Container, label: string, resource: string, check: (text: string) => string | undefined): FormField {
  const [request, limit] = [pathOf(c, 'resources', 'requests', resource), pathOf(c, 'resources', 'limits', resource)]
  const isSetForPod = (m: Manifest) => ['requests', 'limits'].some((list) => textAt(m, [...c.pod, 'resources', list, resource]))
  const read = (m: Manifest) => (isSetForPod(m) ? undefined : textAt(m, request) || textAt(m, limit))
  const write = (m: Manifest, text: string) => {
    const [wanted, most] = [text === '0' ? '' : text, textAt(m, limit)]
    if (most === read(m) || (most && amount(most) < amount(resource === 'memory' ? kubernetesSize(wanted) : wanted))) set(m, limit, wanted)
    set(m, request, wanted)
  }
  return { label, paths: [request, limit], read, write, check }
}

export function resourceFields(c: Container, unit: string): FormField[] {
  return [
    resourceField(c, `CPUs per ${unit}`, 'cpu', checks.cpu),
    resourceField(c, `Memory per ${unit}`, 'memory', checks.memory),
    resourceField(c, `GPUs per ${unit}`, 'nvidia.com/gpu', checks.countOrZero),
    { ...resourceField(c, 'GPU memory', memoryPerGPU, checks.memory), hint: 'On each GPU, such as 10Gi. Leave empty for whole GPUs.' },
  ]
}

interface Named {
  name?: string
  command?: string[]
}

const [volume, directory, downloader] = ['uploaded-files', '/files', 'download-file-']
const mount = { name: volume, mountPath: directory }
const downloadResources = { cpu: '100m', memory: '32Mi' }
const isDownloader = ({ name = '' }: Named) => name.startsWith(downloader)

// filesField adds an init container for each file, which downloads the file into a volume.
export function filesField(c: Container): FormField {
  const [initContainers, volumes, mounts] = [[...c.pod, 'initContainers'], [...c.pod, 'volumes'], pathOf(c, 'volumeMounts')]
  const write = (m: Manifest, text: string) => {
    const downloaders = splitLines(text).map((url, i) => ({
      name: `${downloader}${i}`, image: 'busybox:1.37', command: ['wget', '-O', escapeDollars(`${directory}/${fileName(url)}`), url], volumeMounts: [{ ...mount }],
      resources: { requests: downloadResources, limits: downloadResources },
    }))
    const others = (path: Path) => listAt<Named>(m, path).filter((item) => item.name !== volume && !isDownloader(item))
    set(m, initContainers, [...downloaders, ...others(initContainers)])
    set(m, volumes, [...others(volumes), ...(text ? [{ name: volume, emptyDir: {} }] : [])])
    set(m, mounts, [...others(mounts), ...(text ? [{ ...mount }] : [])])
  }
  const read = (m: Manifest) => listAt<Named>(m, initContainers).filter(isDownloader).map(({ command }) => command?.at(-1)).join('\n')
  return { label: 'Files', hint: `Each pod finds these files in ${directory}.`, input: 'files', paths: [initContainers, volumes, mounts], read, write, check: checkFileNames }
}
