import { amount } from '../format/amounts'
import { type Container, commandField, environmentField, filesField, helperWords, imageField, resourceFields } from './containerFields'
import { type FormField, argumentsField, byRole, checks, countField, matching, queueField, replacing, splitLines, textField } from './fields'
import { type Manifest, type Path, get, listAt, set, textAt } from './manifest'

// Form lists the fields for one kind of job, by section.
export interface Form {
  job: FormField[]
  program: FormField[]
  resources: FormField[]
}

const queueLabel: Path = ['metadata', 'labels', 'muster.sh/queue']

const volcanoQueue = 'scheduling.volcano.sh/queue-name'

// queueFieldOf edits the queue in the given fields, and in the metadata of the given objects or templates.
const queueFieldOf = (fields: Path[], objects: Path[]) =>
  queueField([...fields, ...objects.map((object) => [...object, ...queueLabel])], objects.map((object) => [...object, 'metadata', 'annotations', volcanoQueue]))

const name = textField('Name', ['metadata', 'name'], {
  hint: 'Leave empty to generate a name.',
  check: matching(/^[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?$/, 'Use up to 63 lowercase letters, digits and dashes, such as train-1.'),
})

const timeLimitAnnotation: Path = ['metadata', 'annotations', 'muster.sh/time-limit']

// timeLimit replaces the given places. A deadline in seconds is also a valid time limit.
const timeLimit = (...places: Path[]) => replacing(textField('Time limit', timeLimitAnnotation, { hint: 'Such as 90m or 1d' }), ...places)

// podTimeLimit returns a field for the deadline of a pod's spec, if the source has a deadline. That deadline starts again for each
// new pod, so the job's time limit cannot replace it.
function podTimeLimit(source: Manifest, pod: Path, unit: string): FormField[] {
  const path = [...pod, 'activeDeadlineSeconds']
  const check = matching(/^[1-9]\d{0,8}$/, 'Enter a number of seconds, or leave the field empty.')
  return textAt(source, path) ? [countField(`Time limit per ${unit}`, path, { hint: 'In seconds. The shorter of the two limits applies.', check })] : []
}

// runtime edits the annotation on the object or template that declares the gang.
const runtime = (...object: Path) =>
  textField('Expected runtime', [...object, 'metadata', 'annotations', 'muster.sh/runtime'], {
    hint: 'At most, such as 20m. A short job can start sooner.',
    check: matching(/^(?=.*[1-9])(\d+(\.\d+)?[dhms])+$/, 'Use a duration such as 20m, 1h30m or 2d.'),
  })

// unlessFixed makes a number of pods read-only if the command of a script contains it.
function unlessFixed(c: Container, field: FormField): FormField {
  return { ...field, read: (m) => (helperWords(m, c).some((word) => word.startsWith('--size=')) ? undefined : field.read(m)) }
}

// podCount also changes the completions and the gang size, if they equal the number of pods. It lowers a gang size that is too large.
// A Job with more completions than pods works through a list of tasks, and runs at most one pod for each task.
function podCount(spec: Path): FormField {
  const parallelism = [...spec, 'parallelism']
  const [completions, gangSize] = [[...spec, 'completions'], [...spec, 'template', 'metadata', 'annotations', 'muster.sh/gang-members']]
  const tasks = (m: Manifest) => Number(textAt(m, completions) || Infinity)
  const read = (m: Manifest) => String(Math.min(Number(textAt(m, parallelism) || 1), tasks(m)))
  const check = (text: string, m: Manifest) =>
    checks.count(text) ?? (tasks(m) > Number(read(m)) && tasks(m) < Number(text) ? `Enter at most ${tasks(m)}, or raise completions in the YAML.` : undefined)
  const write = (m: Manifest, text: string) => {
    const before = read(m)
    if (textAt(m, completions) === before) set(m, completions, Number(text))
    if (textAt(m, gangSize) === before || Number(textAt(m, gangSize)) > Number(text)) set(m, gangSize, text)
    set(m, parallelism, Number(text))
  }
  return countField('Pods', parallelism, { paths: [parallelism, completions], read, write, check, standIn: '1' })
}

const programFields = [imageField, commandField, filesField, environmentField]

// withContainerName adds the container's name to the labels of fields, if the pod has several containers.
function withContainerName(source: Manifest, { pod, index }: Container, fields: FormField[]): FormField[] {
  const containers = listAt<{ name?: string }>(source, [...pod, 'containers'])
  if (containers.length < 2) return fields
  return fields.map((field) => ({ ...field, label: `${field.label.replace(/ per \w+$/, '')} (${containers[index]?.name ?? index + 1})` }))
}

function containerForm(m: Manifest, job: Path): Form {
  const spec = [...job, 'spec']
  const pod = [...spec, 'template', 'spec']
  const containers = Array.from({ length: listAt(m, [...pod, 'containers']).length || 1 }, (_, index) => ({ pod, index }))
  // Uploaded files are mounted only in the first container.
  const programOf = (c: Container) => programFields.filter((field) => c.index === 0 || field !== filesField).map((field) => field(c))
  return {
    job: [name, queueFieldOf([], [[...spec, 'template'], job, []])],
    program: containers.flatMap((c) => withContainerName(m, c, programOf(c))),
    resources: [
      unlessFixed({ pod, index: 0 }, podCount(spec)), ...containers.flatMap((c) => withContainerName(m, c, resourceFields(c, 'pod'))),
      timeLimit([...spec, 'activeDeadlineSeconds'], [...job, ...timeLimitAnnotation]), ...podTimeLimit(m, pod, 'pod'), runtime(...spec, 'template'),
    ],
  }
}

// workerCount also changes the gang size of a TFJob, if it equals the number of all replicas or would exceed that number.
function workerCount(roles: Path, allRoles: string[]): FormField {
  const field = countField('Workers', [...roles, 'Worker', 'replicas'])
  const gangSize = ['spec', 'runPolicy', 'schedulingPolicy', 'minAvailable']
  const replicas = (m: Manifest) => allRoles.reduce((sum, role) => sum + Number(textAt(m, [...roles, role, 'replicas']) || 1), 0)
  const write = (m: Manifest, text: string) => {
    const [size, before] = [Number(textAt(m, gangSize)), replicas(m)]
    field.write(m, text)
    if (size > 0 && (size === before || size > replicas(m))) set(m, gangSize, replicas(m))
  }
  return { ...field, write }
}

function tensorFlowForm(m: Manifest): Form | undefined {
  const roles = ['spec', 'tfReplicaSpecs']
  const containerOf = (role: string): Container => {
    const pod = [...roles, role, 'template', 'spec']
    return { pod, index: listAt<{ name?: string }>(m, [...pod, 'containers']).findIndex((c) => c.name === 'tensorflow') }
  }
  const worker = containerOf('Worker')
  if (worker.index < 0) return undefined
  const allRoles = Object.keys(get(m, roles) as Manifest)
  const others = allRoles.filter((role) => role !== 'Worker' && containerOf(role).index >= 0)
  const templates = allRoles.map((role) => [...roles, role, 'template'])
  return {
    job: [name, queueFieldOf([['spec', 'runPolicy', 'schedulingPolicy', 'queue']], [[], ...templates])],
    program: programFields.flatMap((field) => byRole(m, field(worker), others.map((role) => [role, field(containerOf(role))]))),
    resources: [
      unlessFixed(worker, workerCount(roles, allRoles)), ...withContainerName(m, worker, resourceFields(worker, 'worker')),
      timeLimit(['spec', 'runPolicy', 'activeDeadlineSeconds']),
      ...allRoles.flatMap((role) => podTimeLimit(m, containerOf(role).pod, role)), runtime(),
    ],
  }
}

function sparkFile(spec: Path): FormField {
  const path = [...spec, 'mainApplicationFile']
  const write = (m: Manifest, text: string) => {
    set(m, path, text)
    const type = /\.py$/i.test(text) ? 'Python' : /\.r$/i.test(text) ? 'R' : 'Scala'
    if (type !== 'Scala' || textAt(m, [...spec, 'type']) !== 'Java') set(m, [...spec, 'type'], type)
  }
  return textField('Application file', path, {
    input: 'file', hint: 'Upload a .py, .R or .jar file, or enter a URL. For a file in the image, use local:///PATH.', write, standIn: 'local:///none.py',
  })
}

function sparkDependencies(spec: Path): FormField {
  const lists = ['pyFiles', 'jars', 'files']
  const pathOf = (list: string) => [...spec, 'deps', list]
  const listFor = (url: string) => (/\.(py|zip|egg|whl)$/i.test(url) ? 'pyFiles' : /\.jar$/i.test(url) ? 'jars' : 'files')
  const read = (m: Manifest) => lists.flatMap((list) => listAt<string>(m, pathOf(list))).join('\n')
  const write = (m: Manifest, text: string) => {
    const [before, wanted] = [splitLines(read(m)), splitLines(text)]
    for (const list of lists) {
      const kept = listAt<string>(m, pathOf(list)).filter((url) => wanted.includes(url))
      set(m, pathOf(list), [...kept, ...wanted.filter((url) => !before.includes(url) && listFor(url) === list)])
    }
  }
  return { label: 'Other files', hint: 'Python modules, JARs and data files', input: 'files', paths: lists.map(pathOf), read, write }
}

// sparkImages returns one field for the image of both roles, and a second field if the executors have another image.
function sparkImages(source: Manifest, spec: Path): FormField[] {
  const setting = (key: string) => [...spec, 'sparkConf', `spark.kubernetes.${key}`]
  const common = [[...spec, 'image'], setting('container.image')]
  const placesOf = (role: string) => [[...spec, role, 'image'], setting(`${role}.container.image`)]
  const imageOf = (role: string) => (m: Manifest) => [...placesOf(role), ...common].map((path) => textAt(m, path)).find(Boolean) ?? ''
  const field = (label: string, role: string, path: Path, replaced: Path[]): FormField => ({
    ...replacing(textField(label, path, { input: 'wide', check: checks.image }), ...replaced), paths: [...common, ...placesOf(role)], read: imageOf(role),
  })
  const own = (label: string, role: string) => field(label, role, [...spec, role, 'image'], placesOf(role))
  if (imageOf('driver')(source) !== imageOf('executor')(source)) return [own('Image', 'driver'), own('Image (executors)', 'executor')]
  return [field('Image', 'driver', [...spec, 'image'], [...common, ...placesOf('driver'), ...placesOf('executor')])]
}

// sparkCores removes a separate CPU request, which would take precedence, and raises a limit that is too low.
function sparkCores(spec: Path, role: string): FormField {
  const [request, limit] = [[...spec, role, 'coreRequest'], [...spec, role, 'coreLimit']]
  const field = countField(`CPUs per ${role}`, [...spec, role, 'cores'])
  const requests = [request, [...spec, 'sparkConf', `spark.kubernetes.${role}.request.cores`]]
  const replaced = replacing(field, ...requests)
  const write = (m: Manifest, text: string) => {
    if (textAt(m, limit) && amount(textAt(m, limit)) < Number(text)) set(m, limit, text)
    replaced.write(m, text)
  }
  return { ...replaced, write }
}

// sparkExecutors is read-only with dynamic allocation, where several settings determine the number of executors.
function sparkExecutors(spec: Path): FormField {
  const path = [...spec, 'executor', 'instances']
  const field = replacing(countField('Executors', path), path, [...spec, 'sparkConf', 'spark.executor.instances'])
  const isDynamic = (m: Manifest) => get(m, [...spec, 'dynamicAllocation', 'enabled']) === true || textAt(m, [...spec, 'sparkConf', 'spark.dynamicAllocation.enabled']) === 'true'
  return { ...field, read: (m) => (isDynamic(m) ? undefined : field.read(m)) }
}

function sparkForm(m: Manifest, spec: Path): Form {
  const role = (key: string) => [
    sparkCores(spec, key),
    replacing(textField(`Memory per ${key}`, [...spec, key, 'memory'], { check: checks.memory }), [...spec, key, 'memory'], [...spec, 'sparkConf', `spark.${key}.memory`]),
  ]
  const [driver, conf] = [[...spec, 'driver'], [...spec, 'sparkConf']]
  const queue = queueField([[...spec, 'batchSchedulerOptions', 'queue'], [...driver, 'labels', 'muster.sh/queue'], queueLabel], [
    [...conf, 'spark.kubernetes.driver.label.muster.sh/queue'], [...driver, 'template', ...queueLabel], [...driver, 'annotations', volcanoQueue],
    [...conf, `spark.kubernetes.driver.annotation.${volcanoQueue}`], [...driver, 'template', 'metadata', 'annotations', volcanoQueue],
  ])
  return {
    job: [name, queue],
    program: [
      ...sparkImages(m, spec),
      textField('Spark version', [...spec, 'sparkVersion'], { hint: 'The version in the image' }),
      sparkFile(spec),
      textField('Main class', [...spec, 'mainClass'], { input: 'wide', hint: 'Only for a JAR' }),
      argumentsField([...spec, 'arguments']),
      sparkDependencies(spec),
    ],
    resources: [
      sparkExecutors(spec), ...role('executor'), ...role('driver'), timeLimit([...driver, 'template', 'spec', 'activeDeadlineSeconds']),
      ...podTimeLimit(m, [...spec, 'executor', 'template', 'spec'], 'executor'),
    ],
  }
}

function scheduled(form: Form): Form {
  const times = [textField('Schedule', ['spec', 'schedule'], { hint: 'A cron expression', standIn: '@daily' }), textField('Time zone', ['spec', 'timeZone'])]
  return { ...form, job: [...form.job, ...times] }
}

// formOf returns the form for a manifest, or undefined if the manifest can be edited only as text.
export function formOf(m: Manifest): Form | undefined {
  switch (m.kind) {
    case 'Job': return containerForm(m, [])
    case 'CronJob': return scheduled(containerForm(m, ['spec', 'jobTemplate']))
    case 'SparkApplication': return sparkForm(m, ['spec'])
    case 'ScheduledSparkApplication': return scheduled(sparkForm(m, ['spec', 'template']))
    case 'TFJob': return tensorFlowForm(m)
    default: return undefined
  }
}

export function fieldsOf(form: Form | undefined): FormField[] {
  return form ? [...form.job, ...form.program, ...form.resources] : []
}
