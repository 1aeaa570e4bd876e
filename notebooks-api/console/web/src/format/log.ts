// escapes matches the ANSI escapes that a search on the server ignores.
const escapes = /\x1b(\[[0-?]*[ -/]*[@-~]?|\][^\x07\x1b]*(\x07|\x1b\\)|[ -/]+[0-~])/g

// plainLine removes escapes from a log line, and puts each state of a progress bar on a row of its own.
export const plainLine = (text: string) => text.replace(escapes, '').replace(/^\r+|\r+$/g, '').replace(/\r+/g, '\n')
