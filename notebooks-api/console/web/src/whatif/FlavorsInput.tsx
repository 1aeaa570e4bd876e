import { useState } from 'react'

// FlavorsInput edits a comma-separated list of flavors. While it has the focus, it shows the text as the user typed it.
export function FlavorsInput({ value, onChange }: { value: string; onChange: (flavors: string) => void }) {
  const [draft, setDraft] = useState<string>()
  const edit = (text: string) => {
    setDraft(text)
    onChange(text.split(/[\s,]+/).filter(Boolean).join(','))
  }
  return (
    <input
      type="text" aria-label="Flavors" placeholder="any flavor" title="Flavors in order of preference, such as h100,a100" spellCheck={false}
      value={draft ?? value} onChange={(event) => edit(event.target.value)} onBlur={() => setDraft(undefined)}
    />
  )
}
