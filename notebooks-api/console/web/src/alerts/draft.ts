import type { Kind } from '../api/kinds'
import { type Metric, hasThreshold, kindNamed, memory, metricNamed, metricsOf } from './menu'
import type { PreviewRequest, Rule } from './queries'

// Draft is the content of the rule form.
export interface Draft {
  // name is undefined until the user replaces the suggested name.
  name: string | undefined
  kind: Kind | undefined
  // match determines whether subject is a name or a label selector. It is empty if the rule watches all workloads.
  match: '' | 'name' | 'selector'
  subject: string
  metric: Metric
  aggregation: string
  comparison: string
  threshold: string
  for: string
  recipients: string
  channels: string
  description: string
}

// draftOf returns the draft for an existing rule, or for a new rule that has only a target.
export function draftOf(rule: Partial<Rule>): Draft {
  const { kind, name, selector } = rule.target ?? {}
  return {
    name: rule.name, kind: kindNamed(kind), match: name ? 'name' : selector ? 'selector' : '', subject: name ?? selector ?? '',
    metric: metricNamed(rule.metric), aggregation: rule.aggregation ?? 'avg', comparison: rule.comparison ?? 'Above',
    threshold: rule.threshold ?? (rule.id ? '' : '80%'), for: rule.for ?? (rule.id ? '' : '5m'),
    recipients: rule.recipients?.join(', ') ?? '', channels: rule.channels?.join(', ') ?? '', description: rule.description ?? '',
  }
}

// withMetric changes the metric, and clears the threshold, which refers to another unit.
export const withMetric = (draft: Draft, metric: Metric): Draft => (metric === draft.metric ? draft : { ...draft, metric, threshold: '' })

// matchesOf returns the ways to select workloads of a kind. A name requires a kind, and a schedule requires a name.
export function matchesOf(kind: Kind | undefined): Draft['match'][] {
  if (!kind) return ['', 'selector']
  return kind.type === 'schedule' ? ['name'] : ['', 'name', 'selector']
}

// withKind changes the kind, and replaces the settings that do not apply to the new kind.
export function withKind(draft: Draft, kind: Kind | undefined): Draft {
  const matches = matchesOf(kind)
  const target = matches.includes(draft.match) ? {} : { match: matches[0] ?? '', subject: '' }
  return withMetric({ ...draft, kind, ...target }, metricsOf(kind).includes(draft.metric) ? draft.metric : memory)
}

export function nameOf({ name, match, subject, kind, metric }: Draft): string {
  const prefix = match === 'name' ? subject.trim().slice(0, 45) : (kind?.name ?? '')
  return name ?? `${prefix}-${metric.name.replace(/[A-Z]/g, '-$&')}`.toLowerCase().replace(/[^a-z0-9]+/g, '-').replace(/^-/, '')
}

// conditionOf returns the target and the condition of a draft. The settings that do not apply to its metric are empty.
function conditionOf({ kind, match, subject, metric, ...draft }: Draft) {
  return {
    target: { ...(kind && { kind: kind.name }), ...(match && { [match]: subject.trim() }) },
    metric: metric.name,
    aggregation: metric.type === 'pod' ? draft.aggregation : '',
    comparison: hasThreshold(metric) ? draft.comparison : '',
    threshold: hasThreshold(metric) ? draft.threshold.trim() : '',
    for: metric.type === 'momentary' ? '' : draft.for.trim(),
  }
}

const words = (text: string) => text.split(/[\s,;]+/).filter(Boolean)

export function settingsOf(draft: Draft) {
  return { ...conditionOf(draft), recipients: words(draft.recipients), channels: words(draft.channels), description: draft.description }
}

// previewOf returns the request for a draft's preview, or null if the condition is incomplete.
export function previewOf(draft: Draft, namespace: string): PreviewRequest | null {
  const condition = conditionOf(draft)
  if ((hasThreshold(draft.metric) && !condition.threshold) || (draft.match && !draft.subject.trim())) return null
  return { namespace, metric: condition.metric, ...Object.fromEntries(Object.entries(condition).filter(([, value]) => value)) }
}
