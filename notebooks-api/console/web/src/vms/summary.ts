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

export function sizeOf({ size: { cpu, memory } }: VM): string {
  return [cpu && `${cpu} ${cpu === '1' ? 'CPU' : 'CPUs'}`, memory && `${memory} of memory`].filter(Boolean).join(', ')
}

export function diskOf({ ephemeral, diskSize, size }: VM): string | undefined {
  return ephemeral ? 'not persistent' : (diskSize ?? size.disk)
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
  return vm.message ?? (vm.firstStart?.state === 'Failed' ? vm.firstStart.message : undefined)
}
