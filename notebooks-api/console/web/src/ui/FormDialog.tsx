import { type ReactNode, useEffect, useId, useRef, useState } from 'react'

interface Props {
  title: ReactNode
  // action is the label of the submit button.
  action: string
  danger?: boolean
  // onSubmit sends the request. The dialog closes if the promise resolves, and keeps its input if the promise rejects.
  // The caller shows the error in children, with Field or ActionError.
  onSubmit: () => Promise<unknown>
  onClose: () => void
  children: ReactNode
}

// FormDialog is a modal form that is open while it is rendered. For a plain confirmation, use ConfirmButton.
export function FormDialog({ title, action, danger, onSubmit, onClose, children }: Props) {
  const dialog = useRef<HTMLDialogElement>(null)
  const heading = useId()
  const [pending, setPending] = useState(false)
  useEffect(() => {
    if (!dialog.current?.open) dialog.current?.showModal()
  }, [])
  const close = () => dialog.current?.close()
  const submit = () => {
    setPending(true)
    onSubmit().then(close, () => setPending(false))
  }
  return (
    <dialog ref={dialog} className="confirm" aria-labelledby={heading} onClose={onClose}>
      <form onSubmit={(event) => { event.preventDefault(); submit() }}>
        <h2 id={heading}>{title}</h2>
        {children}
        <p className="bar">
          <button type="button" className="btn" onClick={close}>Go back</button>
          <button className={danger ? 'btn danger' : 'btn go'} disabled={pending}>{action}</button>
        </p>
      </form>
    </dialog>
  )
}
