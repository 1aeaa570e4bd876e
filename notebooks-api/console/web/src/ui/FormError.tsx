import { useLayoutEffect, useRef, useState } from 'react'

import { ActionError, fieldError } from './Field'

// FormError moves the focus to the field that shows an error. If the form has no such field, FormError shows the error.
export function FormError({ error }: { error: Error | null }) {
  const message = useRef<HTMLParagraphElement>(null)
  const [shownAtField, setShownAtField] = useState<Error>()
  useLayoutEffect(() => {
    if (!error) return
    const invalid = message.current?.closest('form')?.querySelector<HTMLElement>('[aria-invalid="true"]')
    if (invalid && fieldError(error, 'body') !== undefined) {
      setShownAtField(error)
      invalid.focus()
    } else message.current?.scrollIntoView({ block: 'nearest' })
  }, [error])
  const hidden = !error || error === shownAtField
  return <p ref={message} hidden={hidden}>{!hidden && <ActionError error={error} />}</p>
}
