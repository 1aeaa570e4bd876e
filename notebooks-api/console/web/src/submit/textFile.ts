function encodingOf(bytes: Uint8Array): string {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le'
  return bytes[0] === 0xfe && bytes[1] === 0xff ? 'utf-16be' : 'utf-8'
}

// decode returns text with Unix line ends and without a byte order mark. It accepts UTF-8, and UTF-16 as Windows saves
// it. For other encodings it returns undefined.
function decode(bytes: Uint8Array): string | undefined {
  try {
    const text = new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes)
    return text.includes('\0') ? undefined : text.replaceAll('\r\n', '\n')
  } catch {
    return undefined
  }
}

const maxText = 2 ** 20

// readManifest returns the text of a manifest file.
export async function readManifest(file: File): Promise<string> {
  if (file.size > maxText) throw new Error(`${file.name} is larger than 1 MiB, the limit for a manifest.`)
  const text = decode(new Uint8Array(await file.arrayBuffer()))
  if (text === undefined) throw new Error(`${file.name} is not a UTF-8 or UTF-16 text file. Save it as UTF-8, and choose it again.`)
  if (text.trim() === '') throw new Error(`${file.name} is empty.`)
  return text
}

// forLinux converts a script that was saved on Windows, because Linux cannot run it. Other files are returned unchanged.
export async function forLinux(file: File): Promise<File> {
  if (!/\.(sh|bash|py|r|sql)$/i.test(file.name) || file.size > maxText) return file
  const text = decode(new Uint8Array(await file.arrayBuffer()))
  const converted = text === undefined ? file : new File([text], file.name)
  return converted.size === file.size ? file : converted
}
