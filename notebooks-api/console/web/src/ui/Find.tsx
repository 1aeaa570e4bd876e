import { type KeyboardEvent, useEffect, useRef, useState } from 'react'
import { useNavigate } from 'react-router'

import { type Target, useTargets } from './targets'
import './find.css'

// Find is a search dialog that opens a workload or queue by part of its name.
export function Find() {
  const dialog = useRef<HTMLDialogElement>(null)
  const [text, setText] = useState('')
  const [selected, setChosen] = useState(0)
  const navigate = useNavigate()
  const { found, note } = useTargets(text)
  const open = () => {
    setText('')
    setChosen(0)
    dialog.current?.showModal()
  }
  useEffect(() => {
    const onKey = (event: globalThis.KeyboardEvent) => {
      if (event.key !== '/' || event.ctrlKey || event.metaKey || isTyping(event.target)) return
      event.preventDefault()
      open()
    }
    addEventListener('keydown', onKey)
    return () => removeEventListener('keydown', onKey)
  }, [])
  const visit = (target: Target | undefined) => {
    if (!target) return
    dialog.current?.close()
    setText('')
    void navigate(target.to)
  }
  const onKey = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
    if (step) {
      event.preventDefault()
      setChosen((current) => Math.max(Math.min(current + step, found.length - 1), 0))
    } else if (event.key === 'Enter') {
      event.preventDefault()
      visit(found[selected])
    }
  }
  return (
    <>
      <button className="btn" onClick={open}>Find <kbd>/</kbd></button>
      <dialog ref={dialog} aria-label="Find by name" onClick={(event) => event.target === dialog.current && dialog.current.close()}>
        <input
          autoFocus value={text} maxLength={253} placeholder="Job, service, VM, notebook or queue" aria-label="Part of a name" role="combobox" aria-expanded="true"
          aria-controls="found" aria-activedescendant={found.length ? `found-${selected}` : undefined} onKeyDown={onKey}
          onChange={(event) => {
            setText(event.target.value)
            setChosen(0)
          }}
        />
        <ul id="found" role="listbox" aria-label="Search results">
          {found.map((target, i) => (
            <li key={target.to} id={`found-${i}`} role="option" aria-selected={i === selected} onClick={() => visit(target)}>
              <span className="m">{target.name}</span> <span>{target.description}</span>
            </li>
          ))}
        </ul>
        <p className="q find-note" role="status">{note}</p>
      </dialog>
    </>
  )
}

export function isTyping(target: EventTarget | null): boolean {
  return target instanceof HTMLElement && (target.isContentEditable || ['INPUT', 'SELECT', 'TEXTAREA'].includes(target.tagName))
}
