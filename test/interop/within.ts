// Polls for a condition that depends on external programs.

/** Calls `reason` until it returns undefined, and fails with the last reason after `timeoutMs` of real time. */
export async function within(timeoutMs: number, reason: () => Promise<string | undefined>): Promise<void> {
  for (const deadlineMs = performance.now() + timeoutMs; ; ) {
    const unmet = await reason()
    if (unmet === undefined) return
    if (performance.now() > deadlineMs) throw new Error(`timed out after ${timeoutMs} ms: ${unmet}`)
    await new Promise((resolve) => {
      setTimeout(resolve, 20)
    })
  }
}
