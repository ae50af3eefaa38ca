// Polls for a condition that depends on external programs.

/**
 * Polls `reason`, which describes why the condition is not yet met, until it returns undefined. After `timeoutMs` of
 * real time, throws an error with the last description.
 */
export async function within(timeoutMs: number, reason: () => Promise<string | undefined>): Promise<void> {
  for (const deadlineMs = performance.now() + timeoutMs; ;) {
    const unmet = await reason()
    if (unmet === undefined) return
    if (performance.now() > deadlineMs) throw new Error(`timed out after ${timeoutMs} ms: ${unmet}`)
    await new Promise((resolve) => {
      setTimeout(resolve, 20)
    })
  }
}
