// Paces lookups in partition logs. A lookup may read and decompress a whole batch, so the number of lookups says
// little about their cost in time or memory.

import { Semaphore, yieldToEventLoop } from '../../../src/lib/base/async.ts'
import { weirError } from '../../../src/lib/base/error-code.ts'
import type { Clock, Timers } from '../../../src/lib/ports.ts'

/**
 * The maximum number of lookups in progress, each of which may hold a batch in memory. Reading a large batch takes at
 * least one event loop iteration, so a much lower limit would make long requests time out on a busy broker.
 */
export const CONCURRENT_LOOKUPS_MAX = 32
/** After this much time, further lookups wait for the next event loop iteration. */
const SLICE_MS = 5

export interface ReadPacerDependencies {
  readonly clock: Clock
  readonly timers: Timers
}

export type ReadPacer = <T>(lookUp: () => Promise<T>) => Promise<T>

/** Returns a function that runs a lookup as soon as the limits allow. All its calls share these limits. */
export function readPacer({ clock, timers }: ReadPacerDependencies): ReadPacer {
  const slots = new Semaphore(CONCURRENT_LOOKUPS_MAX)
  let sliceStartMs = clock.monotonicMs()
  let pendingYield: Promise<void> | undefined
  const waitForNextSlice = () =>
    (pendingYield ??= yieldToEventLoop(timers).then(() => {
      sliceStartMs = clock.monotonicMs()
      pendingYield = undefined
    }))
  return (lookUp) =>
    slots.run(async () => {
      while (clock.monotonicMs() - sliceStartMs >= SLICE_MS) await waitForNextSlice()
      return lookUp()
    })
}

/** Throws if the caller has disconnected or timed out, so that its remaining lookups are skipped. */
export function checkNotAborted({ aborted }: AbortSignal): void {
  if (aborted) throw weirError('REQUEST_TIMED_OUT', 'the request timed out or was canceled', 'retry')
}
