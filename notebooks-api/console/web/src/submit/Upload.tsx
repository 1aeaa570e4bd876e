import { useMutation, useQuery } from '@tanstack/react-query'
import { useEffect, useRef, useState } from 'react'

import { uploadedName } from './fields'
import { FileButton } from './FileButton'
import { forLinux } from './textFile'
import { maxFileSize, upload, uploadKey } from './artifacts'

interface Props {
  label: string
  namespace: string
  multiple: boolean
  // replaceable lists the URLs of the form's files that an upload with the same name replaces.
  replaceable?: string[]
  onUploaded: (urls: string[]) => void
}

interface Outcome {
  url?: string
  note: string
}

function formatSize(bytes: number): string {
  return bytes >= 2 ** 30 ? `${+(bytes / 2 ** 30).toFixed(1)} GiB` : `${+(bytes / 2 ** 20).toFixed(1)} MiB`
}

// Upload stores the files that the user chooses, one after another, and shows the progress and each outcome.
export function Upload({ label, namespace, multiple, replaceable = [], onUploaded }: Props) {
  const limit = useQuery(maxFileSize(namespace))
  const [progress, setProgress] = useState({ name: '', fraction: 0 })
  const cancellation = useRef<AbortController>(null)
  useEffect(() => () => cancellation.current?.abort(), [])
  const store = async (chosen: File, signal: AbortSignal): Promise<Outcome> => {
    const { name } = chosen
    if (limit.data && chosen.size > limit.data) return { note: `${name} was not uploaded: the limit is ${formatSize(limit.data)}.` }
    try {
      setProgress({ name, fraction: 0 })
      const file = await forLinux(chosen)
      const url = await upload(file, namespace, (fraction) => setProgress({ name, fraction }), signal)
      const conversion = file === chosen ? '' : ', converted to UTF-8 with Unix line ends'
      const replacement = replaceable.map(uploadedName).includes(uploadedName(url)) ? ' It replaces the earlier file with the same name.' : ''
      return { url, note: `Uploaded ${name}${conversion}.${replacement}` }
    } catch (error) {
      return { note: `${name} was not uploaded: ${signal.aborted ? 'cancelled' : (error as Error).message}.` }
    }
  }
  const mutation = useMutation({
    mutationKey: uploadKey,
    mutationFn: async (files: File[]) => {
      const { signal } = (cancellation.current = new AbortController())
      const outcomes: Outcome[] = []
      for (const file of files) outcomes.push(await store(file, signal))
      return outcomes
    },
    onSuccess: (outcomes) => {
      const urls = outcomes.flatMap(({ url }) => url ?? [])
      if (urls.length > 0) onUploaded(urls)
    },
  })
  if (limit.error) return <p className="q">Uploads are unavailable: {limit.error.message}.</p>
  return (
    <div>
      <div className="bar">
        <FileButton label={label} multiple={multiple} disabled={mutation.isPending} onChoose={mutation.mutate} />
        {mutation.isPending ? (
          <>
            <progress aria-label={`Uploading ${progress.name}`} value={progress.fraction} /> {Math.floor(100 * progress.fraction)}%
            <button type="button" className="btn" onClick={() => cancellation.current?.abort()}>Cancel the upload</button>
          </>
        ) : limit.data !== undefined && <span className="q">Up to {formatSize(limit.data)} each</span>}
      </div>
      <div role="status">{mutation.data?.map(({ url, note }) => <p key={note} className={url ? 'q' : 'error'}>{note}</p>)}</div>
    </div>
  )
}
