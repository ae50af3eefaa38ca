// Emits warnings from the SDK to the application.

/** Emits a process warning, which Node.js prints to stderr and passes to `process.on('warning')` listeners. */
export function emitWarning(code: string, message: string): void {
  process.emitWarning(message, { type: 'WeirWarning', code })
}
