import { describeAmounts } from '../format/amounts'
import { formatTime } from '../format/time'
import { summaryOf } from '../servers/server'
import type { Summary } from '../workload/Header'
import type { VM } from './queries'

// phaseOf returns the VM's phase. It anticipates the operator's response to a start or a stop.
export function phaseOf({ phase, stopped }: VM): string {
  const isDown = phase === 'Stopped' || phase === 'Failed'
  if (stopped) return isDown ? phase : 'Stopping'
  return phase === 'Stopped' ? 'Starting' : phase
}

function describeSize({ cpu, memory, disk }: VM['size']): string {
  return [cpu && describeAmounts({ cpu }), memory && `${memory} of memory`, disk && `${disk} of disk`].filter(Boolean).join(', ')
}

// sizeOf returns the CPUs and memory that a VM has, which can differ from the requested size.
export const sizeOf = ({ currentSize }: VM) => describeSize({ ...currentSize, disk: '' })

export const diskOf = ({ ephemeral, currentSize }: VM) => (ephemeral ? 'not persistent' : (currentSize.disk ?? 'size unknown'))

// pendingResizeOf returns the requested values that a VM does not have yet, with the reason. It returns undefined if there are none.
export function pendingResizeOf(vm: VM): string | undefined {
  if (!vm.pendingSize) return undefined
  const size = describeSize(vm.pendingSize)
  if (vm.stopped) return `${size}, applied at the next start`
  return `${size}, not applied yet${vm.message && phaseOf(vm) === 'Running' ? `: ${vm.message}` : ''}`
}

export function summarize(vm: VM, now: Date): Summary {
  return summaryOf(sentenceOf(vm, now), detailOf(vm), now)
}

function sentenceOf(vm: VM, now: Date): string {
  switch (phaseOf(vm)) {
    case 'Running':
      return vm.started ? `The VM has been running since ${formatTime(new Date(vm.started), now)}.` : 'The VM is running.'
    case 'Stopping':
      return 'The VM is shutting down.'
    case 'Stopped':
      return 'The VM is stopped.'
    case 'Failed':
      return 'The VM has failed.'
    case 'Starting':
      return vm.needsAction ? 'The VM cannot start.' : 'The VM is starting.'
    default:
      return vm.needsAction ? 'The VM cannot start.' : 'The VM is waiting to start.'
  }
}

function detailOf(vm: VM): string | undefined {
  if (phaseOf(vm) === 'Stopped') return `it uses no CPU or memory${vm.ephemeral ? '' : ', and its disk is kept'}`
  if (phaseOf(vm) === 'Running' && vm.pendingSize) return 'a resize is not applied yet' // The message is beside the requested size.
  return vm.message ?? (vm.firstStart?.state === 'Failed' ? vm.firstStart.message : undefined)
}
