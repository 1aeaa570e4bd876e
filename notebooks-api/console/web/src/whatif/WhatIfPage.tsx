import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useSearchParams } from 'react-router'

import type { Forecast } from '../api/client'
import { usePermissions } from '../api/permissions'
import { me } from '../api/queries'
import type { Argument } from '../format/command'
import { count } from '../format/text'
import { useNow } from '../format/time'
import { useDebounced } from '../ui/debounce'
import { Failed, Loading, Note } from '../ui/states'
import { Terminal } from '../ui/Terminal'
import { FlavorsInput } from './FlavorsInput'
import { shortTime, startTimeOf, summarizeForecast } from './forecast'
import { type Question, fetchForecast, shapes } from './question'

const defaultQuestion: Question = { workers: 10, gpus: 0, gpuMemory: 0, cpus: 4, memory: 16, queue: '', namespace: '', flavors: '' }

// WhatIfPage estimates when a hypothetical job would start. The inputs are stored in the URL.
export default function WhatIfPage() {
  const caller = useQuery(me)
  const namespaces = caller.data?.namespaces ?? []
  return (
    <>
      <title>What if · Muster</title>
      {caller.data && namespaces.length > 0 ? <Estimate namespaces={namespaces} home={caller.data.namespace} /> : (
        <>
          <h1 className="headline">When would a job start?</h1>
          <Failed of={caller} />
          {caller.isPending && <Loading label="your namespaces" />}
          {caller.data && <Note title="Estimates are for users who may submit jobs"><p>You cannot submit jobs in any namespace. Ask an administrator for the role edit.</p></Note>}
        </>
      )}
    </>
  )
}

function Estimate({ namespaces, home }: { namespaces: string[]; home: string }) {
  const [question, change] = useQuestion(namespaces, home)
  const debounced = useDebounced(question)
  const forecast = useQuery({ queryKey: ['what-if', debounced], queryFn: ({ signal }) => fetchForecast(debounced, signal), placeholderData: keepPreviousData, refetchInterval: 15_000 })
  const now = useNow()
  const summary = forecast.data ? summarizeForecast(forecast.data, now) : undefined
  return (
    <>
      <div className="hero">
        <div role="status" aria-busy={forecast.isFetching}>
          <h1 className="headline">{summary?.sentence ?? 'When would a job start?'}</h1>
          {summary && <p className="subhead">{summary.detail}</p>}
        </div>
        {summary && <p className="when"><b className={summary.mark}>{summary.time.at}</b><span>{summary.time.caption}</span><span className="q">{summary.time.detail}</span></p>}
      </div>
      <Failed of={forecast} />
      <QuestionForm question={question} namespaces={namespaces} change={change} />
      {forecast.data && !forecast.data.starts && <OtherSizes question={debounced} choose={change} />}
      <p className="q asks">This is only an estimate. Nothing is submitted or changed.</p>
      <Terminal command="muster whatif" args={argumentsOf(question)} />
    </>
  )
}

// argumentsOf returns the arguments that ask the same question in a terminal.
function argumentsOf({ workers, gpus, gpuMemory, cpus, memory, queue, namespace, flavors }: Question): Argument[] {
  return [[workers], ['--gpus', gpus || ''], ['--gpu-memory', gpus && gpuMemory ? `${gpuMemory}Gi` : ''], ['--cpus', cpus], ['--memory', `${memory}Gi`], ['--flavors', flavors], ['--queue', queue], ['--namespace', namespace]]
}

// useQuestion reads the question from the URL. It ignores a namespace or queue that the user may not use.
function useQuestion(namespaces: string[], home: string): [Question, (question: Question) => void] {
  const [query, set] = useSearchParams()
  const number = (key: keyof Question) => {
    const n = Number(query.get(key) ?? defaultQuestion[key])
    return Number.isFinite(n) && n >= 0 ? n : Number(defaultQuestion[key])
  }
  const namespace = [query.get('namespace') ?? '', home].find((name) => namespaces.includes(name)) ?? namespaces[0] ?? ''
  const { loaded, queues } = usePermissions(namespace)
  const queue = query.get('queue') ?? ''
  const question: Question = {
    workers: Math.max(1, Math.round(number('workers'))), gpus: Math.round(number('gpus')), gpuMemory: number('gpuMemory'), cpus: number('cpus'), memory: number('memory'),
    queue: !loaded || queues.includes(queue) ? queue : '', namespace, flavors: query.get('flavors') ?? '',
  }
  return [question, (next) => set(Object.entries(next).map(([key, value]) => [key, String(value)] as [string, string]), { replace: true })]
}

