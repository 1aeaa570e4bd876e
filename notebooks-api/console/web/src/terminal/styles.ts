// The Content-Security-Policy forbids style elements and style attributes, and xterm.js uses both. The policy allows the
// same styles through the CSS object model, so xterm.js gets a document that converts them.

export interface StyleAdapter {
  document: Document
  dispose: () => void
}

export function adaptStyles(): StyleAdapter {
  const sheets: CSSStyleSheet[] = []
  const createElement = (name: string) => {
    if (name !== 'style') return withStyleProperty(document.createElement(name))
    const sheet = new CSSStyleSheet()
    sheets.push(sheet)
    document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet]
    return Object.defineProperty(document.createElement('template'), 'textContent', { set: (css: string) => sheet.replaceSync(css) })
  }
  return {
    document: new Proxy(document, {
      get: (target, key): unknown => {
        const value: unknown = key === 'createElement' ? createElement : Reflect.get(target, key)
        return typeof value === 'function' ? value.bind(target) : value
      },
    }),
    dispose: () => {
      document.adoptedStyleSheets = document.adoptedStyleSheets.filter((sheet) => !sheets.includes(sheet))
    },
  }
}

function withStyleProperty(element: HTMLElement): HTMLElement {
  element.setAttribute = setAttribute
  return element
}

function setAttribute(this: HTMLElement, name: string, value: string) {
  if (name === 'style') this.style.cssText = value
  else Element.prototype.setAttribute.call(this, name, value)
}
