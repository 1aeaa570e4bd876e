import { Checkbox, type Form, QueueField, SizeField, TextField } from '../servers/form'
import { Field } from '../ui/Field'
import { Variables } from './Variables'
import type { Service } from './queries'
import type { Values } from './values'
import { joinWords } from './words'
import './services.css'

interface Props {
  form: Form<Values>
  // settings are the current settings of a service that is edited.
  settings?: Service['settings']
}

// ServiceFields has all fields of a service except its name.
export function ServiceFields({ form, namespace, settings }: Props & { namespace: string }) {
  const commandHint = settings?.imageArgs
    ? `The image's command runs with the arguments ${joinWords(settings.imageArgs)}. A command here replaces both.`
    : "Defaults to the image's command. Quote arguments as in a shell."
  return (
    <>
      <div className="fields">
        <TextField form={form} name="image" label="Image" full required placeholder="registry.example.com/shop:1" />
        <TextField form={form} name="command" label="Command" full rows={2} hint={commandHint} />
        <TextField form={form} name="ports" label="Ports" hint="Such as 8080, 9000/grpc or 7000/udp." />
        <TextField form={form} name="hosts" label="Hosts" hint="For requests from outside the cluster." />
      </div>
      <fieldset>
        <legend>Size</legend>
        <div className="fields">
          <ReplicaFields form={form} />
          <TextField form={form} name="cpu" label="CPU per pod" hint="Such as 2 or 500m." />
          <SizeField form={form} name="memory" label="Memory per pod" hint="Such as 512Mi or 2Gi." />
          <QueueField form={form} namespace={namespace} emptyLabel={settings && 'No queue of its own'} />
        </div>
      </fieldset>
      <Variables form={form} />
      <RolloutFields form={form} settings={settings} />
    </>
  )
}

export function ReplicaFields({ form }: Props) {
  return (
    <>
      <TextField form={form} name="replicas" label="Pods" type="number" required min={0} max={10_000} hint="With autoscaling, the minimum. 0 stops all pods." />
      <TextField form={form} name="maxReplicas" label="Autoscale up to" type="number" min={1} max={10_000} hint="Optional. Needs a CPU request." />
    </>
  )
}

function RolloutFields({ form, settings }: Props) {
  const { canary, check, onMissingData } = form.values
  const checkHint = settings?.checkQuery ? 'The service has a custom query. A name here replaces it.' : 'Optional. The name of a check that the administrator has defined with its limit, such as traefik or envoy.'
  return (
    <fieldset>
      <legend>Rollout</legend>
      <Checkbox checked={canary} onChange={(checked) => form.set('canary', checked)}>Roll out new versions as a canary</Checkbox>
      {canary && (
        <div className="fields">
          <TextField form={form} name="steps" label="Steps" hint="Percentages of requests. Splitting needs a host." />
          <TextField form={form} name="interval" label="Step duration" hint="Such as 5m. Defaults to 1m." />
          <TextField form={form} name="check" label="Check" hint={checkHint} />
          {check.trim() && (
            <Field label="If the check has no data">
              {(control) => (
                <select {...control} value={onMissingData} onChange={(event) => form.set('onMissingData', event.target.value)}>
                  {!settings?.onMissingData && <option value="">Cluster default</option>}
                  <option value="pause">Pause the rollout</option>
                  <option value="continue">Continue</option>
                </select>
              )}
            </Field>
          )}
        </div>
      )}
    </fieldset>
  )
}
