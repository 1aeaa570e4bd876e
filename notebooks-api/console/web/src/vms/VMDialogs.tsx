import { useState } from 'react'
import { useNavigate } from 'react-router'

import { Problem, api, dataOf } from '../api/client'
import { type Action, ActionDialog } from '../servers/ActionDialog'
import { Checkbox, NameField, QueueField, SizeField, TextField, useForm } from '../servers/form'
import { paramsOf, useChange } from '../servers/server'
import { FormDialog } from '../ui/FormDialog'
import { FormError } from '../ui/FormError'
import type { VM } from './queries'
import { sizeOf } from './summary'

const newVM = { name: '', queue: '', image: '', cpu: '1', memory: '1Gi', disk: '10Gi', storageClass: '', ephemeral: false, sshKeys: '', firstStart: '' }

export function CreateDialog({ namespace, onClose }: { namespace: string; onClose: () => void }) {
  const navigate = useNavigate()
  const request = useChange('vms', async ({ name, queue, image, cpu, memory, disk, storageClass, ephemeral, sshKeys, firstStart }: typeof newVM) => {
    const body = {
      namespace, name, queue, ephemeral, firstStart, image: image.trim(), cpu: cpu.trim(), memory: memory.trim(), sshKeys: publicKeys(sshKeys),
      ...(!ephemeral && { disk: disk.trim(), storageClass: storageClass.trim() }),
    }
    await navigate(`/vms/${dataOf(await api.POST('/v1/vms', { body })).id}`)
  })
  const form = useForm(newVM, request)
  const { ephemeral } = form.values
  return (
    <FormDialog title={`Create a VM in ${namespace}`} action="Create" onSubmit={() => request.mutateAsync(form.values)} onClose={onClose}>
      <div className="fields">
        <NameField form={form} />
        <QueueField form={form} namespace={namespace} />
        <TextField form={form} name="image" label="Image" full hint="An image with systemd and sshd. Defaults to the administrator's image." />
        <TextField form={form} name="cpu" label="CPUs" required hint="Such as 2 or 500m." />
        <SizeField form={form} name="memory" label="Memory" required hint="Such as 4Gi." />
        <SizeField form={form} name="disk" label="Disk size" disabled={ephemeral} hint="A disk can grow later, but not shrink." />
        <TextField form={form} name="storageClass" label="Storage class" disabled={ephemeral} hint="Defaults to the cluster's default." />
      </div>
      <Checkbox checked={ephemeral} onChange={(checked) => form.set('ephemeral', checked)}>No persistent disk: all files are lost when the VM stops</Checkbox>
      <div className="fields">
        <TextField
          form={form} name="sshKeys" label="SSH public keys" full rows={3} placeholder="ssh-ed25519 AAAA… you@example.com"
          hint="The content of a file such as ~/.ssh/id_ed25519.pub, one key per line. The terminal in the browser needs no key."
        />
        <TextField form={form} name="firstStart" label="First-start script" full rows={3} hint="Optional. Runs as root at the first start with a new disk." />
      </div>
      <FormError error={form.error} />
    </FormDialog>
  )
}

// publicKeys returns the keys to send. The server validates them, but a private key must not leave the browser.
function publicKeys(text: string): string[] {
  if (!/PRIVATE KEY|PuTTY-User-Key-File/.test(text)) return text.trim() ? [text] : []
  const message = 'this is a private key, so it was not sent. Paste the public key, whose file name ends in .pub.'
  throw new Problem(message, 400, '', [{ location: 'body.sshKeys', message }])
}

interface Props {
  vm: VM
  onClose: () => void
}

export function ResizeDialog({ vm, onClose }: Props) {
  const before = { cpu: vm.size.cpu ?? '', memory: vm.size.memory ?? '', disk: vm.size.disk ?? vm.diskSize ?? '' }
  const request = useChange('vms', async (after: typeof before) => {
    const changed = (['cpu', 'memory', 'disk'] as const).filter((name) => after[name].trim() && after[name] !== before[name])
    if (changed.length === 0) return
    await api.POST('/v1/vms/{id}:resize', { ...paramsOf(vm), body: Object.fromEntries(changed.map((name) => [name, after[name].trim()])) })
  })
  const form = useForm(before, request)
  return (
    <FormDialog title={`Resize ${vm.name}`} action="Resize" onSubmit={() => request.mutateAsync(form.values)} onClose={onClose}>
      <p>A running VM is resized without a reboot. More CPUs or memory need quota in its queue and capacity on its node.</p>
      {vm.pendingSize && <p>The fields show the requested size, which is not applied yet. The VM has {sizeOf(vm) || 'no limits'}.</p>}
      <div className="fields">
        <TextField form={form} name="cpu" label="CPUs" hint="Such as 2 or 500m." />
        <SizeField form={form} name="memory" label="Memory" hint="Such as 4Gi." />
        {!vm.ephemeral && <SizeField form={form} name="disk" label="Disk size" hint="A disk cannot shrink." />}
      </div>
      <FormError error={form.error} />
    </FormDialog>
  )
}

export function DeleteDialog({ vm, onClose }: Props) {
  const [disk, setDisk] = useState(false)
  const navigate = useNavigate()
  const action: Action = {
    label: 'Delete',
    question: `Delete VM ${vm.name}?`,
    consequence: `All processes and sessions end. ${vm.ephemeral ? 'All files are lost.' : 'Unless you also delete the disk, it is kept for the next VM with this name.'}`,
    danger: true,
    run: async () => {
      const { disk: outcome, claimName = '' } = dataOf(await api.DELETE('/v1/vms/{id}', paramsOf(vm, { disk })))
      const notice = `VM ${vm.name} was deleted.${outcome === 'None' ? '' : ` Its disk, ${claimName}, was ${outcome.toLowerCase()}.`}`
      await navigate(`/vms?namespace=${vm.namespace}`, { state: { notice } })
    },
  }
  return (
    <ActionDialog collection="vms" action={action} onClose={onClose}>
      {!vm.ephemeral && <Checkbox checked={disk} onChange={setDisk}>Also delete the disk and all its files, if Muster created it for this VM</Checkbox>}
    </ActionDialog>
  )
}
