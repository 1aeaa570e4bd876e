import { ConfirmButton } from '../ui/ConfirmButton'

interface Props {
  // text is undefined while the form is shown.
  text: string | undefined
  // formText returns the form's manifest as YAML.
  formText: () => string
  onChange: (text: string | undefined) => void
}

// ModeButton switches between the form and the manifest's text. The form cannot show changes that were made to the text.
export function ModeButton({ text, formText, onChange }: Props) {
  if (text === undefined) {
    return <div className="bar mode"><button className="btn" onClick={() => onChange(formText())}>Edit as YAML</button><span className="q">Shows all fields of the job.</span></div>
  }
  const [label, back] = ['Back to the form', () => onChange(undefined)]
  return (
    <div className="bar mode">
      {text === formText()
        ? <button className="btn" onClick={back}>{label}</button>
        : <ConfirmButton label={label} question="Discard your changes to the YAML?" consequence="The form returns to its earlier values." disabled={false} onConfirm={back} />}
    </div>
  )
}
