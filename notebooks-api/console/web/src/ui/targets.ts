import { keepPreviousData, queryOptions, useQueries, useQuery } from '@tanstack/react-query'

import { api, dataOf } from '../api/client'
import { visibleNamespaces } from '../api/permissions'
import { allQueues } from '../api/queries'
import { kindName } from '../format/text'
import { fetchJobs, withDeleted } from '../jobs/queries'
import { useDebounced } from './debounce'

// Target is a search result of the Find dialog.
export interface Target {
  to: string
  name: string
  description: string
}

const [maxResults, maxNamespaces] = [12, 8]
const nouns = { services: 'Service', vms: 'VM', notebooks: 'Notebook' }

const jobsNamed = (search: string) =>
  queryOptions({
    queryKey: ['jobs', 'find', search],
    queryFn: ({ signal }) => withDeleted((gone) => fetchJobs({ search, sort: 'state', limit: maxResults, ...gone }, signal)),
    enabled: search !== '',
    placeholderData: keepPreviousData,
  })

const workloadsIn = (collection: keyof typeof nouns, namespace: string) =>
  queryOptions({
    queryKey: ['find', collection, namespace],
    queryFn: async ({ signal }) => {
      const { items } = dataOf<{ items: { id: string; name: string }[] | null }>(await api.GET(`/v1/${collection}`, { params: { query: { namespace } }, signal }))
      return (items ?? []).map(({ id, name }) => ({ to: `/${collection}/${id}`, name, namespace, description: `${nouns[collection]} in ${namespace}` }))
    },
    staleTime: 15_000,
    retry: false,
  })

// useTargets searches for a part of a name. The server searches jobs. Other workloads are listed by namespace, so only
// the first few namespaces are searched, or the namespaces that match the text before a slash.
export function useTargets(text: string): { found: Target[]; note: string } {
  const wanted = text.trim().toLowerCase()
  const search = useDebounced(wanted)
  const jobs = useQuery(jobsNamed(search))
  const queues = useQuery({ ...allQueues, enabled: wanted !== '' }).data ?? []
  const [prefix = '', name] = search.split('/')
  const namespaces = (useQuery({ ...visibleNamespaces, enabled: wanted !== '' }).data ?? []).filter((ns) => search !== '' && (name === undefined || ns.endsWith(prefix)))
  const collections = Object.keys(nouns) as (keyof typeof nouns)[]
  const lists = useQueries({ queries: namespaces.slice(0, maxNamespaces).flatMap((ns) => collections.map((collection) => workloadsIn(collection, ns))) })
  if (wanted === '') return { found: [], note: '' }
  const matches = (item: { namespace: string; name: string }) => `${item.namespace}/${item.name}`.includes(wanted)
  const found: Target[] = [
    ...queues.filter((queue) => queue.name.toLowerCase().includes(wanted)).map((queue) => ({ to: `/jobs?queue=${encodeURIComponent(queue.name)}`, name: queue.name, description: 'Queue' })),
    ...lists.flatMap(({ data }) => data ?? []).filter(matches),
    ...(jobs.data?.jobs ?? []).filter(matches).map((job) => ({
      to: `/jobs/${job.id ?? ''}`, name: job.name, description: `${kindName(job.kind)} in ${job.namespace}, ${job.state.toLowerCase()}`,
    })),
  ]
  found.sort((a, b) => Number(b.name === wanted) - Number(a.name === wanted))
  const searching = search !== wanted || jobs.isFetching || lists.some(({ isFetching }) => isFetching)
  const notes = [
    jobs.error && `Cannot search jobs: ${jobs.error.message}.`,
    found.length === 0 && !jobs.error && (searching ? 'Searching…' : 'No name matches.'),
    namespaces.length > maxNamespaces && `Services, VMs and notebooks are searched in ${maxNamespaces} namespaces. Type NAMESPACE/NAME to search another namespace.`,
  ]
  return { found: found.slice(0, maxResults), note: notes.filter(Boolean).join(' ') }
}
