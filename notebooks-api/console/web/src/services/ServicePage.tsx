import { useQuery } from '@tanstack/react-query'
import { useNavigate, useParams } from 'react-router'

import { usePermissions } from '../api/permissions'
import { useNow } from '../format/time'
import { type Action, ActionDialog } from '../servers/ActionDialog'
import { Facts } from '../servers/Facts'
import { Unavailable, isGone } from '../servers/Unavailable'
import { markOf } from '../servers/server'
import { useDialog } from '../servers/useDialog'
import { Failed } from '../ui/states'
import { Terminal } from '../ui/Terminal'
import { Header, Headline } from '../workload/Header'
import { WorkloadTabs } from '../workload/WorkloadTabs'
import type { Workload } from '../workload/workload'
import { Address } from './Address'
import { Rollout } from './Rollout'
import { EditDialog, ScaleDialog } from './ServiceDialogs'
import { Versions } from './Versions'
import { remove } from './actions'
import { type Service, type Version, kind, serviceQuery } from './queries'
import { summarize } from './summary'
import './services.css'

export default function ServicePage() {
  const { id = '' } = useParams()
  const query = useQuery(serviceQuery(id))
  if (!query.data || isGone(query)) return <Unavailable query={query} noun="service" collection="services" />
  return <><Failed of={query} /><Page key={id} {...query.data} /></>
}

function Page({ service, versions }: { service: Service; versions: Version[] }) {
  const { id, name, namespace, state, canary, settings } = service
  const { may } = usePermissions(namespace)
  const [dialog, show] = useDialog()
  const navigate = useNavigate()
  const workload: Workload = { collection: 'services', id, kind, namespace, name, live: state !== 'Suspended' }
  const ask = (action: Action) => show((close) => <ActionDialog collection="services" action={action} onClose={close} />)
  const onAction = may('change', kind) ? ask : undefined
  const leave = () => void navigate(`/services?namespace=${namespace}`, { state: { notice: `Service ${name} was deleted.` } })
  return (
    <>
      <Header workload={workload} mark={markOf(service)} state={state.toLowerCase()} queue={service.effectiveQueue} user={service.user}>
        <span className="end">
          {onAction && <button className="btn" onClick={() => show((close) => <EditDialog service={service} onClose={close} />)}>Edit</button>}
          {onAction && <button className="btn" onClick={() => show((close) => <ScaleDialog service={service} onClose={close} />)}>Scale</button>}
          {may('delete', kind) && <button className="btn danger" onClick={() => ask(remove(service, leave))}>Delete</button>}
        </span>
      </Header>
      <Headline summary={summarize(service, versions, useNow())} />
      <Facts of={{
        Address: (service.url ?? service.addresses) && <Address service={service} />,
        Autoscaling: settings?.maxReplicas && (settings.replicas > 0 ? `${settings.replicas} to ${settings.maxReplicas} pods` : 'paused'),
      }} />
      {canary && <Rollout service={service} canary={canary} onAction={onAction} />}
      <Versions service={service} versions={versions} onAction={onAction} />
      <WorkloadTabs workload={workload} />
      {dialog}
      <Terminal command="muster service status" args={[['-n', namespace], [name]]} />
    </>
  )
}
