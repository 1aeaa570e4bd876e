import { useMutation } from '@tanstack/react-query'

import { ConfirmButton } from '../ui/ConfirmButton'

interface Props {
  // text is undefined while the form is shown.
  text: string | undefined
  // formText returns the form's manifest as YAML.
  formText: () => Promise<string>
  onChange: (text: string | undefined) => void
}

// ModeButton switches between the form and the manifest's text. The form cannot show changes that were made to the text.
export function ModeButton({ text, formText, onChange }: Props) {
  const opened = useMutation({ mutationFn: formText, onSuccess: (yaml) => onChange(yaml) })
  if (text === undefined) {
    return (
      <div className="bar mode">
        <button className="btn" disabled={opened.isPending} onClick={() => opened.mutate()}>Edit as YAML</button>
        {opened.error ? <span className="error" role="alert">{opened.error.message}</span> : <span className="q">Shows all fields of the job.</span>}
      </div>
    )
  }
  const [label, back] = ['Back to the form', () => onChange(undefined)]
  return (
    <div className="bar mode">
      {text === opened.data
        ? <button className="btn" onClick={back}>{label}</button>
        : <ConfirmButton label={label} question="Discard your changes to the YAML?" consequence="The form returns to its earlier values." disabled={false} onConfirm={back} />}
    </div>
  )
}
