import type { Terminal } from '@xterm/xterm'

import { Problem, send } from '../api/client'

// Notice is the server's message about a session. Its code is Connected, or the reason why the session has ended.
export interface Notice {
  code: string
  title?: string
  detail?: string
}

// Control is a message to the server. The Go package terminal defines the protocol.
type Control = { columns: number; rows: number } | { paused: boolean } | { renewal: string }

const renewalInterval = 20_000
const maxMessage = 32 * 1024
// The server pauses its output while more than maxUndrawn bytes wait to be drawn, so that Ctrl+C takes effect quickly.
const maxUndrawn = 256 * 1024

const lost: Notice = { code: 'Disconnected', title: 'the connection was lost', detail: 'The network or the server may have been interrupted.' }
const refused: Notice = { code: 'Refused', title: 'cannot open a WebSocket', detail: 'A proxy in front of Muster may not allow WebSockets.' }

// connect attaches a terminal to the shell at a URL, until the shell ends or the signal aborts.
export async function connect(terminal: Terminal, url: string, signal: AbortSignal, report: (notice: Notice) => void) {
  // Input is kept until the shell is ready.
  const typedAhead: string[] = []
  let type = (text: string) => void typedAhead.push(text)
  const input = terminal.onData((text) => type(text))
  signal.addEventListener('abort', () => input.dispose())

  // A browser does not reveal why a WebSocket was refused, so a plain request checks first. It also renews the sign-in.
  const check = async () => (await send(new Request(url, { signal }))).headers.get('Muster-Renewal') ?? ''
  try {
    await check()
  } catch (error) {
    if (error instanceof Problem) report({ code: 'Refused', title: error.message, detail: error.status === 0 ? '' : error.detail })
    return
  }
  if (signal.aborted) return

  const socket = new WebSocket(url.replace(/^http/, 'ws'))
  socket.binaryType = 'arraybuffer'
  signal.addEventListener('abort', () => socket.close())
  const transmit = (data: string | Uint8Array<ArrayBuffer>) => {
    if (socket.readyState === WebSocket.OPEN) socket.send(data)
  }
  const control = (message: Control) => transmit(JSON.stringify(message))
  const resize = () => control({ columns: terminal.cols, rows: terminal.rows })
  const draw = throttled(terminal, (paused) => control({ paused }))
  // A failed renewal needs no message: the server reports when the session ends.
  const renewing = setInterval(() => void check().then((renewal) => control({ renewal }), () => undefined), renewalInterval)

  let ending = refused
  terminal.onResize(resize)
  const sendInput = (text: string): undefined => {
    const bytes = new TextEncoder().encode(text)
    for (let at = 0; at < bytes.length; at += maxMessage) transmit(bytes.subarray(at, at + maxMessage))
  }
  socket.onopen = () => {
    ending = lost
    resize()
  }
  socket.onmessage = ({ data }: MessageEvent<string | ArrayBuffer>) => {
    if (typeof data !== 'string') {
      draw(new Uint8Array(data))
      return
    }
    const notice = JSON.parse(data) as Notice
    if (notice.code !== 'Connected') {
      ending = notice
      return
    }
    type = sendInput
    type(typedAhead.splice(0).join(''))
    report(notice)
  }
  socket.onclose = () => {
    clearInterval(renewing)
    if (!signal.aborted) report(ending)
  }
}

// throttled returns a function that draws output, and that pauses the source while the terminal is behind.
function throttled(terminal: Terminal, setPaused: (paused: boolean) => void): (output: Uint8Array) => void {
  let undrawn = 0
  let paused = false
  const account = (bytes: number) => {
    undrawn += bytes
    if (paused ? undrawn > 0 : undrawn < maxUndrawn) return
    paused = !paused
    setPaused(paused)
  }
  return (output) => {
    account(output.length)
    terminal.write(output, () => account(-output.length))
  }
}
