import { useQuery } from '@tanstack/react-query'

import { usePermissions } from '../api/permissions'
import { firstSentence } from '../format/text'
import { ServerList } from '../servers/ServerList'
import { useScope } from '../servers/scope'
import { useDialog } from '../servers/useDialog'
import { Terminal } from '../ui/Terminal'
import { Address } from './Address'
import { DeployDialog } from './ServiceDialogs'
import { type Service, kind, servicesIn } from './queries'
import { isScaledToZero, readyPods } from './summary'

const columns = {
  Ready: readyPods,
  Version: ({ version }: Service) => version,
  Image: ({ image }: Service) => <span className="m" title={image}>{image}</span>,
  Address: (service: Service) => <Address service={service} />,
}

function status(service: Service): string {
  const { message = '', state } = service
  if (isScaledToZero(service)) return 'scaled to zero'
  return firstSentence(message) || (state === 'Running' ? 'serving' : state.toLowerCase())
}

export default function ServicesPage() {
  const scope = useScope()
  const { namespace } = scope
  const services = useQuery(servicesIn(scope))
  const { may } = usePermissions(namespace)
  const [dialog, show] = useDialog()
  return (
    <>
      <ServerList
        title="Services" noun="service" query={services} scope={scope} columns={columns} status={status}
        empty="A service runs a long-lived server, such as a web application, with versions, canary rollouts and rollbacks."
      >
        {may('create', kind) && <button className="btn go" onClick={() => show((close) => <DeployDialog namespace={namespace} onClose={close} />)}>Deploy a service</button>}
      </ServerList>
      {dialog}
      <Terminal command="muster service list" args={[scope.all ? ['-A'] : ['-n', namespace]]} />
    </>
  )
}
