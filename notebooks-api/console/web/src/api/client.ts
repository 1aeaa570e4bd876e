import createClient from 'openapi-fetch'

import { detailForPeople, titleForPeople } from '../format/problem'
import { Problem } from './problem'
import type { components, paths } from './schema'
import { confirmSession, endSession } from './session'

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
export type NodeWindow = Schemas['WindowOccurrence']
export type Booking = Schemas['BookedStart']
export type Alternative = Schemas['GangAlternative']
export type Notebook = Schemas['Notebook']
export type Profile = Schemas['NotebookProfile']
export type Kernel = Schemas['Kernel']

export { Problem }

// sessionEnded asks the user to sign in again, and returns the problem for a change that was refused with status 401.
export function sessionEnded(): Problem {
  void endSession()
  return new Problem('your session had ended, so nothing was changed', 401, 'Try again.')
}

// send wraps fetch and throws a Problem if the request fails. If the session has ended, a read waits until the user has
// signed in again, so that no error replaces a form. A change fails, because the user may sign in much later.
export async function send(request: Request): Promise<Response> {
  let response: Response
  try {
    response = await fetch(request)
  } catch (error) {
    if (request.signal.aborted) throw error
    throw new Problem('Cannot reach the server', 0, 'Your jobs keep running. This page retries automatically.')
  }
  if (response.status === 401) {
    if (request.method !== 'GET') throw sessionEnded()
    await endSession()
    return send(request)
  }
  if (!response.ok) throw await parseProblem(response)
  confirmSession()
  return response
}

async function parseProblem(response: Response): Promise<Problem> {
  const text = await response.text()
  try {
    const body = JSON.parse(text) as Partial<Schemas['Problem']>
    return new Problem(titleForPeople(body.title ?? response.statusText), response.status, detailForPeople(body.detail ?? ''), body.errors, body.code)
  } catch {
    return new Problem(`The server returned status ${response.status}`, response.status, '')
  }
}

export const api = createClient<paths>({ baseUrl: location.origin, fetch: send, querySerializer: { array: { style: 'form', explode: false } } })

// dataOf returns the body of a successful response. Failed requests never get here, because send throws.
export function dataOf<T>(result: { data?: T }): T {
  if (result.data === undefined) throw new Problem('The server returned an empty response', 0, '')
  return result.data
}
