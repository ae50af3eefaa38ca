// Observes the application's uncaught exceptions without handling them.

let count: number | undefined

/** Returns the number of uncaught exceptions since the first call. */
export function countUncaughtExceptions(): number {
  if (count === undefined) {
    count = 0
    process.on('uncaughtExceptionMonitor', () => (count = count! + 1))
  }
  return count
}
