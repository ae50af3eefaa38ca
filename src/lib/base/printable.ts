// Escapes control characters, which could otherwise manipulate a terminal or change how text is displayed.
//
// JSON escape sequences are used, so escaping an unindented JSON document does not change its value.

const CONTROL = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu

/** Escapes all control characters, including line feeds and tabs. Use it for a value within a line. */
export function printable(text: string): string {
  return text.replaceAll(CONTROL, escapeOf)
}

/** Escapes control characters except line feeds and tabs. Use it for multi-line text. */
export function printableLines(text: string): string {
  return text.replaceAll(CONTROL, (control) => (control === '\n' || control === '\t' ? control : escapeOf(control)))
}

function escapeOf(control: string): string {
  const short = JSON.stringify(control).slice(1, -1)
  return short.length > 1 ? short : String.raw`\u` + control.charCodeAt(0).toString(16).padStart(4, '0')
}
