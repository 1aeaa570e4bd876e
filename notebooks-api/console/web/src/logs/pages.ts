import { type Line, type Size, head, merge, tail } from './lines'
import { type LogRequest, readLog } from './stream'

const pageSize: Size = { lines: 1000, characters: 2 << 20 }

// mergedPods is the number of pods whose lines the server sends in time order. Further pods follow in groups.
const mergedPods = 50

// Page is a part of a log without gaps.
export interface Page {
  lines: Line[]
  // before is the until of the previous page, and after is the since of the next page. Each is empty if there is no such page.
  before: string
  after: string
  // cursor continues after the page, if the page has reached the end of the log.
  cursor: string
}

// pageBefore reads the last lines before a time. Without a time, it reads the end of the log.
export async function pageBefore(request: LogRequest, until: string): Promise<Page> {
  let [lines, received, cursor]: [Line[], number, string] = [[], 0, '']
  for await (const part of readLog(request, { tail: String(pageSize.lines), ...(until && { until }) })) {
    lines = tail(merge(lines, part.lines), pageSize)
    received += part.lines.length
    cursor = part.cursor ?? ''
  }
  const hasEarlier = received >= pageSize.lines || received > lines.length
  return { lines, before: hasEarlier ? (lines[0]?.time ?? '') : '', after: until, cursor }
}

// pageAfter reads the first lines from a time on. Without a time, it reads the start of the log.
export async function pageAfter(request: LogRequest, since: string): Promise<Page> {
  const range = { ...(since && { since }) }
  let page: Page = { lines: [], before: since, after: '', cursor: '' }
  for await (const { lines, cursor = '', pods } of readLog(request, range)) {
    page = { ...fill(page, lines), cursor }
    if (!page.after) continue
    if (pods <= mergedPods) break
    // The other groups of pods can have earlier lines, so read all lines up to the time that is known to fill a page.
    page = { ...page, lines: [] }
    for await (const part of readLog(request, { ...range, until: page.after })) page = fill(page, part.lines)
    break
  }
  return page.after ? { ...page, cursor: '' } : page
}

// fill adds lines to a page, and ends the page before the first line that does not fit.
function fill(page: Page, added: Line[]): Page {
  const all = merge(page.lines, added.filter(({ time }) => !page.after || time < page.after))
  const lines = head(all, pageSize)
  return { ...page, lines, after: all[lines.length]?.time ?? page.after }
}
