// These tests check how the form changes a manifest. They need neither a browser nor a server.

import { expect, test } from '@playwright/test'

import type { Gang, Job } from '../src/api/client'
import { amount, describeAmounts, resourcesIn, sizeNote, withUnit } from '../src/format/amounts'
import { summarizeJob } from '../src/job/summary'
import type { Service } from '../src/services/queries'
import { changeOf, valuesOf } from '../src/services/values'
import { blank } from '../src/submit/blank'
import { applyEdits, inspect } from '../src/submit/draft'
import { addFiles } from '../src/submit/fields'
import { fieldsOf, formOf } from '../src/submit/forms'
import { type Manifest, get, set } from '../src/submit/manifest'
import { logsLink } from '../src/workload/logsLink'

const pathOf = (text: string) => text.split(' ').map((step) => (/^\d+$/.test(step) ? Number(step) : step))

// manifestOf returns a copy of a manifest with more fields. The steps of a path are separated by spaces.
function manifestOf(base: Manifest, fields: Record<string, unknown> = {}): Manifest {
  const manifest = structuredClone(base)
  for (const [path, value] of Object.entries(fields)) set(manifest, pathOf(path), value)
  return manifest
}

const edit = (m: Manifest, edits: Record<string, string>) => applyEdits(m, fieldsOf(formOf(m)), edits)
const shown = (m: Manifest, label: string) => fieldsOf(formOf(m)).find((field) => field.label === label)?.read(m)
const problems = (m: Manifest, edits: Record<string, string>) => inspect(m, fieldsOf(formOf(m)), edits).invalid

const { container, spark, tensorflow } = blank
const cronJob = { kind: 'CronJob', spec: { jobTemplate: { spec: container.spec } } }
const sparkSchedule = { kind: 'ScheduledSparkApplication', spec: { template: spark.spec } }

const overrides: [Manifest, string, string, unknown, string][] = [
  [cronJob, 'Time limit', 'spec jobTemplate metadata annotations muster.sh/time-limit', '1h', '2h'],
  [cronJob, 'Time limit', 'spec jobTemplate spec activeDeadlineSeconds', 60, '2h'],
  [container, 'Time limit', 'spec activeDeadlineSeconds', 60, '2h'],
  [tensorflow, 'Time limit', 'spec runPolicy activeDeadlineSeconds', 60, '2h'],
  [spark, 'Time limit', 'spec driver template spec activeDeadlineSeconds', 60, '2h'],
  [container, 'Queue', 'spec template metadata annotations scheduling.volcano.sh/queue-name', 'old', ''],
  [spark, 'Queue', 'spec sparkConf spark.kubernetes.driver.label.muster.sh/queue', 'old', ''],
  [spark, 'Image', 'spec driver image', 'old', 'new'],
  [sparkSchedule, 'CPUs per executor', 'spec template executor coreRequest', '500m', '4'],
]

for (const [base, label, path, old, typed] of overrides) {
  test(`${label} of a ${String(base.kind)} replaces ${path}`, () => {
    const original = manifestOf(base, { [path]: old })
    expect(shown(original, label)).toBe(String(old))
    const edited = edit(original, { [label]: typed })
    expect(shown(edited, label)).toBe(typed)
    expect(get(edited, pathOf(path))).not.toBe(old)
    expect(edit(original, {})).toEqual(original)
  })
}

const podDeadlines: [Manifest, string, string][] = [
  [container, 'pod', 'spec template spec'],
  [cronJob, 'pod', 'spec jobTemplate spec template spec'],
  [tensorflow, 'Worker', 'spec tfReplicaSpecs Worker template spec'],
  [spark, 'executor', 'spec executor template spec'],
]

for (const [base, unit, pod] of podDeadlines) {
  test(`a ${String(base.kind)} shows the deadline of its pods`, () => {
    const [label, path] = [`Time limit per ${unit}`, `${pod} activeDeadlineSeconds`]
    const original = manifestOf(base, { [path]: 10 })
    expect([shown(base, label), shown(original, label)]).toEqual([undefined, '10'])
    expect(['7200', ''].map((text) => get(edit(original, { [label]: text }), pathOf(path)))).toEqual([7200, undefined])
  })
}

