import { useMutation, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'

import { api } from '../api/client'
import { count, list } from '../format/text'
import { FormDialog } from '../ui/FormDialog'
import { FormError } from '../ui/FormError'
import { nameOf, shortenDigest } from './names'
import type { Image } from './queries'

// DeleteDialog deletes an image by its digest, because a tag can move to another image before the user confirms.
export function DeleteDialog({ namespace, image, onClose }: { namespace: string; image: Image; onClose: () => void }) {
  const client = useQueryClient()
  const [force, setForce] = useState(false)
  const request = useMutation({
    mutationFn: () => api.DELETE('/v1/images', { params: { query: { namespace, image: `${image.repository}@${image.digest}`, force } } }),
    onSettled: () => client.invalidateQueries({ queryKey: ['images', 'list'] }),
  })
  return (
    <FormDialog title={`Delete ${shortenDigest(nameOf(image))}?`} action="Delete" danger onSubmit={() => request.mutateAsync()} onClose={onClose}>
      <p>This deletes the image from namespace {namespace}{image.tags.length > 1 && `, with its tags ${list(image.tags)}`}. You cannot undo the deletion.</p>
      {image.pods > 0 && (
        <>
          <p>{count(image.pods, 'pod uses', 'pods use')} this image. Running containers continue, but a pod that needs to pull the image cannot start.</p>
          <p><label><input type="checkbox" required checked={force} onChange={(event) => setForce(event.target.checked)} /> Delete the image although it is in use</label></p>
        </>
      )}
      <FormError error={request.error} />
    </FormDialog>
  )
}
