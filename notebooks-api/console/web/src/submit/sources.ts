import { queryOptions } from '@tanstack/react-query'

import { api, dataOf } from '../api/client'
import type { components } from '../api/schema'
import type { Source } from './draft'
import { formOf } from './forms'
import { type Manifest, set, textAt } from './manifest'

export type Template = components['schemas']['JobTemplate']

export const templatesQuery = queryOptions({
  queryKey: ['templates'],
  queryFn: async ({ signal }) => dataOf(await api.GET('/v1/templates', { signal })).items ?? [],
  staleTime: 60_000,
})

// cloneQuery queries a copy of a job. The copy is not refreshed while the user edits it.
export const cloneQuery = (id: string) =>
  queryOptions({
    queryKey: ['clone', id],
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/jobs/{id}/clone', { params: { path: { id } }, signal })),
    staleTime: Infinity,
    gcTime: 0,
  })

// sourceOf returns a template as a source. The console submits the whole manifest, so the server needs the template
// only to enforce its locks. The server can do so only for the kinds that it can merge, which all have a form.
export function sourceOf({ name, locked, manifest: original }: Template): Source {
  const manifest: Manifest = structuredClone(original)
  set(manifest, ['metadata', 'generateName'], textAt(manifest, ['metadata', 'generateName']) || `${name}-`)
  return { manifest, ...(locked?.length && formOf(manifest) ? { template: { name, locked } } : {}) }
}
