// Escapes the characters with which a text could control a terminal, or make its own content appear different.
//
// The escapes are those of JSON, so a JSON document without indentation keeps its value.

const CONTROL = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu

/** For a value within a line: line feeds and tabs are escaped too. */
export function printable(text: string): string {
  return text.replaceAll(CONTROL, escapeOf)
}

/** For text that has a layout: keeps line feeds and tabs. */
export function printableLines(text: string): string {
  return text.replaceAll(CONTROL, (control) => (control === '\n' || control === '\t' ? control : escapeOf(control)))
}

function escapeOf(control: string): string {
  const short = JSON.stringify(control).slice(1, -1)
  return short.length > 1 ? short : String.raw`\u` + control.charCodeAt(0).toString(16).padStart(4, '0')
}
