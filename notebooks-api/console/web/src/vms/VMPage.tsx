import { useQuery } from '@tanstack/react-query'
import { Link, useParams } from 'react-router'

import { usePermissions } from '../api/permissions'
import { useNow } from '../format/time'
import { Facts } from '../servers/Facts'
import { Unavailable, isGone } from '../servers/Unavailable'
import { markOf } from '../servers/server'
import { useDialog } from '../servers/useDialog'
import { Failed } from '../ui/states'
import { KubeconfigTerminal, Terminal } from '../ui/Terminal'
import { Header, Headline } from '../workload/Header'
import { WorkloadTabs } from '../workload/WorkloadTabs'
import type { Workload } from '../workload/workload'
import { VMActions } from './VMActions'
import { type VM, kind, vmQuery } from './queries'
import { diskOf, pendingResizeOf, phaseOf, sizeOf, summarize } from './summary'
import './vms.css'

export default function VMPage() {
  const { id = '' } = useParams()
  const query = useQuery(vmQuery(id))
  if (!query.data || isGone(query)) return <Unavailable query={query} noun="VM" collection="vms" />
  return <><Failed of={query} /><Page key={id} vm={query.data} /></>
}

function Page({ vm }: { vm: VM }) {
  const { id, name, namespace } = vm
  const [dialog, show] = useDialog()
  const phase = phaseOf(vm)
  const workload: Workload = { collection: 'vms', id, kind, namespace, name, live: phase !== 'Stopped' && phase !== 'Failed' }
  return (
    <>
      <Header workload={workload} mark={markOf(vm)} state={phase.toLowerCase()} queue={vm.effectiveQueue} user={vm.user}>
        <VMActions vm={vm} show={show} />
      </Header>
      <Headline summary={summarize(vm, useNow())} />
      <Facts of={{
        Size: sizeOf(vm), Disk: diskOf(vm), 'Address in the cluster': vm.address, 'Host name': vm.hostname, Node: vm.node,
        'First-start script': vm.firstStart?.state.toLowerCase(),
      }} />
      {vm.pendingSize && <Facts of={{ 'Requested size': pendingResizeOf(vm) }} />}
      {phase === 'Running' && <HowToConnect vm={vm} />}
      <WorkloadTabs workload={workload} />
      {dialog}
      <Terminal command="muster vm list" args={[['-n', namespace]]} />
    </>
  )
}

function HowToConnect({ vm: { name, namespace, sshKeysSecret } }: { vm: VM }) {
  if (!usePermissions(namespace).exec) return null
  return (
    <div className="connect">
      <Link className="btn go" to="?tab=terminal" preventScrollReset>Open a terminal</Link>
      {sshKeysSecret
        ? <KubeconfigTerminal command="muster vm ssh" args={[['-n', namespace], [name]]}>Or with a kubeconfig and your SSH key</KubeconfigTerminal>
        : <KubeconfigTerminal command="muster vm console" args={[['-n', namespace], [name]]}>Or with a kubeconfig</KubeconfigTerminal>}
    </div>
  )
}
