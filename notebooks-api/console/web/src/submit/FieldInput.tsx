import { usePermissions } from '../api/permissions'
import { type ControlProps, Field } from '../ui/Field'
import { QueueOptions } from '../ui/QueueOptions'
import { type FormField, addFiles, fileName, splitLines, uploadedName } from './fields'
import { Upload } from './Upload'

interface Props {
  field: FormField
  // value is undefined if the field cannot represent the manifest's value.
  value: string | undefined
  error: string | undefined
  locked: boolean
  namespace: string
  onChange: (text: string) => void
}

export function FieldInput({ field, value, error, locked, namespace, onChange }: Props) {
  const hint = locked ? 'Set by the template' : value === undefined ? 'This value is kept. To change it, edit the job as YAML.' : field.hint
  const input = { value: value ?? '', disabled: locked || value === undefined, namespace, onChange }
  return (
    <Field label={field.label} hint={hint} error={error} full={field.input !== undefined && field.input !== 'queue'}>
      {(control) => <Control field={field} control={control} {...input} />}
    </Field>
  )
}

interface InputProps {
  control: ControlProps
  value: string
  disabled: boolean
  namespace: string
  onChange: (text: string) => void
}

function Control({ field, ...props }: InputProps & { field: FormField }) {
  const { control, value, disabled, namespace, onChange } = props
  const text = { ...control, value, disabled, spellCheck: false, autoCapitalize: 'off', autoComplete: 'off', 'aria-required': field.standIn !== undefined }
  switch (field.input) {
    case 'queue': return <QueueSelect {...props} />
    case 'files': return <FileList {...props} />
    case 'lines': return <textarea {...text} rows={2} onChange={(event) => onChange(event.target.value)} />
    default:
      return (
        <>
          <input {...text} onChange={(event) => onChange(event.target.value)} />
          {field.input === 'file' && !disabled && <Upload label="Upload the application" namespace={namespace} multiple={false} replaceable={[value]} onUploaded={([url = '']) => onChange(url)} />}
        </>
      )
  }
}

function QueueSelect({ control, value, disabled, namespace, onChange }: InputProps) {
  const { queues, loaded } = usePermissions(namespace)
  return (
    <select {...control} value={value} disabled={disabled} onChange={(event) => onChange(event.target.value)}>
      <QueueOptions namespace={namespace} />
      {loaded && value && !queues.includes(value) && <option value={value} disabled>{value} (not available)</option>}
    </select>
  )
}

function FileList({ value, disabled, namespace, onChange }: InputProps) {
  const urls = splitLines(value)
  return (
    <>
      {urls.map((url) => (
        <div key={url} className="bar">
          <span className="m">{uploadedName(url)}</span>
          {uploadedName(url) !== fileName(url) && <span className="q">named <span className="m">{fileName(url)}</span> in the pod</span>}
          <button type="button" className="link as" aria-label={`Remove ${uploadedName(url)}`} disabled={disabled} onClick={() => onChange(urls.filter((other) => other !== url).join('\n'))}>Remove</button>
        </div>
      ))}
      {!disabled && <Upload label="Upload files" namespace={namespace} multiple replaceable={urls} onUploaded={(added) => onChange(addFiles(value, added))} />}
    </>
  )
}
