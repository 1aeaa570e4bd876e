import createClient from 'openapi-fetch'

import type { components, paths } from './schema'

type Schemas = components['schemas']
export type Job = Schemas['Job']
export type Gang = Schemas['Gang']
export type Queue = Schemas['Queue']
export type Verdict = Schemas['Verdict']
export type Report = Schemas['UsageReport']
export type Forecast = Schemas['StartForecast']
export type Stage = Schemas['SparkStage']
export type Stages = Schemas['SparkStageList']
export type Load = Schemas['ClusterLoad']
export type Node = Schemas['Node']
export type Alternative = Schemas['GangAlternative']
export type Notebook = Schemas['Notebook']
export type Profile = Schemas['NotebookProfile']
export type Kernel = Schemas['Kernel']

// Problem is why there is no answer, with the cure.
export class Problem extends Error {
  constructor(
    title: string,
    readonly status: number,
    readonly cure: string,
  ) {
    super(title)
  }
}

// send is fetch, as who has signed in. Who has not, or no longer, does so and comes back.
export async function send(request: Request): Promise<Response> {
  let answer: Response
  try {
    answer = await fetch(request)
  } catch (error) {
    if (request.signal.aborted) throw error
    throw new Problem('The server does not answer', 0, 'Jobs go on running. This page asks again by itself.')
  }
  if (answer.status === 401) location.assign(`/login?next=${encodeURIComponent(location.pathname + location.search)}`)
  if (!answer.ok) throw await problemOf(answer)
  return answer
}

async function problemOf(answer: Response): Promise<Problem> {
  const text = await answer.text()
  try {
    const told = JSON.parse(text) as Partial<Schemas['Problem']>
    return new Problem(told.title ?? answer.statusText, answer.status, told.detail ?? '')
  } catch {
    return new Problem(`The server answers ${answer.status}`, answer.status, '')
  }
}

export const api = createClient<paths>({ baseUrl: location.origin, fetch: send, querySerializer: { array: { style: 'form', explode: false } } })

// dataOf is the answer. What is no answer was thrown by send.
export function dataOf<T>(from: { data?: T }): T {
  if (from.data === undefined) throw new Problem('The answer is empty', 0, '')
  return from.data
}
