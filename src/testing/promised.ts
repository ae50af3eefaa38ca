// A helper for in-memory implementations of asynchronous ports, which do their work synchronously.

/** Runs `work` immediately and resolves with its result. An exception becomes a rejection. */
export function promised<T>(work: () => T): Promise<T> {
  return new Promise((resolve) => {
    resolve(work())
  })
}
