import { api } from '../api/client'
import { usePermissions } from '../api/permissions'
import { ActionButton } from '../servers/ActionButton'
import { type Action, ActionDialog } from '../servers/ActionDialog'
import { paramsOf, useChange } from '../servers/server'
import type { ShowDialog } from '../servers/useDialog'
import { ActionError } from '../ui/Field'
import { DeleteDialog, ResizeDialog } from './VMDialogs'
import { type VM, kind } from './queries'
import { phaseOf } from './summary'

const stop = (vm: VM): Action => ({
  label: 'Stop',
  question: `Stop ${vm.name}?`,
  consequence: `All processes and sessions end. ${vm.ephemeral ? 'This VM has no persistent disk, so all its files are lost.' : 'The disk is kept.'} The VM releases its capacity, and may have to wait when you start it again.`,
  danger: true,
  run: () => api.POST('/v1/vms/{id}:stop', paramsOf(vm)),
})

const reboot = (vm: VM): Action => ({
  label: 'Reboot',
  question: `Reboot ${vm.name}?`,
  consequence: 'All processes and sessions end, and unsaved work is lost. The VM keeps its capacity.',
  danger: true,
  run: () => api.POST('/v1/vms/{id}:reboot', paramsOf(vm)),
})

// VMActions offers the actions that the user may take in the VM's current phase.
export function VMActions({ vm, show }: { vm: VM; show: ShowDialog }) {
  const { may, exec } = usePermissions(vm.namespace)
  const start = useChange('vms', () => api.POST('/v1/vms/{id}:start', paramsOf(vm)))
  const ask = (action: Action) => show((close) => <ActionDialog collection="vms" action={action} onClose={close} />)
  const mayChange = may('change', kind)
  return (
    <span className="end">
      <ActionError error={start.error} />
      {exec && phaseOf(vm) === 'Running' && <ActionButton action={reboot(vm)} onAction={ask} />}
      {mayChange && (vm.stopped
        ? <button className="btn go" disabled={start.isPending} onClick={() => start.mutate()}>Start</button>
        : <ActionButton action={stop(vm)} onAction={ask} />)}
      {mayChange && <button className="btn" onClick={() => show((close) => <ResizeDialog vm={vm} onClose={close} />)}>Resize</button>}
      {may('delete', kind) && <button className="btn danger" onClick={() => show((close) => <DeleteDialog vm={vm} onClose={close} />)}>Delete</button>}
    </span>
  )
}
