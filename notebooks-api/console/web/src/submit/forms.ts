import { type Container, commandField, environmentField, filesField, imageField, resourceFields } from './containerFields'
import { type FormField, checks, countField, linesField, matching, queueField, shared, splitLines, textField } from './fields'
import { type Manifest, type Path, get, listAt, set, textAt } from './manifest'

// Form lists the fields for one kind of job, by section.
export interface Form {
  job: FormField[]
  program: FormField[]
  resources: FormField[]
}

const queueLabel: Path = ['metadata', 'labels', 'muster.sh/queue']

const name = textField('Name', ['metadata', 'name'], {
  hint: 'Leave empty to generate a name.',
  check: matching(/^[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?$/, 'Use up to 63 lowercase letters, digits and dashes, such as train-1.'),
})

const timeLimit = textField('Time limit', ['metadata', 'annotations', 'muster.sh/time-limit'], { hint: 'Such as 90m or 1d' })

// podCount also changes the completions and the gang size, if they equal the number of pods. It lowers a gang size that is too large.
function podCount(spec: Path): FormField {
  const parallelism = [...spec, 'parallelism']
  const [completions, gangSize] = [[...spec, 'completions'], [...spec, 'template', 'metadata', 'annotations', 'muster.sh/gang-members']]
  const read = (m: Manifest) => textAt(m, parallelism) || '1'
  const write = (m: Manifest, text: string) => {
    if (textAt(m, completions) === read(m)) set(m, completions, Number(text))
    if (textAt(m, gangSize) === read(m) || Number(textAt(m, gangSize)) > Number(text)) set(m, gangSize, text)
    set(m, parallelism, Number(text))
  }
  return countField('Pods', parallelism, { paths: [parallelism, completions], read, write, standIn: '1' })
}

const programFields = [imageField, commandField, filesField, environmentField]

function containerForm(job: Path): Form {
  const spec = [...job, 'spec']
  const container = { pod: [...spec, 'template', 'spec'], index: 0 }
  return {
    job: [name, queueField([...spec, 'template', ...queueLabel], [...job, ...queueLabel], queueLabel)],
    program: programFields.map((field) => field(container)),
    resources: [podCount(spec), ...resourceFields(container, 'pod'), timeLimit],
  }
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
  const others = allRoles.filter((role) => role !== 'Worker').map(containerOf).filter(({ index }) => index >= 0)
  const queueLabels = allRoles.map((role) => [...roles, role, 'template', ...queueLabel])
  return {
    job: [name, queueField(['spec', 'runPolicy', 'schedulingPolicy', 'queue'], queueLabel, ...queueLabels)],
    program: programFields.map((field) => shared(field(worker), others.map(field))),
    resources: [countField('Workers', [...roles, 'Worker', 'replicas']), ...resourceFields(worker, 'worker'), timeLimit],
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

function sparkForm(spec: Path): Form {
  const role = (key: string) => [
    countField(`CPUs per ${key}`, [...spec, key, 'cores']),
    textField(`Memory per ${key}`, [...spec, key, 'memory'], { check: checks.memory }),
  ]
  return {
    job: [name, queueField([...spec, 'batchSchedulerOptions', 'queue'], [...spec, 'driver', 'labels', 'muster.sh/queue'], queueLabel)],
    program: [
      textField('Image', [...spec, 'image'], { input: 'wide', check: checks.image }),
      textField('Spark version', [...spec, 'sparkVersion'], { hint: 'The version in the image' }),
      sparkFile(spec),
      textField('Main class', [...spec, 'mainClass'], { input: 'wide', hint: 'Only for a JAR' }),
      linesField('Arguments', [...spec, 'arguments'], 'One argument on each line'),
      sparkDependencies(spec),
    ],
    resources: [countField('Executors', [...spec, 'executor', 'instances']), ...role('executor'), ...role('driver'), timeLimit],
  }
}

function scheduled(form: Form): Form {
  const times = [textField('Schedule', ['spec', 'schedule'], { hint: 'A cron expression', standIn: '@daily' }), textField('Time zone', ['spec', 'timeZone'])]
  return { ...form, job: [...form.job, ...times] }
}

// formOf returns the form for a manifest, or undefined if the manifest can be edited only as text.
export function formOf(m: Manifest): Form | undefined {
  switch (m.kind) {
    case 'Job': return containerForm([])
    case 'CronJob': return scheduled(containerForm(['spec', 'jobTemplate']))
    case 'SparkApplication': return sparkForm(['spec'])
    case 'ScheduledSparkApplication': return scheduled(sparkForm(['spec', 'template']))
    case 'TFJob': return tensorFlowForm(m)
    default: return undefined
  }
}

export function fieldsOf(form: Form | undefined): FormField[] {
  return form ? [...form.job, ...form.program, ...form.resources] : []
}
