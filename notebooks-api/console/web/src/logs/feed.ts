import { Problem } from '../api/client'
import { type Line, type Message, type Size, head, justAfter, merge, tail } from './lines'
import { type Page, pageAfter, pageBefore } from './pages'
import { type LogQuery, type LogRequest, type Part, readLog, waitToRetry } from './stream'

const windowSize: Size = { lines: 3000, characters: 8 << 20 }
const maxMessages = 20

// renderInterval limits how often a fast log is rendered, in milliseconds.
const renderInterval = 100

// waitingCodes lists the notices that explain why no lines arrive. The next line makes them obsolete.
const waitingCodes = ['Waiting', 'StoreUnavailable']

export type Edge = 'start' | 'end'

// View is the loaded part of a log, and the state of loading more.
export interface View extends Page {
  // task is the request that is running. The tasks start and end replace all lines.
  task: Edge | 'earlier' | 'later' | 'follow' | null
  // jump is a new object each time that all lines are replaced.
  jump: { to: Edge } | null
  // pinned is true while the user wants to see the newest lines, and growing is true while more lines can be written.
  pinned: boolean
  growing: boolean
  lost: Message[]
  notices: Message[]
  // interruption is an error that is being retried, and failure is an error that is not.
  interruption: Problem | null
  failure: Problem | null
}

// Feed holds a window of a log, which moves through the log page by page. It runs one request at a time, and is a store for
// useSyncExternalStore.
export class Feed {
  private view: View = {
    lines: [], before: '', after: '', cursor: '', task: 'end', jump: null, pinned: true, growing: false,
    lost: [], notices: [], interruption: null, failure: null,
  }
  private rendered = this.view
  private listeners = new Set<() => void>()
  private timer: ReturnType<typeof setTimeout> | undefined
  private running = new AbortController()

  constructor(
    private readonly path: string,
    private readonly parameters: LogQuery,
  ) {}

  snapshot = () => this.rendered

  subscribe = (listener: () => void) => {
    this.listeners.add(listener)
    return () => this.listeners.delete(listener)
  }

  stop() {
    this.running.abort()
  }

  // jump replaces the lines with the first or the last page.
  jump(to: Edge) {
    this.update({ lost: [], notices: [], failure: null })
    this.run(to, async (request) => {
      for (;;) {
        try {
          const page = await (to === 'start' ? pageAfter(request, '') : pageBefore(request, ''))
          return { ...page, jump: { to }, pinned: to === 'end' }
        } catch (error) {
          if (!(error instanceof Problem && error.code === 'NotStarted' && this.view.growing)) throw error
          request.onRetry(error)
          await waitToRetry()
        }
      }
    })
  }

  loadEarlier() {
    const { before, task, failure } = this.view
    if (!before || task || failure) return
    this.run('earlier', async (request) => {
      const page = await pageBefore(request, before)
      const all = [...page.lines, ...this.view.lines]
      const lines = head(all, windowSize)
      const dropped = all[lines.length]
      return { lines, before: page.before, ...(dropped && { after: dropped.time, cursor: '' }) }
    })
  }

  loadLater() {
    const { after, task, failure } = this.view
    if (!after || task || failure) return
    this.run('later', async (request) => {
      const page = await pageAfter(request, after)
      return { ...this.append(page.lines), after: page.after, cursor: page.cursor }
    })
  }

  // pin starts or pauses following. A paused log keeps its cursor.
  pin(pinned: boolean) {
    if (pinned === this.view.pinned) return
    if (this.view.task === 'follow') {
      this.stop()
      this.update({ task: null, interruption: null })
    }
    this.update({ pinned })
    this.follow()
  }

  // setLive reports whether the workload can write more lines. An open log keeps growing until the server reports its end.
  setLive(live: boolean) {
    if (live || !this.view.jump) this.update({ growing: live })
    if (live && this.view.failure) this.jump('end')
    this.follow()
  }

  private follow() {
    const { task, failure, pinned, growing, after, cursor, lines } = this.view
    if (task || failure || !pinned || !growing || after) return
    const last = lines.at(-1)
    this.run('follow', async (request) => {
      for await (const part of readLog(request, { follow: 'true', cursor, ...(last && !cursor && { since: justAfter(last.time) }) })) {
        this.update({ ...this.append(part.lines), cursor: part.cursor ?? '' }, renderInterval)
      }
      return { growing: false }
    })
  }

  // append returns the window with added lines. A slow pod's lines from before the window belong to an earlier page.
  private append(added: Line[]): Pick<View, 'lines' | 'before'> {
    const { before } = this.view
    const all = merge(this.view.lines, added.filter(({ time }) => time >= before))
    const lines = tail(all, windowSize)
    return { lines, before: lines.length < all.length ? (lines[0]?.time ?? '') : before }
  }

  // run cancels the running task, and applies the result of a new task.
  private run(task: View['task'], read: (request: LogRequest) => Promise<Partial<View>>) {
    this.stop()
    const { signal } = (this.running = new AbortController())
    const finish = (result: Partial<View>) => {
      if (signal.aborted) return
      this.update({ ...result, task: null, interruption: null })
      this.follow()
    }
    this.update({ task, interruption: null })
    const onRetry = (interruption: Problem) => this.update({ interruption })
    const request = { path: this.path, parameters: this.parameters, signal, onPart: (part: Part) => this.report(part), onRetry }
    read(request).then(finish, (error: unknown) => {
      finish({ failure: error instanceof Problem ? error : new Problem(String(error), 0, '') })
    })
  }

  private report({ lines, lost, notices }: Part) {
    const isCurrent = ({ code }: Message) => !waitingCodes.includes(code) || (lines.length === 0 && !notices?.length)
    this.update({
      lost: withMessages(this.view.lost, lost),
      notices: withMessages(this.view.notices.filter(isCurrent), notices),
      interruption: null,
    }, renderInterval)
  }

  private update(change: Partial<View>, delay = 0) {
    this.view = { ...this.view, ...change }
    if (delay > 0) this.timer ??= setTimeout(() => this.render(), delay)
    else this.render()
  }

  private render() {
    clearTimeout(this.timer)
    this.timer = undefined
    this.rendered = this.view
    for (const listener of this.listeners) listener()
  }
}

function withMessages(known: Message[], added: Message[] | null | undefined): Message[] {
  return [...new Map([...known, ...(added ?? [])].map((m) => [m.message, m])).values()].slice(-maxMessages)
}
