import { capitalize, count, list } from '../format/text'
import type { Delivery, Rule } from './queries'

// hasFailed reports whether the last attempt at a delivery has failed, even if another attempt follows.
export const hasFailed = ({ result, attempts }: Delivery) => result === 'Failed' || (result === 'Pending' && attempts > 0)

export const isUndelivered = ({ notifications }: Rule) => notifications?.[0]?.deliveries?.some(hasFailed) ?? false

const isFiring = ({ state }: Rule) => state === 'Firing'
const isBroken = ({ state }: Rule) => state === 'Invalid' || state === 'Unavailable'

const urgencies: ((rule: Rule) => boolean)[] = [isFiring, isUndelivered, isBroken, ({ state }) => state === 'Pending', () => true]
const urgency = (rule: Rule) => urgencies.findIndex((applies) => applies(rule))

// byUrgency sorts the rules that need attention first.
export const byUrgency = (a: Rule, b: Rule) => urgency(a) - urgency(b) || a.id.localeCompare(b.id)

// summarize describes at least one rule in a sentence.
export function summarize(rules: Rule[]): string {
  const clause = (applies: (rule: Rule) => boolean, singular: string, plural = singular) => {
    const n = rules.filter(applies).length
    return n > 0 ? [count(n, `rule ${singular}`, `rules ${plural}`)] : []
  }
  const problems = [
    ...clause(isFiring, 'is firing', 'are firing'),
    ...clause(isUndelivered, 'has a failed delivery', 'have failed deliveries'),
    ...clause(isBroken, 'cannot be evaluated'),
  ]
  return `${capitalize(list(problems)) || 'No rule is firing'}.`
}

// channelsOf returns the channels that the rules of a namespace name or have used.
export function channelsOf(rules: Rule[], namespace: string): string[] {
  const valid = rules.filter((rule) => rule.namespace === namespace && rule.state !== 'Invalid')
  const used = valid.flatMap(({ channels, notifications }) => [...channels ?? [], ...(notifications?.[0]?.deliveries ?? []).map(({ channel }) => channel)])
  return [...new Set(used)].sort()
}
