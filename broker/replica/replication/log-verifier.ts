// Reads a leader's log before a follower is told to clear its own. The read path validates every batch, so any
// corruption is found while the follower still has its copy.

import { yieldToEventLoop } from '../../../src/lib/base/async.ts'
import type { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import { releaseBuffer } from '../../log/buffer-pool.ts'
import { CorruptRangeError } from '../../log/segment/corruption.ts'
import type { Partition } from '../partition.ts'

const READ_BYTES = 1024 * 1024

/** Verifies logs on behalf of one follower stream, with one read at a time. */
export class LogVerifier {
  readonly #replicaId: number
  readonly #boundary: ErrorBoundary
  /** The offset to reach in each log. Logs take turns, so that a large log does not delay the others. */
  readonly #targets = new Map<Partition, number>()
  #isRunning = false

  constructor(replicaId: number, boundary: ErrorBoundary) {
    this.#replicaId = replicaId
    this.#boundary = boundary
  }

  /** Advances the follower's `verifiedOffset` to `endOffset` in the background. Call it again if that stops short. */
  verify(partition: Partition, endOffset: number): void {
    this.#targets.set(partition, endOffset)
    if (!this.#isRunning) this.#boundary.spawn(this.#run())
  }

  close(): void {
    this.#targets.clear()
  }

  async #run(): Promise<void> {
    this.#isRunning = true
    for (const [partition, endOffset] of this.#targets) {
      const hasMore = await verifyNext(partition, this.#replicaId, endOffset)
      if (this.#targets.delete(partition) && hasMore) this.#targets.set(partition, endOffset)
      await yieldToEventLoop(this.#boundary)
    }
    this.#isRunning = false
  }
}

/** Verifies the next chunk. Resolves with true if it made progress, but has not reached `endOffset` yet. */
async function verifyNext({ leader, log }: Partition, replicaId: number, endOffset: number): Promise<boolean> {
  const follower = leader?.followers.get(replicaId)
  if (follower === undefined || !log.isOpen) return false
  const offset = Math.max(follower.verifiedOffset ?? 0, log.localLogStartOffset)
  let nextOffset: number
  try {
    const request = { offset, endOffset: log.logEndOffset, maxBytes: READ_BYTES, atLeastOneBatch: true, borrows: true }
    const read = await log.repairer.scrub(request)
    releaseBuffer(read.bytes)
    nextOffset = read.nextOffset
  } catch (error) {
    if (!(error instanceof CorruptRangeError)) throw error
    nextOffset = error.range.to.offset
  }
  follower.verifiedOffset = nextOffset
  return offset < nextOffset && nextOffset < endOffset
}
