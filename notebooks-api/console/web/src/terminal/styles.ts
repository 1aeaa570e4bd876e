// The Content-Security-Policy forbids style elements and style attributes, and xterm.js uses both. The policy allows the
// same styles through the CSS object model, so this file converts them. The option documentOverride of xterm.js is not
// enough, because the scrollbar and the rows ignore it.

// openWithStyleSheets calls open, and replaces each style element that it creates with a constructed style sheet. The
// result removes these style sheets.
export function openWithStyleSheets(open: () => void): () => void {
  const sheets: CSSStyleSheet[] = []
  const create: (name: string) => HTMLElement = document.createElement.bind(document)
  const createElement = (name: string) => {
    if (name !== 'style') return create(name)
    const sheet = new CSSStyleSheet()
    sheets.push(sheet)
    document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet]
    return Object.defineProperty(create('template'), 'textContent', { set: (css: string) => sheet.replaceSync(css) })
  }
  Object.assign(document, { createElement })
  try {
    open()
  } finally {
    Reflect.deleteProperty(document, 'createElement')
  }
  return () => {
    document.adoptedStyleSheets = document.adoptedStyleSheets.filter((sheet) => !sheets.includes(sheet))
  }
}

// xterm.js sets 24-bit colors as the style attribute of a span, whenever it draws a row.
HTMLSpanElement.prototype.setAttribute = function (name, value) {
  if (name === 'style') this.style.cssText = value
  else Element.prototype.setAttribute.call(this, name, value)
}