test('each container has its own fields, and the resources of the pod take precedence', () => {
  const pod = 'spec template spec'
  const original = manifestOf(container, { [`${pod} containers`]: [{ name: 'side', image: 'a' }, { name: 'main', image: 'b' }] })
  expect(get(edit(original, { 'Image (main)': 'c', 'CPUs (side)': '2' }), pathOf(`${pod} containers`)))
    .toMatchObject([{ name: 'side', image: 'a', resources: { requests: { cpu: '2' } } }, { name: 'main', image: 'c' }])
  expect(shown(manifestOf(container, { [`${pod} resources requests cpu`]: '1' }), 'CPUs per pod')).toBeUndefined()
})

test('the settings that depend on a count follow it', () => {
  expect(edit(manifestOf(container, { 'spec parallelism': 4, 'spec completions': 2 }), { Pods: '8' }).spec).toMatchObject({ parallelism: 8, completions: 8 })
  expect(problems(manifestOf(container, { 'spec completions': 5 }), { Pods: '8' }).Pods).toContain('at most 5')
  const gangSize = 'spec runPolicy schedulingPolicy minAvailable'
  expect(get(edit(manifestOf(tensorflow, { [gangSize]: 2 }), { Workers: '4' }), pathOf(gangSize))).toBe(4)
  expect(shown(manifestOf(spark, { 'spec dynamicAllocation enabled': true }), 'Executors')).toBeUndefined()
})

test('the shell gets a command as it was typed', () => {
  const command = 'spec template spec containers 0 command'
  const typed = 'echo $$ $(HOME) $$(date) $HOME $'
  const edited = edit(container, { Command: typed })
  expect(get(edited, pathOf(command))).toEqual(['sh', '-c', 'echo $$$ $$(HOME) $$$$(date) $HOME $'])
  expect(shown(edited, 'Command')).toBe(typed)
  expect(shown(manifestOf(container, { [command]: ['sh', '-c', 'echo $(date)'] }), 'Command')).toBe('echo $(date)')
  expect(shown(manifestOf(container, { [command]: ['train', '$(RANK)'] }), 'Command')).toBeUndefined()
})

test('variables and arguments arrive as they were typed, and the stored references of a service remain', () => {
  const [stored, typed, escaped] = ['$(HOST):80', '$(HOST):81 pa$$word $(PORT)', '$(HOST):81 pa$$$word $$(PORT)']
  const env = 'spec template spec containers 0 env'
  const job = edit(container, { 'Environment variables': `URL=${typed}` })
  expect(get(job, pathOf(env))).toEqual([{ name: 'URL', value: `$${escaped}` }])
  expect(shown(job, 'Environment variables')).toBe(`URL=${typed}`)

  const application = edit(spark, { Arguments: typed })
  expect(get(application, pathOf('spec arguments'))).toEqual([`$${escaped}`])
  expect(shown(application, 'Arguments')).toBe(typed)

  const valuesWith = (word: string) => valuesOf({ settings: { command: ['serve', word] } } as Service)
  expect(changeOf(valuesWith(stored), { ...valuesWith(stored), command: `serve '${typed}'` }).command).toEqual(['serve', escaped])
  expect(valuesWith(escaped).command).toBe(`serve '${typed}'`)
})

test('files with the same name in the pod are refused', () => {
  const urlOf = (name: string, digit: string) => `http://api/artifacts/a/${digit.repeat(64)}/signature/${Buffer.from(name).toString('base64url')}/__.py`
  const [first, second, newer] = [urlOf('训练.py', '0'), urlOf('模型.py', '1'), urlOf('训练.py', '2')]
  expect(problems(container, { Files: addFiles(first, [second]) }).Files).toContain('“训练.py” and “模型.py”')
  expect(addFiles(first, [newer])).toBe(newer)
})

test('amounts of CPUs are decimal numbers', () => {
  expect(['500m', '1', '1000m', '2'].map((cpu) => describeAmounts({ cpu }))).toEqual(['0.5 CPUs', '1 CPU', '1 CPU', '2 CPUs'])
  expect([1, 2].map((n) => withUnit({ name: 'CPUs', show: String }, n))).toEqual(['1 CPU', '2 CPUs'])
})

