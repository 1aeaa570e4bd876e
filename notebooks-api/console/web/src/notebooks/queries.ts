import { queryOptions } from '@tanstack/react-query'

import { type Forecast, type Kernel, type Notebook, Problem, api, dataOf } from '../api/client'

export const notebooksIn = (namespace: string) =>
  queryOptions({
    queryKey: ['notebooks', namespace],
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/notebooks', { params: { query: { namespace } }, signal })).items ?? [],
    refetchInterval: 3000,
  })

export const notebookQuery = (id: string) =>
  queryOptions({
    queryKey: ['notebooks', 'one', id],
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/notebooks/{id}', { params: { path: { id } }, signal })),
    refetchInterval: 3000,
  })

export const profiles = queryOptions({
  queryKey: ['notebook-profiles'],
  queryFn: async ({ signal }) => dataOf(await api.GET('/v1/notebook-profiles', { signal })).items ?? [],
  staleTime: 60_000,
})

// RunningKernel is a kernel and, if the server reports it, the path of its notebook.
export interface RunningKernel {
  kernel: Kernel
  notebook?: string
}

export const kernels = queryOptions({
  queryKey: ['kernels'],
  queryFn: async ({ signal }): Promise<RunningKernel[]> => {
    const all = dataOf(await api.GET('/gateway/api/kernels', { signal })) ?? []
    if (all.length === 0) return []
    // Jupyter sessions include the notebook's path, but the OpenAPI schema omits that field.
    const sessions = (dataOf(await api.GET('/gateway/api/sessions', { signal })) ?? []) as { path?: string; kernel: Kernel }[]
    const paths = new Map(sessions.map((session) => [session.kernel.id, session.path]))
    return all.map((kernel) => {
      const notebook = paths.get(kernel.id)
      return { kernel, ...(notebook && { notebook }) }
    })
  },
  refetchInterval: 5000,
})

// NotebookOptions describes a notebook to create. Unset fields default to the profile's values.
export interface NotebookOptions {
  profile?: string
  queue?: string
  image?: string
  server?: 'jupyterlab' | 'code-server' | 'rstudio'
  cpu?: string
  memory?: string
  gpus?: number
}

export async function create(namespace: string, name: string, options: NotebookOptions): Promise<Notebook> {
  return dataOf(await api.POST('/v1/notebooks', { body: { namespace, name, ...options } }))
}

// forecastStarts returns a start estimate for each candidate. The requests are sequential, because the scheduler serves
// only a few per second. They are dry runs, so the name does not matter.
export async function forecastStarts(namespace: string, candidates: NotebookOptions[], signal: AbortSignal): Promise<Forecast[]> {
  const forecasts: Forecast[] = []
  const name = `what-if-${crypto.getRandomValues(new Uint32Array(1))[0]?.toString(36) ?? ''}`
  for (const options of candidates) {
    try {
      const { forecast } = dataOf(await api.POST('/v1/notebooks', { params: { query: { dryRun: 'All' } }, body: { namespace, name, ...options }, signal }))
      forecasts.push(forecast ?? { starts: false, start: 'unknown' })
    } catch (error) {
      // An error for one candidate does not affect the other candidates.
      if (!(error instanceof Problem) || error.status === 0) throw error
      forecasts.push({ starts: false, start: 'never', unknown: [error.message, error.detail].filter(Boolean).join('. ') })
    }
  }
  return forecasts
}
