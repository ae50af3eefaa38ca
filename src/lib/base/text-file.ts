// Decodes text files that users provide. Editors and shells on Windows add a byte-order mark, or write UTF-16.

/** Returns the text without its byte-order mark. A file that has none is read as UTF-8. */
export function decodeTextFile(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes)
}

function encodingOf([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'
}