test('amounts are rounded as in the CLI', () => {
  const show = (cpu: string) => resourcesIn(['cpu'])[0]?.show(amount(cpu))
  expect(['2650m', '2666m', '250m', '2750m', '150m', '1999m', '1200'].map(show)).toEqual(['2.6', '2.7', '0.2', '2.8', '0.1', '2', '1 200'])
  expect(show('20m')).toBe('0.02')
})

test('a size that the server rewrites has a note', () => {
  for (const [typed, size] of Object.entries({ '512m': '512Mi', '4g': '4Gi', '4gb': '4Gi', '4GB': '4G', '2 GiB': '2Gi', '1.5 G': '1.5Gi', '2000KB': '2000k' })) {
    expect(sizeNote(typed)).toBe(`“${typed}” is taken as ${size}.`)
  }
  for (const typed of ['', '4', '512Mi', '4G', '1288490188800m', 'much']) expect(sizeNote(typed)).toBeUndefined()
})

test('the headline of a job that waits again names its eviction', () => {
  const gang = { verdict: { cause: 'WaitingForCapacity', message: 'waiting for capacity' } } as Gang
  const detailAfter = (...states: string[]) => {
    const job = { state: 'Queued', message: 'pod a was preempted by urgent', history: states.map((state) => ({ state })) } as Job
    return summarizeJob(job, gang, null, new Date()).detail
  }
  expect(detailAfter('Queued', 'Running', 'Queued')).toContain('preempted by urgent')
  expect(detailAfter('Queued', 'Running', 'Suspended', 'Queued')).not.toContain('waits again')
})

test('lists that literal lines cannot represent are read-only', () => {
  const [path, a] = ['spec template spec containers 0 env', { name: 'A', value: '1' }]
  for (const other of [a, { name: 'B', value: '$(A)' }, { name: 'B', value: '$$$(A)\nx' }]) {
    expect(shown(manifestOf(container, { [path]: [a, other] }), 'Environment variables')).toBeUndefined()
  }
  for (const argument of ['$(A)', ' ', 'a ', 'a\rb']) expect(shown(manifestOf(spark, { 'spec arguments': [argument] }), 'Arguments')).toBeUndefined()
})

test('a role with another value has its own field', () => {
  const chief = 'spec tfReplicaSpecs Chief template spec containers'
  const original = manifestOf(tensorflow, { [chief]: [{ name: 'tensorflow', command: ['lead'] }] })
  expect(shown(original, 'Command (Chief)')).toBe('lead')
  expect(get(edit(original, { Image: 'new', Command: 'a', 'Command (Chief)': 'b' }), pathOf(chief))).toMatchObject([{ image: 'new', command: ['sh', '-c', 'b'] }])
  expect(shown(edit(manifestOf(spark, { 'spec executor image': 'gpu' }), { Image: 'new' }), 'Image (executors)')).toBe('gpu')
})

test('a limit is raised to a larger request', () => {
  const limit = 'spec template spec containers 0 resources limits memory'
  for (const [request, want] of [['4Gi', '4Gi'], ['3000m', '3000m'], ['512Mi', '2Gi']] as const) {
    expect(get(edit(manifestOf(container, { [limit]: '2Gi' }), { 'Memory per pod': request }), pathOf(limit))).toBe(want)
  }
})

test('the GPU share of a clone can be changed and removed, and fractions of GPUs are not rounded', () => {
  const clone = manifestOf(container, { 'spec template spec containers 0 resources limits muster.sh/memory-per-gpu': '10Gi' })
  expect(shown(clone, 'GPU memory')).toBe('10Gi')
  expect(shown(edit(clone, { 'GPU memory': '5Gi' }), 'GPU memory')).toBe('5Gi')
  expect(edit(clone, { 'GPU memory': '' })).toEqual(container)
  expect(describeAmounts({ 'nvidia.com/gpu': '250m', 'muster.sh/gpu-memory': '10Gi' })).toBe('0.25 GPUs, 10 GiB of GPU memory')
})

test('the link to the log of a failed pod selects the container that failed', () => {
  expect(logsLink({ role: 'w', cause: 'ProgramFailed', failedContainer: 'b' })).toBe('?tab=logs&role=w&container=b')
  expect(logsLink({ role: 'w', failedContainer: 'b' })).toBe('?tab=logs&role=w')
})
