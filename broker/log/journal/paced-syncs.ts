// Runs the syncs of a checkpoint just fast enough to finish before the journal is full. A fixed concurrency cannot do
// that: each sync takes at least one event loop iteration, and iterations are longest when the journal fills fastest.

import { noop, yieldToEventLoop } from '../../../src/lib/base/async.ts'
import { Priority, type EventLoop } from '../../../src/lib/base/scheduler.ts'

/** On schedule, most of the thread pool is left for the writes that producers wait on. */
const CONCURRENCY_MIN = 2
/** This bounds the number of syncs that such a write can queue behind. */
const CONCURRENCY_MAX = 32
/** A log that is already synced needs no I/O, so a long run of them would block the event loop. */
const SYNCS_PER_YIELD = 128

/** Calls `sync` for each log, in order. `dueFraction` returns the share of them that should have started by now. */
export async function runPacedSyncs<Log>(
  loop: EventLoop,
  logs: readonly Log[],
  dueFraction: () => number,
  sync: (log: Log) => Promise<void>
): Promise<void> {
  const running = new Set<Promise<void>>()
  for (const [index, log] of logs.entries()) {
    if ((index + 1) % SYNCS_PER_YIELD === 0) await yieldToEventLoop(loop, Priority.node)
    while (running.size >= (index < logs.length * dueFraction() ? CONCURRENCY_MAX : CONCURRENCY_MIN)) {
      await Promise.race(running)
    }
    const synced = sync(log)
    running.add(synced)
    // A rejected sync stays in the set, so that the next wait throws its error.
    synced.then(() => running.delete(synced), noop)
  }
  await Promise.all(running)
}
