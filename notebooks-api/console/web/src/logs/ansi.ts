import { classOf, plainStyle, restyle } from './colors'

// Run is a range of a text that has one style.
export interface Run {
  start: number
  end: number
  className: string
}

export interface Styled {
  text: string
  runs: Run[]
}

// controls matches a control sequence with its parameters and command, a string such as a window title or a hyperlink's
// target, any other escape, or a control character other than a tab.
const controls = /\x1b\[([0-?]*)[ -/]*([@-~]?)|\x1b[\]PX^_][^\x07\x1b]*(?:\x07|\x1b\\)|\x1b[ -/]*[0-~]|[\0-\x08\x0a-\x1f\x7f]/g

// maxColumn limits how far the cursor moves beyond the text.
const maxColumn = 500

// interpret returns a line as a terminal would show it. Each line begins with the default style, because a
// filter or a page can omit the previous line.
export function interpret(line: string): Styled {
  const row = new Row()
  let from = 0
  for (const { 0: control, 1: parameters = '', 2: command, index } of line.matchAll(controls)) {
    row.write(line.slice(from, index))
    row.apply(command ?? control, parameters)
    from = index + control.length
  }
  if (from === 0) return { text: line, runs: [{ start: 0, end: line.length, className: '' }] }
  row.write(line.slice(from))
  return row.content()
}

// Row is one row of a terminal. Commands that leave the row are ignored, so that no line hides another line.
class Row {
  private cells: ({ character: string; className: string } | undefined)[] = []
  private column = 0
  private style = plainStyle

  write(text: string) {
    const className = text && classOf(this.style)
    for (const character of text) this.cells[this.column++] = { character, className }
  }

  apply(command: string, parameters: string) {
    const n = parseInt(parameters) || 0
    const columns: Record<string, number> = {
      '\r': 0, '\b': this.column - 1, C: this.column + (n || 1), D: this.column - (n || 1), G: n - 1,
    }
    const column = columns[command]
    if (column !== undefined) this.move(column)
    else if (command === 'K') this.erase(n)
    else if (command === 'm') this.style = restyle(this.style, parameters)
  }

  content(): Styled {
    const styled: Styled = { text: '', runs: [] }
    for (const cell of this.cells) {
      const { character = ' ', className = '' } = cell ?? {}
      const [start, last] = [styled.text.length, styled.runs.at(-1)]
      styled.text += character
      if (last?.className === className) last.end = styled.text.length
      else styled.runs.push({ start, end: styled.text.length, className })
    }
    return styled
  }

  private move(column: number) {
    this.column = Math.max(0, Math.min(column, Math.max(this.cells.length, maxColumn)))
  }

  // erase clears the row after the cursor (mode 0), up to the cursor (mode 1), or completely.
  private erase(mode: number) {
    if (mode === 1) this.cells.fill(undefined, 0, this.column + 1)
    else this.cells.length = mode === 0 ? Math.min(this.column, this.cells.length) : 0
  }
}
