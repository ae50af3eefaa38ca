// Tells a gap in the source's offsets from a damaged base offset, which no checksum covers. A fetch skips a batch whose
// base offset is too low, and one that is too high hides the batches after it. Only a response that has two neighbors
// shows that they are out of order.

import { baseOffset, BATCH_HEADER_BYTES, crcOf } from '../../../../src/lib/records/batch.ts'
import type { FetchedBatches } from './fetched-batches.ts'

type ReadBatch = (offset: number, maxBytes: number) => Promise<FetchedBatches>

type LastBatch = Pick<FetchedBatches, 'lastBaseOffset' | 'lastBytes' | 'followingOffset'>

export class GapCheck {
  /** What is known about the source's batch with which the copy ends. */
  #last: LastBatch | undefined

  follow({ followingOffset, lastBaseOffset, lastBytes }: LastBatch): void {
    this.#last = { followingOffset, lastBaseOffset, lastBytes }
  }

  /**
   * Describes the damage if `batches`, which begin after a gap, must not be appended at `end`. Otherwise it
   * follows them.
   */
  async findDamage(
    batches: FetchedBatches,
    end: number,
    sourceStart: number,
    read: ReadBatch
  ): Promise<string | undefined> {
    const { bytes, lastBytes, unconfirmedAt } = batches
    const first = baseOffset(bytes)
    if (this.#last !== undefined && this.#last.followingOffset !== first && end > sourceStart) {
      // Kafka 4 searches by base offsets. If the next one is too low, it finds a batch only at exactly its own.
      const from = Math.max(this.#last.lastBaseOffset, sourceStart)
      const { defect, followingOffset } = await read(from, this.#last.lastBytes + BATCH_HEADER_BYTES)
      if (defect !== undefined) return defect.text
      if (followingOffset >= 0 && followingOffset < first) return `a fetch skips to offset ${first}`
    }
    this.follow(batches)
    if (unconfirmedAt < 0) return undefined
    const again = await read(first, lastBytes + BATCH_HEADER_BYTES)
    if (again.defect?.kind === 'disorder' || again.bytes.length === 0) return again.defect?.text
    // If compaction has changed the batch in the meantime, the next attempt succeeds.
    if (baseOffset(again.bytes) !== first || crcOf(again.bytes) !== crcOf(bytes)) return `wrong base offset ${first}`
    const followingOffset = again.bytes.length > lastBytes ? baseOffset(again.bytes, lastBytes) : again.followingOffset
    // A source that sends only whole batches would not show more in another read.
    this.#last = followingOffset < 0 ? undefined : { lastBaseOffset: first, lastBytes, followingOffset }
    return undefined
  }
}
