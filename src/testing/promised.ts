// For in-memory versions of asynchronous ports, whose work is done at once.

/** Runs `work` now and resolves with its result; an exception becomes a rejection. */
export function promised<T>(work: () => T): Promise<T> {
  return new Promise((resolve) => {
    resolve(work())
  })
}
