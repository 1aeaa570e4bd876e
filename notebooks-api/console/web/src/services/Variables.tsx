import { capitalize } from '../format/text'
import { Checkbox, type Form } from '../servers/form'
import type { Values, Variable } from './values'

// Variables edits the environment variables of a service.
export function Variables({ form }: { form: Form<Values> }) {
  const { env } = form.values
  const error = form.errorAt('env')
  const update = (key: number, change: Partial<Variable>) => form.set('env', env.map((v) => (v.key === key ? { ...v, ...change } : v)))
  // New rows have negative keys, which differ from the keys of the service's variables.
  const add = () => form.set('env', [...env, { key: Math.min(0, ...env.map(({ key }) => key)) - 1, name: '', value: '', secret: false, stored: false }])
  return (
    <fieldset aria-invalid={Boolean(error)} tabIndex={-1}>
      <legend>Environment variables</legend>
      {env.map(({ key, name, value, secret, stored }, i) => (
        <div key={key} className="variable">
          <input
            className="field" aria-label={`Name of variable ${i + 1}`} placeholder="NAME" value={name} readOnly={stored} autoFocus={key < 0}
            autoCapitalize="off" spellCheck={false} onChange={(event) => update(key, { name: event.target.value })}
          />
          <textarea
            className="field" aria-label={`Value of variable ${i + 1}`} placeholder={stored ? 'unchanged' : 'value'} rows={1} value={value}
            autoCapitalize="off" spellCheck={false} onChange={(event) => update(key, { value: event.target.value })}
          />
          <Checkbox checked={secret} onChange={(checked) => update(key, { secret: checked })}>Secret<span className="sr"> variable {i + 1}</span></Checkbox>
          <button type="button" className="btn" onClick={() => form.set('env', env.filter((v) => v.key !== key))}>Remove<span className="sr"> variable {i + 1}</span></button>
        </div>
      ))}
      {error && <p className="error" role="alert">{capitalize(error)}</p>}
      <button type="button" className="btn add-variable" onClick={add}>Add a variable</button>
    </fieldset>
  )
}
