import { Problem } from '../api/problem'
import { escapeDollars, unescapeDollars } from '../format/command'
import type { Service, ServiceChange } from './queries'
import { joinWords, splitWords } from './words'

export interface Variable {
  key: number
  name: string
  value: string
  secret: boolean
  // stored is true if the service has a value that the form cannot show. An empty value then keeps the stored value.
  stored: boolean
}

// Values is the input of the service form.
export type Values = ReturnType<typeof valuesOf>

export function valuesOf(service?: Service) {
  const s = service?.settings
  return {
    name: service?.name ?? '',
    image: service?.image ?? '',
    command: joinWords(s?.command?.map(unescapeDollars) ?? []),
    storedCommand: s?.command ?? [],
    ports: s?.ports?.join(', ') ?? '',
    hosts: s?.hosts?.join(', ') ?? '',
    replicas: String(s?.replicas ?? 1),
    maxReplicas: String(s?.maxReplicas ?? ''),
    cpu: s?.cpu ?? '',
    memory: s?.memory ?? '',
    queue: s?.queue ?? '',
    env: (s?.variables ?? []).map(({ name, value = '', source }, key): Variable => ({ key, name, value, secret: source === 'Secret', stored: Boolean(source) })),
    canary: Boolean(s?.steps),
    steps: (s?.steps ?? [5, 25, 100]).join(', '),
    interval: s?.interval ?? '',
    check: s?.check ?? '',
    onMissingData: s?.onMissingData ?? '',
  }
}

// changeOf returns a request with only the fields that the user has changed. All other settings keep their current
// values, including the settings that the form does not show. It throws a Problem for invalid input.
export function changeOf(before: Values, after: Values): ServiceChange {
  const change: ServiceChange = { ...envChange(before.env, after.env), ...rolloutChange(before, after) }
  const unset: NonNullable<ServiceChange['unset']> = before.canary && !after.canary ? ['rollout'] : []
  const update = <K extends 'command' | 'ports' | 'hosts' | 'cpu' | 'memory' | 'queue' | 'maxReplicas'>(name: K, parse: (text: string) => ServiceChange[K]) => {
    if (after[name] === before[name]) return
    if (after[name].trim()) change[name] = parse(after[name].trim())
    else unset.push(name)
  }
  update('command', (text) => splitWords(text)?.map((word) => escapeDollars(word, before.storedCommand)) ?? reject('command', 'a quote is not closed'))
  update('ports', items)
  update('hosts', items)
  update('cpu', String)
  update('memory', String)
  update('queue', String)
  update('maxReplicas', Number)
  if (after.image !== before.image) change.image = after.image.trim() || reject('image', 'enter an image')
  if (after.replicas !== before.replicas || after.maxReplicas !== before.maxReplicas) change.replicas = Number(after.replicas)
  if (after.maxReplicas && Number(after.maxReplicas) < Number(after.replicas)) reject('maxReplicas', `use at least the number of pods, ${after.replicas}`)
  if (after.hosts.trim() && !after.ports.trim()) reject('ports', 'a host needs an HTTP or gRPC port, such as 8080')
  return { ...change, unset }
}

function rolloutChange(before: Values, after: Values): ServiceChange {
  if (!after.canary) return {}
  const steps = items(after.steps.replaceAll('%', '')).map(Number)
  if (steps.length === 0 || !steps.every((step) => Number.isInteger(step) && step >= 1 && step <= 100)) {
    reject('steps', 'use percentages from 1 to 100, such as 5, 25, 100')
  }
  const check = after.check.trim()
  if (check !== before.check && /^[\d.,]+\s*(%|m?s)?$/.test(check)) reject('check', 'use the name of a check, such as traefik or envoy, instead of a limit')
  return {
    ...((!before.canary || after.steps !== before.steps) && { steps }),
    ...(after.interval !== before.interval && { interval: after.interval.trim() || '1m' }),
    ...(check !== before.check && { check: check || 'none' }),
    ...(check && after.onMissingData !== before.onMissingData && { onMissingData: after.onMissingData }),
  }
}

function envChange(before: Variable[], input: Variable[]): ServiceChange {
  const after = input.map((v) => ({ ...v, name: v.name.trim() })).filter(({ name, value }) => name || value)
  const changed = after.filter(({ key, name, value, secret, stored }) => {
    const old = before.find((v) => v.key === key)
    return stored ? value !== '' : old?.name !== name || old.value !== value || old.secret !== secret
  })
  for (const { key, name } of changed) {
    if (!/^[^=\s]+$/.test(name)) reject('env', 'each variable needs a name without spaces or equals signs')
    if (after.some((other) => other.name === name && other.key !== key)) reject('env', `${name} is listed twice`)
  }
  const removed = before.filter(({ name }) => !after.some((v) => v.name === name))
  return {
    env: [...removed.map(({ name }) => `${name}-`), ...changed.filter(({ secret }) => !secret).map(({ name, value }) => `${name}=${value}`)],
    secrets: Object.fromEntries(changed.filter(({ secret }) => secret).map(({ name, value }) => [name, value])),
  }
}

const items = (text: string) => text.split(/[\s,]+/).filter(Boolean)

// reject reports invalid input in the same way as the server.
function reject(field: keyof Values, message: string): never {
  throw new Problem(message, 400, '', [{ location: `body.${field}`, message }])
}
