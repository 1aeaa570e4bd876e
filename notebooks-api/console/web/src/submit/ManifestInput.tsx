import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'

import { CopyButton } from '../ui/CopyButton'
import { Field } from '../ui/Field'
import { fileName } from './fields'
import { FileButton } from './FileButton'
import { readManifest } from './textFile'
import { Upload } from './Upload'

interface Props {
  text: string
  error: string | undefined
  namespace: string
  onChange: (text: string) => void
}

// ManifestInput edits a manifest as text.
export function ManifestInput({ text, error, namespace, onChange }: Props) {
  const reading = useMutation({ mutationFn: readManifest, onSuccess: onChange })
  const [urls, setURLs] = useState<string[]>([])
  return (
    <>
      <div className="bar full">
        <FileButton label="Open a manifest file" onChoose={([file]) => file && reading.mutate(file)} />
        <span className="error" role="alert">{reading.error?.message}</span>
      </div>
      <Field label="Manifest" hint="One job or schedule, as YAML or JSON" error={error} full>
        {(control) => <textarea {...control} rows={22} wrap="off" spellCheck={false} autoCapitalize="off" value={text} onChange={(event) => onChange(event.target.value)} />}
      </Field>
      <div className="full">
        <Upload label="Upload files" namespace={namespace} multiple onUploaded={(added) => setURLs([...new Set([...urls, ...added])])} />
        {urls.length > 0 && <p>Copy each URL into the manifest. The job downloads the file from there.</p>}
        {urls.map((url) => <p key={url}><code>{url}</code> <CopyButton text={url} name={fileName(url)} /></p>)}
      </div>
    </>
  )
}
