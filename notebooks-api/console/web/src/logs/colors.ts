// Style is the state that the ANSI sequence "select graphic rendition" changes. A color is a name in hues, or empty.
export interface Style {
  color: string
  background: string
  bold: boolean
  faint: boolean
  italic: boolean
  underline: boolean
  inverse: boolean
}

export const plainStyle: Style = { color: '', background: '', bold: false, faint: false, italic: false, underline: false, inverse: false }

// hues lists the ANSI colors in order. Black and white would each vanish in one theme, so they are both gray.
const hues = ['gray', 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan', 'gray']

const switches: Record<number, Partial<Style>> = {
  0: plainStyle, 1: { bold: true }, 2: { faint: true }, 3: { italic: true }, 4: { underline: true }, 7: { inverse: true },
  22: { bold: false, faint: false }, 23: { italic: false }, 24: { underline: false }, 27: { inverse: false },
  39: { color: '' }, 49: { background: '' },
}

// restyle applies the parameters of a sequence, such as "1;31".
export function restyle(style: Style, parameters: string): Style {
  const next = { ...style }
  const codes = parameters.replaceAll('::', ':').split(/[;:]/, 64).map(Number)
  for (let code = codes.shift(); code !== undefined; code = codes.shift()) {
    const layer = ({ 3: 'color', 9: 'color', 4: 'background', 10: 'background' } as const)[Math.floor(code / 10)]
    if (code in switches) Object.assign(next, switches[code])
    else if (code === 38 || code === 48 || code === 58) {
      const hue = codes.shift() === 5 ? indexedHue(codes.shift() ?? 0) : nearestHue(codes.splice(0, 3))
      if (layer) next[layer] = hue
    } else if (layer) next[layer] = hues[code % 10] ?? ''
  }
  return next
}

// indexedHue returns the hue of one of the 256 colors: 16 basic colors, a cube of 6 × 6 × 6 colors, and grays.
function indexedHue(index: number): string {
  if (index < 16) return hues[index % 8] ?? ''
  return index < 232 ? nearestHue([36, 6, 1].map((step) => Math.floor((index - 16) / step) % 6)) : 'gray'
}

// nearestHue reduces a color to one of the hues, because only these are readable in both themes.
function nearestHue(rgb: number[]): string {
  const threshold = 0.6 * Math.max(...rgb)
  return hues[rgb.reduce((index, value, bit) => index + (value > threshold ? 1 << bit : 0), 0)] ?? ''
}

// classOf returns the CSS classes of a style.
export function classOf({ color, background, inverse, ...flags }: Style): string {
  const [front, back] = inverse ? ['', color || 'gray'] : [color, background]
  const names = Object.entries(flags).filter(([, on]) => on).map(([name]) => name)
  return [...names, front, back && `on-${back}`].filter(Boolean).map((name) => `ansi-${name}`).join(' ')
}
