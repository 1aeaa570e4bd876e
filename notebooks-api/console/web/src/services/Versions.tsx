import { useState } from 'react'

import { formatTime, useNow } from '../format/time'
import { ActionButton, type OnAction } from '../servers/ActionButton'
import { Cell, type Mark } from '../ui/Cell'
import { retry, rollBack } from './actions'
import type { Service, Version } from './queries'
import { hasReadyPods, isScaledToZero } from './summary'

const recent = 3

const outcomes: Record<string, [Mark, string]> = {
  RollingOut: ['half', 'rolling out'],
  Served: ['done', 'served'],
  Failed: ['error', 'failed'],
  Aborted: ['free', 'aborted'],
  Superseded: ['free', 'superseded'],
  RolledBack: ['free', 'rolled back'],
}

function currentOutcome(service: Service): [Mark, string] {
  if (hasReadyPods(service)) return ['has', 'serving']
  return isScaledToZero(service) ? ['free', 'current, scaled to zero'] : ['wants', 'current, no ready pod']
}

// isPending reports whether the operator has stored a new version, but has not recorded the start of its rollout yet.
const isPending = (version: Version, [newest]: Version[]) => version === newest && !version.outcome && !version.serving

function outcomeOf(version: Version, versions: Version[], service: Service): [Mark, string] {
  if (version.serving) return currentOutcome(service)
  return isPending(version, versions) ? ['wants', 'pending'] : (outcomes[version.outcome ?? ''] ?? ['free', 'not recorded'])
}

// fieldNames has the console's names for fields of the spec.
const fieldNames: Record<string, string> = { args: 'arguments', env: 'variables', resources: 'CPU or memory' }

const changesOf = ({ changed }: Version) => changed?.map((field) => fieldNames[field] ?? field).join(', ')

interface Props {
  service: Service
  versions: Version[]
  onAction: OnAction
}

// Versions lists the stored versions of a service, newest first.
export function Versions({ service, versions, onAction }: Props) {
  const [all, setAll] = useState(false)
  const now = useNow()
  if (versions.length === 0) return null
  const shown = versions.filter(({ serving }, i) => all || i < recent || serving)
  return (
    <section aria-labelledby="versions">
      <div className="head">
        <h2 id="versions">Versions</h2>
        {versions.length > recent && <button className="btn end" onClick={() => setAll(!all)}>{all ? 'Show fewer' : `Show all ${versions.length}`}</button>}
      </div>
      <table className="rows multiline versions">
        <thead>
          <tr><th><span className="sr">State</span></th><th>Version</th><th>Image</th><th className="x">Changed</th><th>Outcome</th><th className="n x">Created</th><th><span className="sr">Actions</span></th></tr>
        </thead>
        <tbody>
          {shown.map((version) => {
            const [mark, outcome] = outcomeOf(version, versions, service)
            return (
              <tr key={version.number}>
                <td><Cell mark={mark} /></td>
                <td>Version {version.number}</td>
                <td className="m clipped" title={version.image}>{version.image}</td>
                <td className="x clipped" title={changesOf(version)}>{changesOf(version)}</td>
                <td className="wide" title={version.message}>{outcome}{version.message && `: ${version.message}`}</td>
                <td className="n x q">{formatTime(new Date(version.created), now)}</td>
                <td className="n acts"><Actions service={service} versions={versions} version={version} onAction={onAction} /></td>
              </tr>
            )
          })}
        </tbody>
      </table>
    </section>
  )
}

// Actions offers the actions on one version. The section Rollout has the actions on the two versions of a canary.
function Actions({ service, versions, version, onAction }: Props & { version: Version }) {
  const [newest] = versions
  const { number, outcome, serving } = version
  const isCanaryPair = number === service.canary?.version || number === service.canary?.from
  if (isCanaryPair || isPending(version, versions) || outcome === 'RollingOut' || (serving && newest?.outcome !== 'RollingOut')) return null
  const retries = version === newest && service.settings?.steps && (outcome === 'Failed' || outcome === 'Aborted')
  return <ActionButton action={retries ? retry(service, number) : rollBack(service, version)} target={`version ${number}`} onAction={onAction} />
}
