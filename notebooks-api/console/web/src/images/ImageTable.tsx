import { useState } from 'react'

import { usePermissions } from '../api/permissions'
import { count, list } from '../format/text'
import { formatDuration, useNow } from '../format/time'
import { formatValue } from '../metrics/units'
import { Cell } from '../ui/Cell'
import { CopyButton } from '../ui/CopyButton'
import { DeleteDialog } from './DeleteDialog'
import { nameOf, shortenDigest } from './names'
import type { Image, Project } from './queries'

const keyOf = ({ repository, digest }: Image) => `${repository}@${digest}`

export function ImageTable({ project: { host, namespace, images } }: { project: Project }) {
  const mayDelete = usePermissions(namespace).may('delete', 'Image')
  const [chosen, setChosen] = useState<Image>()
  // The dialog shows current data, because pods can start to use the image while the dialog is open.
  const current = chosen && (images.find((image) => keyOf(image) === keyOf(chosen)) ?? chosen)
  const now = useNow()
  const row = (image: Image) => {
    const name = shortenDigest(nameOf(image))
    const size = formatValue(image.sizeBytes, 'bytes')
    const age = formatDuration(Math.max(0, now.getTime() - new Date(image.pushed).getTime()))
    return (
      <tr key={keyOf(image)}>
        <td><Cell mark={image.pods > 0 ? 'has' : 'free'} label={image.pods > 0 ? 'In use' : 'Not in use'} /></td>
        <td className="image-name">
          <span className="m b" title={image.digest}>{name}</span> <span className="q">{describeTags(image)}</span>
          <span className="small q">{size}, {count(image.pods, 'pod')}, pushed {age} ago</span>
        </td>
        <td className="n x">{size}</td>
        <td className="n x">{image.pods}</td>
        <td className="n x q">{age}</td>
        <td className="acts">
          <CopyButton text={`${host}/${namespace}/${nameOf(image)}`} name={`the full name of ${name}`} />{' '}
          {mayDelete && !image.immutable && <button className="btn danger" aria-label={`Delete ${name}`} onClick={() => setChosen(image)}>Delete</button>}
        </td>
      </tr>
    )
  }
  return (
    <>
      {images.length > 0 && (
        <table className="rows">
          <thead>
            <tr>
              <th><span className="sr">State</span></th><th>Image</th><th className="n">Size</th><th className="n">Pods</th><th className="n">Age</th>
              <th><span className="sr">Actions</span></th>
            </tr>
          </thead>
          <tbody>{images.map(row)}</tbody>
        </table>
      )}
      {current && <DeleteDialog namespace={namespace} image={current} onClose={() => setChosen(undefined)} />}
    </>
  )
}

function describeTags({ tags, immutable }: Image): string {
  if (tags.length === 0) return 'untagged'
  return [tags.length > 1 && `also tagged ${list(tags.slice(1))}`, immutable && 'immutable'].filter(Boolean).join('; ')
}
