import { Link } from 'react-router'

import { api, dataOf } from '../api/client'
import { usePermissions } from '../api/permissions'
import { capitalize, count, list } from '../format/text'
import { formatMessage, formatTime, useNow } from '../format/time'
import { Cell, type Mark } from '../ui/Cell'
import { ActionError } from '../ui/Field'
import { Notifications } from './Notifications'
import { kindNamed } from './menu'
import { type Notification, type Rule, pathOf, useRuleChange } from './queries'

export type DialogName = 'edit' | 'silence' | 'delete'

interface Props {
  rule: Rule
  showNamespace: boolean
  onDialog: (name: DialogName) => void
}

const states: Record<NonNullable<Rule['state']> | 'New', [Mark, string]> = {
  Firing: ['error', 'Firing'], Pending: ['wants', 'Pending'], OK: ['has', 'OK'], NoData: ['free', 'No data'],
  Unavailable: ['error', 'Unavailable'], Invalid: ['error', 'Invalid'], New: ['free', 'Not checked'],
}

export function RuleItem({ rule, showNamespace, onDialog }: Props) {
  const { name, namespace, condition, value, message, silencedUntil, description, recipients, channels } = rule
  const now = useNow()
  const [mark, state] = states[rule.state ?? 'New']
  return (
    <li className="alert-rule" aria-label={name}>
      <div>
        <p className={mark === 'error' ? 'error' : ''}><Cell mark={mark} /> <b>{state}</b></p>
        {value && <p>{value}</p>}
      </div>
      <div>
        <p><b className="m">{name}</b> {showNamespace && <span className="q">in {namespace}</span>}</p>
        <p><TargetName rule={rule} />: {condition}</p>
        <p className="q">Notifies {recipients?.length ? `${list(recipients)} through ` : ''}{channels?.length ? list(channels) : 'the default channels'}</p>
        {description && <p className="q description">{description}</p>}
        {silencedUntil && <p className="wants">Silenced until {formatTime(new Date(silencedUntil), now)}</p>}
        <FiringAlerts rule={rule} now={now} />
        {message && <p className={rule.state === 'Firing' ? 'q' : ''}>Status: {formatMessage(message, now)}</p>}
        {/* For these states, the warning repeats the message. */}
        {rule.state !== 'Invalid' && rule.state !== 'Unavailable' && rule.warnings?.map((warning) => <p key={warning} className="wants">{capitalize(warning)}</p>)}
      </div>
      <div><Notifications notifications={rule.notifications ?? []} /></div>
      <Actions rule={rule} onDialog={onDialog} />
    </li>
  )
}

function WorkloadLink({ namespace, workload, uid }: { namespace: string; workload: string; uid?: string }) {
  const [kindName, name = ''] = workload.split('/')
  const kind = kindNamed(kindName)
  const text = <span className="m">{workload}</span>
  if (kind && ['service', 'vm', 'notebook'].includes(kind.name)) return <Link className="link" to={`/${kind.name}s/${encodeURIComponent(`${namespace}.${name}`)}?tab=metrics`}>{text}</Link>
  if (!kind || kind.type === 'server') return text
  if (uid) return <Link className="link" to={`/jobs/${encodeURIComponent(uid)}`}>{text}</Link>
  // Several jobs can have had this name.
  return <Link className="link" to={`/${kind.type}s?${new URLSearchParams({ namespace, text: name }).toString()}`}>{text}</Link>
}

function TargetName({ rule: { namespace, target: { kind = '', name, selector } = {} } }: { rule: Rule }) {
  if (name) return <WorkloadLink namespace={namespace} workload={`${kind}/${name}`} />
  return <>Any {kindNamed(kind)?.title ?? 'workload'}{selector && <> with the labels <span className="m">{selector}</span></>}</>
}

const firstAlerts = 5

function FiringAlerts({ rule: { namespace, alerts, state }, now }: { rule: Rule; now: Date }) {
  // A rule keeps its alerts while it cannot be evaluated.
  const label = state === 'Firing' ? 'Firing for' : 'Last fired for'
  const items = (alerts ?? []).map(({ workload, uid, since, value }) => (
    <li key={uid}>{label} <WorkloadLink {...{ namespace, workload, uid }} /> since {formatTime(new Date(since), now)}{value && ` (${value})`}</li>
  ))
  return (
    <>
      {items.length > 0 && <ul>{items.slice(0, firstAlerts)}</ul>}
      {items.length > firstAlerts && <details><summary className="q">{count(items.length - firstAlerts, 'more workload')}</summary><ul>{items.slice(firstAlerts)}</ul></details>}
    </>
  )
}

function Actions({ rule, onDialog }: Omit<Props, 'showNamespace'>) {
  const { may } = usePermissions(rule.namespace)
  const test = useRuleChange(async () => dataOf(await api.POST('/v1/alerts/{id}:test', pathOf(rule))))
  const unsilence = useRuleChange(() => api.POST('/v1/alerts/{id}:unsilence', pathOf(rule)))
  // The second click of a double click is ignored, because the first request can finish before it.
  const button = (label: string, act: () => void, disabled = false) => (
    <button className={label === 'Delete' ? 'btn danger' : 'btn'} aria-label={`${label} ${rule.name}`} disabled={disabled} onClick={({ detail }) => detail < 2 && act()}>{label}</button>
  )
  return (
    <div>
      <div className="bar">
        {may('change', 'AlertRule') && <>
          {button('Edit', () => onDialog('edit'))}
          {button('Test', () => test.mutate(), test.isPending)}
          {rule.silencedUntil ? button('Unsilence', () => unsilence.mutate(), unsilence.isPending) : button('Silence', () => onDialog('silence'))}
        </>}
        {may('delete', 'AlertRule') && button('Delete', () => onDialog('delete'))}
      </div>
      <p role="status">{test.isPending ? 'Sending a test notification…' : test.data && testResult(test.data)}</p>
      <ActionError error={test.error ?? unsilence.error} />
    </div>
  )
}

function testResult({ deliveries }: Notification): string {
  const sent = deliveries?.filter(({ result }) => result === 'Sent').length ?? 0
  return `The test reached ${sent} of ${count(deliveries?.length ?? 0, 'destination')}.`
}
