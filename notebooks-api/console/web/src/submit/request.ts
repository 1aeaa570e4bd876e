import { keepPreviousData, queryOptions } from '@tanstack/react-query'

import { type Job, Problem, api, dataOf } from '../api/client'
import { type ScriptInput, buildScript } from './script'

// Submission is a request to submit a job. Its body is JSON, YAML, or the input from which the server builds the job.
export interface Submission {
  body: string | ScriptInput
  query: { namespace: string; template?: string; schedule?: string; timeZone?: string }
}

const asText = { bodySerializer: (body: unknown) => body, headers: { 'Content-Type': 'application/yaml' } }

async function manifestOf(body: Submission['body'], signal?: AbortSignal, warn?: (warnings: string[]) => void): Promise<string> {
  return typeof body === 'string' ? body : JSON.stringify(await buildScript(body, signal, warn))
}

// submit creates a job. Repeating a request with the same key returns the same job.
export async function submit({ body, query }: Submission, key: string): Promise<Job> {
  return dataOf(await api.POST('/v1/jobs', { params: { query, header: { 'Idempotency-Key': key } }, body: await manifestOf(body) as never, ...asText }))
}

// newKey returns an idempotency key. crypto.randomUUID is unavailable without HTTPS.
export function newKey(): string {
  return crypto.getRandomValues(new Uint32Array(4)).join('-')
}

// DryRun is the job that a submission would create, or the reason why the server would reject the submission.
export interface DryRun {
  job?: Job
  rejection?: Problem
}

// dryRunQuery validates a submission and estimates its start. The previous result stays until the next one arrives.
export const dryRunQuery = ({ body, query }: Submission) =>
  queryOptions({
    queryKey: ['dry-run', query, body],
    queryFn: async ({ signal }): Promise<DryRun> => {
      try {
        const warnings: string[] = []
        const manifest = await manifestOf(body, signal, (ofBuild) => { warnings.push(...ofBuild) })
        const job = dataOf(await api.POST('/v1/jobs', { params: { query: { ...query, dryRun: 'All' } }, body: manifest as never, signal, ...asText }))
        return { job: { ...job, warnings: [...warnings, ...job.warnings ?? []] } }
      } catch (error) {
        if (error instanceof Problem && [400, 403, 404, 409, 413, 422].includes(error.status)) return { rejection: error }
        throw error
      }
    },
    placeholderData: keepPreviousData,
    refetchInterval: 10_000,
    gcTime: 0,
  })
