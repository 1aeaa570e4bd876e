import { useState } from 'react'

// CopyButton copies a text. name identifies the text for screen reader users.
export function CopyButton({ text, name }: { text: string; name?: string }) {
  const [copied, setCopied] = useState(false)
  // The clipboard API is available only over HTTPS or on localhost.
  if (!window.isSecureContext) return null
  const copy = async () => {
    await navigator.clipboard.writeText(text)
    setCopied(true)
    setTimeout(() => setCopied(false), 1500)
  }
  return (
    <button type="button" className="btn" onClick={() => void copy()} aria-live="polite">
      {copied ? 'Copied' : 'Copy'}{name && <span className="sr"> {name}</span>}
    </button>
  )
}
