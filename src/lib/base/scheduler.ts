// Shares the event loop among all long-running work. Such work is divided into slices of a few milliseconds, and each
// event loop iteration runs waiting slices until their common budget is spent. Short work never enters the scheduler.

/** No further slice starts in an iteration whose slices have taken this long. */
const BUDGET_MS = 10

/** Lower values run first. A loading shard adds its partition index, so that shards become available one by one. */
export const Priority = { node: 0, shardLoad: 1, client: 2 ** 30 } as const

export interface Slice {
  readonly priority: number
  /** Must not throw. The promise callbacks that it triggers are part of the slice. */
  readonly run: () => void
  readonly onEnd?: () => void
}

export interface EventLoop {
  /** Calls `run` in a later event loop iteration, after pending I/O, like `setImmediate`. Callbacks run in order. */
  soon(run: () => void): void
  /** Passes `slice` to the event loop's scheduler. Call it through `schedule`. */
  schedule?(slice: Slice): void
}

/** Runs `slice` in a later iteration. Slices of equal priority run in order. */
export function schedule(loop: EventLoop, slice: Slice): void {
  if (loop.schedule !== undefined) return loop.schedule(slice)
  loop.soon(slice.run)
  if (slice.onEnd !== undefined) loop.soon(slice.onEnd)
}

/** Creates the scheduler of an event loop. Its queue holds one slice for each task in progress. */
export function createScheduler(soon: EventLoop['soon'], nowMs: () => number): (slice: Slice) => void {
  /** The slices in order of arrival. */
  const waiting = new Set<{ readonly slice: Slice }>()
  /** The slices that may run in this iteration, in reverse order. */
  let ready: { readonly slice: Slice }[] = []
  let iteration = 0
  let spentMs = 0

  const startIteration = () => {
    ready = [...waiting]
    // Every second iteration ignores priorities, so that nothing starves.
    if (iteration++ % 2 === 0) ready.sort((a, b) => a.slice.priority - b.slice.priority)
    ready.reverse()
    spentMs = 0
  }
  // Only promise callbacks run between two consecutive `soon` callbacks, so a pair of them measures a whole slice.
  const reserveSlot = () => {
    const reservedIn = iteration
    let running: Slice | undefined
    let startedMs = 0
    soon(() => {
      if (reservedIn === iteration) startIteration()
      if (spentMs >= BUDGET_MS) return reserveSlot()
      const next = ready.pop()!
      waiting.delete(next)
      running = next.slice
      startedMs = nowMs()
      running.run()
    })
    soon(() => {
      if (running === undefined) return
      spentMs += nowMs() - startedMs
      running.onEnd?.()
    })
  }
  return (slice) => {
    waiting.add({ slice })
    reserveSlot()
  }
}
