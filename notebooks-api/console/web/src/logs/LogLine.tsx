import { type ClipboardEvent, type ReactNode, memo, useState } from 'react'

import { count } from '../format/text'
import { type Styled, interpret } from './ansi'
import type { Line } from './lines'
import { type Zone, wallClock } from './zone'

// maxShown is the number of characters after which a line is collapsed.
const maxShown = 2000

interface Props {
  line: Line
  // continued is true if the next row is another part of the same line.
  continued: boolean
  search: RegExp | null
  zone: Zone
}

// LogLine shows one line. The line end and the collapsed text are in hidden elements, for copyLines.
export const LogLine = memo(function LogLine({ line, continued, search, zone }: Props) {
  const [expanded, setExpanded] = useState(false)
  const styled = interpret(line.text)
  const { length } = styled.text
  const matches = search ? [...styled.text.matchAll(search)] : []
  const shown = expanded || (matches[0]?.index ?? 0) >= maxShown ? length : Math.min(length, maxShown)
  const clock = wallClock(Date.parse(line.time), zone)
  return (
    <div className={`log-line ${line.level}`}>
      <time dateTime={line.time}><span>{clock.slice(0, 10)} </span>{clock.slice(11)}</time>
      <span className="pod" title={line.pod}>{line.role}</span>
      <samp>
        {highlight(styled, matches, shown)}
        <span hidden>{styled.text.slice(shown) + (continued ? '' : '\n')}</span>
        {shown < length && <button type="button" onClick={() => setExpanded(true)}>Show {count(length - shown, 'more character')}</button>}
      </samp>
    </div>
  )
})

// highlight returns the text up to an offset, with its matches marked.
function highlight(styled: Styled, matches: RegExpExecArray[], end: number): ReactNode[] {
  const nodes: ReactNode[] = []
  let from = 0
  for (const { index, 0: match } of matches.filter(({ index }) => index < end)) {
    const to = Math.min(index + match.length, end)
    nodes.push(...slice(styled, from, index), <mark key={`mark ${index}`}>{styled.text.slice(index, to)}</mark>)
    from = to
  }
  return [...nodes, ...slice(styled, from, end)]
}

function slice({ text, runs }: Styled, from: number, to: number): ReactNode[] {
  return runs.filter(({ start, end }) => Math.max(start, from) < Math.min(end, to)).map(({ start, end, className }) => {
    const begin = Math.max(start, from)
    const part = text.slice(begin, Math.min(end, to))
    return className ? <span key={begin} className={className}>{part}</span> : part
  })
}

// searchPattern returns the pattern that finds the text of a search, as the server does.
export function searchPattern(text: string): RegExp | null {
  return text ? new RegExp(text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'), 'giu') : null
}

// copyLines copies the selected lines without their times and pods, and with their collapsed text.
export function copyLines(event: ClipboardEvent<HTMLElement>) {
  const selection = getSelection()
  if (!selection || selection.isCollapsed) return
  // Firefox splits a selection into several ranges, at the elements that cannot be selected.
  const range = selection.getRangeAt(0).cloneRange()
  const last = selection.getRangeAt(selection.rangeCount - 1)
  range.setEnd(last.endContainer, last.endOffset)
  if (!event.currentTarget.contains(range.commonAncestorContainer)) return
  const copy = range.cloneContents()
  for (const element of copy.querySelectorAll('time, .pod, button')) element.remove()
  event.clipboardData.setData('text/plain', copy.textContent)
  event.preventDefault()
}
