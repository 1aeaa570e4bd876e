import { api, dataOf } from '../api/client'
import { parseVariables } from './containerFields'
import { applyEdits } from './draft'
import { fieldsOf, formOf } from './forms'
import type { Manifest } from './manifest'

// ScriptInput maps the labels of the container form to their text.
export type ScriptInput = Record<string, string>

// scriptLabels maps the fields of a script to the labels of the form.
export const scriptLabels = {
  name: 'Name', queue: 'Queue', image: 'Image', command: 'Command', env: 'Environment variables',
  nodes: 'Pods', cpus: 'CPUs per pod', memory: 'Memory per pod', gpus: 'GPUs per pod', runtime: 'Expected runtime',
} as const

// buildScript returns the job that the server builds, as for muster submit script. It then adds the inputs that a script lacks.
export async function buildScript(input: ScriptInput, signal: AbortSignal | null = null, warn?: (warnings: string[]) => void): Promise<Manifest> {
  const text = (field: keyof typeof scriptLabels) => input[scriptLabels[field]]?.trim() ?? ''
  const body = {
    name: text('name'), queue: text('queue'), image: text('image'), cpus: text('cpus'), memory: text('memory'), runtime: text('runtime'),
    nodes: Number(text('nodes')), gpus: Number(text('gpus')),
    command: text('command') ? ['sh', '-c', text('command')] : [],
    env: Object.fromEntries(parseVariables(text('env'))),
  }
  const { manifest, warnings } = dataOf(await api.POST('/v1/scripts:build', { body, signal }))
  warn?.(warnings ?? [])
  const built: string[] = Object.values(scriptLabels)
  return applyEdits(manifest, fieldsOf(formOf(manifest)).filter(({ label }) => !built.includes(label)), input)
}
