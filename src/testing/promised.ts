// A helper for implementing asynchronous system interfaces with synchronous, in-memory code.

/** Runs `work` immediately and resolves with its result. An exception becomes a rejection. */
export function promised<T>(work: () => T): Promise<T> {
  return new Promise((resolve) => {
    resolve(work())
  })
}
