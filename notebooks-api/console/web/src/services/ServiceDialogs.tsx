import { useNavigate } from 'react-router'

import { api, dataOf } from '../api/client'
import { usePermissions } from '../api/permissions'
import { NameField, useForm } from '../servers/form'
import { paramsOf, useChange } from '../servers/server'
import { FormDialog } from '../ui/FormDialog'
import { FormError } from '../ui/FormError'
import { ReplicaFields, ServiceFields } from './ServiceFields'
import type { Service } from './queries'
import { type Values, changeOf, valuesOf } from './values'

export function DeployDialog({ namespace, onClose }: { namespace: string; onClose: () => void }) {
  const navigate = useNavigate()
  const { defaultQueue } = usePermissions(namespace)
  const request = useChange('services', async (input: Values) => {
    const values = { ...input, queue: input.queue || defaultQueue } // A service that names no queue is not charged.
    const { id } = dataOf(await api.POST('/v1/services', { body: { namespace, name: values.name, ...changeOf(valuesOf(), values) } }))
    await navigate(`/services/${id}`)
  })
  const form = useForm(valuesOf(), request)
  return (
    <FormDialog title={`Deploy a service in ${namespace}`} action="Deploy" onSubmit={() => request.mutateAsync(form.values)} onClose={onClose}>
      <div className="fields"><NameField form={form} /></div>
      <ServiceFields form={form} namespace={namespace} />
      <FormError error={form.error} />
    </FormDialog>
  )
}

interface Props {
  service: Service
  onClose: () => void
}

function useEdit(service: Service) {
  const before = valuesOf(service)
  const request = useChange('services', async (values: Values) => api.PATCH('/v1/services/{id}', { ...paramsOf(service), body: changeOf(before, values) }))
  const form = useForm(before, request)
  return { form, save: () => request.mutateAsync(form.values) }
}

export function EditDialog({ service, onClose }: Props) {
  const { form, save } = useEdit(service)
  return (
    <FormDialog title={`Edit ${service.name}`} action="Save" onSubmit={save} onClose={onClose}>
      <p>A change to the image, command, ports, CPU, memory or variables rolls out a new version. Settings that this form does not show are kept.</p>
      <ServiceFields form={form} namespace={service.namespace} settings={service.settings} />
      <FormError error={form.error} />
    </FormDialog>
  )
}

export function ScaleDialog({ service, onClose }: Props) {
  const { form, save } = useEdit(service)
  return (
    <FormDialog title={`Scale ${service.name}`} action="Scale" onSubmit={save} onClose={onClose}>
      <div className="fields"><ReplicaFields form={form} /></div>
      {form.values.replicas === '0' && <p role="status">The service stops serving requests until you scale it up again.</p>}
      <FormError error={form.error} />
    </FormDialog>
  )
}
