// The wire form of a retention mismatch. Controllers of every release send its text and its remedy in one string.

const SEPARATOR = ': '

/** `remedy` must not contain the separator. */
export function encodeMismatch(text: string, remedy: string): string {
  return text + SEPARATOR + remedy
}

export function decodeMismatch(message: string): { readonly text: string; readonly remedy?: string } {
  const at = message.lastIndexOf(SEPARATOR)
  return at < 0 ? { text: message } : { text: message.slice(0, at), remedy: message.slice(at + SEPARATOR.length) }
}
