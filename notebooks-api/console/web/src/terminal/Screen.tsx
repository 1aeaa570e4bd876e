import { FitAddon } from '@xterm/addon-fit'
import { Terminal } from '@xterm/xterm'
import '@xterm/xterm/css/xterm.css'
import { useEffect, useRef } from 'react'

import { type Notice, connect } from './connection'
import { openWithStyleSheets } from './styles'

interface Props {
  url: string
  // open is false after the session has ended. The screen then keeps its content.
  open: boolean
  screenReader: boolean
  onNotice: (notice: Notice) => void
}

// Screen shows one terminal session.
export default function Screen({ url, open, screenReader, onNotice }: Props) {
  const host = useRef<HTMLDivElement>(null)
  const current = useRef<Terminal>(null)

  useEffect(() => {
    const parent = host.current
    if (!parent) return
    const terminal = new Terminal({
      fontFamily: getComputedStyle(parent).fontFamily, fontSize: 13, scrollback: 10_000,
      minimumContrastRatio: 4.5, theme: { background: '#0f1415', foreground: '#e7eeee' },
    })
    const fit = new FitAddon()
    terminal.loadAddon(fit)
    terminal.attachCustomKeyEventHandler(keyFilter(terminal))
    const removeStyles = openWithStyleSheets(() => terminal.open(parent))
    fit.fit()
    terminal.focus()
    parent.scrollIntoView({ block: 'nearest' })
    const observer = new ResizeObserver(() => fit.fit())
    observer.observe(parent)
    current.current = terminal
    return () => {
      observer.disconnect()
      terminal.dispose()
      removeStyles()
    }
  }, [])

  useEffect(() => {
    if (current.current) current.current.options = { screenReaderMode: screenReader, disableStdin: !open }
  }, [screenReader, open])

  useEffect(() => {
    if (!open || !current.current) return
    const session = new AbortController()
    void connect(current.current, url, session.signal, onNotice)
    return () => session.abort()
  }, [url, open, onNotice])

  return <div className="screen" role="group" aria-label="Terminal screen"><div ref={host} /></div>
}

// keyFilter returns a function that reports whether the terminal handles a key. The browser handles the other keys,
// which move the focus or copy the selection.
function keyFilter(terminal: Terminal): (event: KeyboardEvent) => boolean {
  let previous = ''
  return ({ type, key, shiftKey, ctrlKey }) => {
    if (type !== 'keydown') return true
    const leaves = key === 'Tab' && (shiftKey || previous === 'Escape' || terminal.options.disableStdin === true)
    const copies = key === 'c' && ctrlKey && terminal.hasSelection()
    if (copies) setTimeout(() => terminal.clearSelection()) // The next Ctrl+C interrupts the command again.
    previous = key
    return !leaves && !copies
  }
}
