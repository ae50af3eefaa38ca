// The retry loop and the backoff formula. A state machine that retries from a timer uses only the formula.

export interface Backoff {
  readonly firstMs: number
  readonly maxMs: number
}

/**
 * Returns min(firstMs·2^attempt, maxMs), where the first attempt is 0. With `random`, it draws one number, and the
 * result is uniform over the upper half of that delay.
 */
export function backoffMs({ firstMs, maxMs }: Backoff, attempt: number, random?: { uint32(): number }): number {
  const delayMs = Math.min(firstMs * 2 ** Math.min(attempt, 30), maxMs)
  if (random === undefined) return delayMs
  return delayMs / 2 + (delayMs / 2) * (random.uint32() / 2 ** 32)
}

interface RetryOptions<T> {
  /** The first attempt is 0. */
  run(attempt: number): Promise<T>
  /** Default: every error is retriable. */
  isRetriable?(error: unknown): boolean
  /** Includes the first attempt. Default: no limit. */
  readonly attemptsMax?: number
  /** Waits after a failed attempt, of which the first is 0. It can throw to give up, for example at a deadline. */
  pause?(attempt: number, error: unknown): Promise<void>
}

/** Calls `run` until it succeeds. Rejects with the error of the last attempt, or with that of `pause`. */
export async function retry<T>(options: RetryOptions<T>): Promise<T> {
  for (let attempt = 0; ; attempt++) {
    try {
      return await options.run(attempt)
    } catch (error) {
      if (options.isRetriable?.(error) === false || attempt + 1 === options.attemptsMax) throw error
      await options.pause?.(attempt, error)
    }
  }
}
