import { formatDuration, useNow } from '../format/time'
import { ActionButton, type OnAction } from '../servers/ActionButton'
import { Facts } from '../servers/Facts'
import { Cell, type Mark } from '../ui/Cell'
import { abort, promote, promoteStep, retry } from './actions'
import type { Canary, Service } from './queries'
import { isReplacingPods, isScaledToZero } from './summary'

// Rollout shows the traffic split, the steps and the check of a canary.
export function Rollout({ service, canary, onAction }: { service: Service; canary: Canary; onAction: OnAction }) {
  const now = useNow(1000).getTime()
  const { failed, splits, checked, judgedBy } = canary
  const stepping = !failed && !isReplacingPods(canary)
  return (
    <section aria-labelledby="rollout">
      <div className="head">
        <h2 id="rollout">Canary rollout</h2>
        <span className="end bar">
          {stepping && <ActionButton action={promoteStep(service, canary)} onAction={onAction} />}
          {failed && <ActionButton action={retry(service, canary.version)} onAction={onAction} />}
          <ActionButton action={promote(service, canary)} onAction={onAction} />
          <ActionButton action={abort(service, canary)} onAction={onAction} />
        </span>
      </div>
      {(splits || canary.weight === 0) && !isReplacingPods(canary) && !isScaledToZero(service) && <Split canary={canary} />}
      <ol className="canary-steps">
        {canary.steps?.map((weight, i) => (
          <li key={weight} aria-current={i + 1 === canary.step ? 'step' : undefined}>
            <span><Cell mark={markOfStep(canary, i + 1)} /> <b>{stepName(canary, weight)}</b></span>
            <span className="q">{stepStatus(canary, i + 1, now)}</span>
          </li>
        ))}
      </ol>
      <Facts of={{
        'Evaluated by': judgedBy,
        'Last check': !failed && checked && `${formatDuration(now - new Date(checked).getTime())} ago`,
        'Canary URL in the cluster': !failed && canary.url && <span className="m">{canary.url}</span>,
      }} />
      {!splits && <p className="q no-split">Requests are not split, because that requires a host and a Gateway. The canary gets requests only at its own URL.</p>}
    </section>
  )
}

function Split({ canary: { from, version, weight } }: { canary: Canary }) {
  return (
    <figure className="traffic" aria-label="Traffic split">
      <figcaption>
        <span>Version {version}: <b>{weight}%</b></span> <span>Version {from}: <b>{100 - weight}%</b></span>
      </figcaption>
      <div aria-hidden="true"><i style={{ width: `${weight}%` }} /></div>
    </figure>
  )
}

function stepName({ splits }: Canary, weight: number): string {
  if (splits) return `${weight}% of requests`
  return weight === 100 ? 'Replace the pods' : 'Run without requests'
}

function markOfStep({ step: current, failed }: Canary, step: number): Mark {
  if (step !== current) return step < current ? 'done' : 'free'
  return failed ? 'error' : 'half'
}

function stepStatus({ step: current, failed, held, paused, stepEnds }: Canary, step: number, now: number): string {
  if (step !== current) return step < current ? 'passed' : ''
  if (failed) return 'failed'
  if (held) return `held: ${held}`
  if (paused) return 'paused'
  if (!stepEnds) return 'waiting for pods'
  const left = new Date(stepEnds).getTime() - now
  return left > 0 ? `ends in ${formatDuration(left)}` : 'ending'
}
