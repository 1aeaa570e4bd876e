import { useQuery } from '@tanstack/react-query'

import { usePermissions } from '../api/permissions'
import { firstSentence } from '../format/text'
import { ServerList } from '../servers/ServerList'
import { useDialog } from '../servers/useDialog'
import { useNamespace } from '../ui/Namespace'
import { Terminal } from '../ui/Terminal'
import { Address } from './Address'
import { DeployDialog } from './ServiceDialogs'
import { type Service, kind, servicesIn } from './queries'
import { readyPods } from './summary'

const columns = {
  Ready: readyPods,
  Version: ({ version }: Service) => version,
  Image: ({ image }: Service) => <span className="m" title={image}>{image}</span>,
  Address: (service: Service) => <Address service={service} />,
}

const status = ({ message, state }: Service) => firstSentence(message ?? '') || (state === 'Running' ? 'serving' : state.toLowerCase())

export default function ServicesPage() {
  const namespace = useNamespace()
  const services = useQuery(servicesIn(namespace))
  const { may } = usePermissions(namespace)
  const [dialog, show] = useDialog()
  return (
    <>
      <ServerList
        title="Services" noun="service" query={services} columns={columns} status={status}
        empty="A service runs a long-lived server, such as a web application, with versions, canary rollouts and rollbacks."
      >
        {may('create', kind) && <button className="btn go" onClick={() => show((close) => <DeployDialog namespace={namespace} onClose={close} />)}>Deploy a service</button>}
      </ServerList>
      {dialog}
      <Terminal command="muster service list" args={[['-n', namespace]]} />
    </>
  )
}