function QuestionForm({ question, namespaces, change }: { question: Question; namespaces: string[]; change: (question: Question) => void }) {
  const { queues, defaultQueue } = usePermissions(question.namespace)
  const number = (key: 'workers' | 'gpus' | 'cpus' | 'memory', label: string, min: number) => (
    <input type="number" aria-label={label} min={min} max={10000} step={key === 'workers' || key === 'gpus' ? 1 : 'any'} value={question[key]} onChange={(event) => change({ ...question, [key]: event.target.valueAsNumber || 0 })} />
  )
  return (
    <form className="ask" aria-label="Job to estimate" onSubmit={(event) => event.preventDefault()}>
      When would {number('workers', 'Number of workers', 1)} workers start, each with {number('gpus', 'GPUs per worker', 0)} {question.gpus === 1 ? 'GPU' : 'GPUs'}
      {question.gpus > 0 && (
        <>
          {' ('}
          <input type="number" aria-label="GiB on each GPU" placeholder="all" min={0} max={1024} step="any" defaultValue={question.gpuMemory || ''} onChange={(event) => change({ ...question, gpuMemory: event.target.valueAsNumber || 0 })} />
          {' GiB of each)'}
        </>
      )}, {number('cpus', 'CPUs per worker', 0)} CPUs
      and {number('memory', 'GiB of memory per worker', 0)} GiB, in namespace{' '}
      <select aria-label="Namespace" value={question.namespace} onChange={(event) => change({ ...question, namespace: event.target.value })}>
        {namespaces.map((name) => <option key={name}>{name}</option>)}
      </select>{' '}
      and{' '}
      <select aria-label="Queue" value={question.queue} onChange={(event) => change({ ...question, queue: event.target.value })}>
        <option value="">{defaultQueue ? `queue ${defaultQueue}` : 'the namespace’s queue'}</option>
        {queues.filter((name) => name !== defaultQueue).map((name) => <option key={name} value={name}>queue {name}</option>)}
      </select>{' '}
      on <FlavorsInput value={question.flavors} onChange={(flavors) => change({ ...question, flavors })} />
    </form>
  )
}

function whenOf({ starts, start, estimate }: Forecast): string {
  const time = startTimeOf(estimate)
  if (time) return shortTime(time, new Date())
  return starts ? 'now' : start === 'never' ? 'never' : 'later'
}

function OtherSizes({ question, choose }: { question: Question; choose: (question: Question) => void }) {
  const others = shapes(question)
  const forecasts = useQuery({
    queryKey: ['otherwise', question],
    queryFn: async ({ signal }) => {
      const all: (Forecast | undefined)[] = []
      for (const other of others) all.push(await fetchForecast(other, signal)) // Sequential, because the scheduler serves only a few requests per second.
      return all
    },
    staleTime: 30_000,
  })
  return (
    <section>
      <div className="head"><h2>Other job sizes</h2></div>
      <table className="compact">
        <thead><tr><th>The job would start</th><th>with</th></tr></thead>
        <tbody>
          {others.map((other, i) => {
            const f = forecasts.data?.[i]
            return (
              <tr key={JSON.stringify(other)} className={f && !f.starts ? 'no' : ''}>
                <td className={f?.starts ? 'has' : ''}>{f ? whenOf(f) : '…'}</td>
                <td className="wide">
                  <button className="link as" onClick={() => choose(other)}>
                    {count(other.workers, 'worker')} with {other.gpus > 0 && `${count(other.gpus, 'GPU')}, `}{count(other.cpus, 'CPU')} and {other.memory} GiB each
                  </button>
                </td>
              </tr>
            )
          })}
        </tbody>
      </table>
    </section>
  )
}
