import { useQuery } from '@tanstack/react-query'

import { usePermissions } from '../api/permissions'
import { firstSentence } from '../format/text'
import { ServerList } from '../servers/ServerList'
import { useScope } from '../servers/scope'
import { useDialog } from '../servers/useDialog'
import { Terminal } from '../ui/Terminal'
import { CreateDialog } from './VMDialogs'
import { type VM, kind, vmsIn } from './queries'
import { diskOf, pendingResizeOf, phaseOf, sizeOf } from './summary'

const columns = { Size: sizeOf, Disk: diskOf, Address: ({ address }: VM) => address, Node: ({ node }: VM) => node }

function status(vm: VM): string {
  const phase = phaseOf(vm).toLowerCase()
  const resize = pendingResizeOf(vm)
  if (resize && (phase === 'running' || phase === 'stopped')) return `${phase}; requested ${firstSentence(resize)}`
  return vm.message && phase !== 'stopped' ? `${phase}: ${firstSentence(vm.message)}` : phase
}

export default function VMsPage() {
  const scope = useScope()
  const { namespace } = scope
  const vms = useQuery(vmsIn(scope))
  const { may } = usePermissions(namespace)
  const [dialog, show] = useDialog()
  return (
    <>
      <ServerList
        title="VMs" noun="VM" query={vms} scope={scope} columns={columns} status={status}
        empty="A light VM is a pod that behaves like a virtual machine: it runs systemd, accepts SSH logins, and has a persistent disk."
      >
        {may('create', kind) && <button className="btn go" onClick={() => show((close) => <CreateDialog namespace={namespace} onClose={close} />)}>Create a VM</button>}
      </ServerList>
      {dialog}
      <Terminal command="muster vm list" args={[scope.all ? ['-A'] : ['-n', namespace]]} />
    </>
  )
}
