import { useQueryClient } from '@tanstack/react-query'
import { useCallback, useEffect, useId, useRef, useState, useSyncExternalStore } from 'react'

import { hasSessionEnded, resumeSession, subscribeToSession } from '../api/session'

// SignInAgain covers the page while the session has ended. The page keeps its state.
export function SignInAgain() {
  return useSyncExternalStore(subscribeToSession, hasSessionEnded) && <Prompt />
}

function Prompt() {
  const client = useQueryClient()
  const dialog = useRef<HTMLDialogElement>(null)
  const heading = useId()
  const [refused, setRefused] = useState(false)
  const resume = useCallback(async () => {
    const resumed = await resumeSession()
    if (resumed) void client.invalidateQueries({ predicate: ({ queryKey }) => queryKey[0] !== 'clone' }) // The user may have changed.
    return resumed
  }, [client])
  const open = () => {
    if (!dialog.current?.open) dialog.current?.showModal()
  }
  useEffect(open, [])
  useEffect(() => {
    const onFocus = () => void resume()
    addEventListener('focus', onFocus)
    return () => removeEventListener('focus', onFocus)
  }, [resume])
  return (
    <dialog ref={dialog} className="confirm session" aria-labelledby={heading} onClose={open}>
      <form onSubmit={(event) => { event.preventDefault(); void resume().then((resumed) => setRefused(!resumed)) }}>
        <h2 id={heading}>Your session has ended</h2>
        <p>Sign in again in a new tab, and then return to this tab. Your input is kept.</p>
        <p className="error" role="alert">{refused && 'You are not signed in yet.'}</p>
        <p className="bar">
          <a className="btn go" href="/login?next=/login" target="_blank" rel="noreferrer">Sign in again</a>
          <button className="btn">Continue</button>
        </p>
      </form>
    </dialog>
  )
}
