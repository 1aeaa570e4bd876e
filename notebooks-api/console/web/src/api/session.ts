// When the session ends, the console stays on its page, so that no form loses its input. The user signs in again in
// another tab, which shares the session cookie.

let wasSignedIn = false
let renewal: { done: Promise<void>; resolve: () => void } | undefined
const listeners = new Set<() => void>()

export function subscribeToSession(listener: () => void): () => void {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

export function hasSessionEnded(): boolean {
  return renewal !== undefined
}

// confirmSession records that the server has accepted a request.
export function confirmSession() {
  wasSignedIn = true
}

// endSession handles a 401 response. The promise resolves when the user has signed in again. A page that never had a
// session has no input to lose, so it redirects to the sign-in page.
export function endSession(): Promise<void> {
  if (!wasSignedIn) {
    location.assign(`/login?next=${encodeURIComponent(location.pathname + location.search)}`)
    return new Promise(() => undefined)
  }
  if (!renewal) {
    let resolve: () => void = () => undefined
    const done = new Promise<void>((settle) => (resolve = settle))
    renewal = { done, resolve }
    for (const listener of listeners) listener()
  }
  return renewal.done
}

// resumeSession resumes the waiting requests if the user has signed in again, and reports whether they have.
export async function resumeSession(): Promise<boolean> {
  if (!(await fetch('/v1/me').then(({ ok }) => ok, () => false))) return false
  renewal?.resolve()
  renewal = undefined
  for (const listener of listeners) listener()
  return true
}
