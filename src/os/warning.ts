// Warnings of the SDK to the program that uses it.

/** Node.js prints the warning on stderr, and passes it to listeners of `process.on('warning')`. */
export function emitWarning(code: string, message: string): void {
  process.emitWarning(message, { type: 'WeirWarning', code })
}
