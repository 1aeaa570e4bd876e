import { keepPreviousData, queryOptions, useMutation, useQueryClient } from '@tanstack/react-query'

import { Problem, api, dataOf } from '../api/client'
import type { components } from '../api/schema'

type Schemas = components['schemas']
export type Rule = Schemas['AlertRule']
export type Target = Schemas['AlertTarget']
export type Notification = Schemas['AlertNotification']
export type Delivery = Schemas['AlertDelivery']
export type PreviewRequest = Schemas['AlertPreviewRequest']

const pollInterval = 5000

async function listRules(query: { namespace: string; workload?: string }, signal: AbortSignal): Promise<Rule[]> {
  return dataOf(await api.GET('/v1/alerts', { params: { query }, signal })).items ?? []
}

// rulesFor queries the rules that watch a workload, which is given as KIND/NAME.
export const rulesFor = (namespace: string, workload: string) =>
  queryOptions({
    queryKey: ['alerts', 'workload', namespace, workload],
    queryFn: ({ signal }) => listRules({ namespace, workload }, signal),
    refetchInterval: pollInterval,
  })

const namespacesAtOnce = 6

// rulesIn queries the rules of several namespaces. It also returns the namespaces whose rules the user may not list.
export const rulesIn = (namespaces: string[]) =>
  queryOptions({
    queryKey: ['alerts', 'namespaces', namespaces],
    queryFn: async ({ signal }) => {
      const [rules, forbidden]: [Rule[], string[]] = [[], []]
      for (let i = 0; i < namespaces.length; i += namespacesAtOnce) {
        await Promise.all(namespaces.slice(i, i + namespacesAtOnce).map(async (namespace) => {
          try {
            rules.push(...await listRules({ namespace }, signal))
          } catch (error) {
            if (!(error instanceof Problem && error.status === 403)) throw error
            forbidden.push(namespace)
          }
        }))
      }
      return { rules, forbidden: forbidden.sort() }
    },
    refetchInterval: pollInterval + 500 * namespaces.length,
  })

export const previewQuery = (body: PreviewRequest) =>
  queryOptions({
    queryKey: ['alert-preview', body],
    queryFn: async ({ signal }) => dataOf(await api.POST('/v1/alerts:preview', { body, signal })),
    placeholderData: keepPreviousData,
    staleTime: 30_000,
    retry: false,
  })

// useRuleChange returns a mutation after which the lists of rules are reloaded.
export function useRuleChange<T>(request: () => Promise<T>) {
  const client = useQueryClient()
  return useMutation({ mutationFn: request, onSettled: () => void client.invalidateQueries({ queryKey: ['alerts'] }) })
}

export const pathOf = ({ id }: Rule) => ({ params: { path: { id } } })
