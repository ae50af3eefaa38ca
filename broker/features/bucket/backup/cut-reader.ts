// Reads the batches of one partition of a cut, in the form in which they are uploaded.

import { concat } from '../../../../src/lib/base/bytes.ts'
import { WeirError } from '../../../../src/lib/base/error-code.ts'
import { trimBatches, type OnUntrimmed } from '../../../../src/lib/records/filter-batch.ts'
import { releaseBuffer } from '../../../log/buffer-pool.ts'
import { CorruptRangeError } from '../../../log/segment/corruption.ts'
import type { JobFilter } from './job-filter.ts'
import type { PartitionCut } from './local-cut.ts'
import { endOf } from './pack-writer.ts'

const READ_BYTES = 1024 * 1024

export class CutReader {
  readonly onUntrimmed: OnUntrimmed
  readonly #cut: PartitionCut
  readonly #filter: JobFilter | undefined

  constructor(cut: PartitionCut, filter: JobFilter | undefined, onUntrimmed: OnUntrimmed) {
    this.onUntrimmed = onUntrimmed
    this.#cut = cut
    this.#filter = filter
  }

  get isCompacted(): boolean {
    return this.#cut.partition.log.compaction.purgedOffset >= 0
  }

  /** Resolves with the next batches in a borrowed buffer, or with the reason why the log cannot be read. */
  async read(offset: number, endOffset: number): Promise<Uint8Array | string> {
    const { leader, partition, pin } = this.#cut
    const hasLeft = () => partition.leader !== leader
    try {
      const read = hasLeft() ? undefined : await pin.read(offset, endOffset, READ_BYTES)
      // A follower may have truncated its log and appended other batches.
      if (read === undefined || hasLeft()) return 'the leader changed during the upload'
      const bytes = trimBatches(read.bytes, this.#cut.logStartOffset, this.onUntrimmed)
      return this.#filter === undefined ? bytes : await this.#filter.apply(bytes).catch(redactionFailure)
    } catch (error) {
      if (error instanceof CorruptRangeError) return error.message
      throw error
    }
  }

  /** The result is `different` if no batch ends at `endOffset`, or if the batches exceed `bytesMax`. */
  async readAll(from: number, endOffset: number, bytesMax: number): Promise<Uint8Array | 'different' | 'unreadable'> {
    const parts: Uint8Array[] = []
    let offset = from
    for (let bytes = 0; offset < endOffset;) {
      const read = await this.read(offset, endOffset)
      if (typeof read === 'string' || offset < this.#cut.pin.firstOffset) return 'unreadable'
      const { length } = read
      parts.push(new Uint8Array(read))
      releaseBuffer(read)
      bytes += length
      if (length === 0 || bytes > bytesMax) return 'different'
      offset = endOf(parts.at(-1)!).endOffset
    }
    return offset === endOffset ? concat(parts) : 'different'
  }
}

/** One undecodable batch must not fail the uploads of the other partitions. */
function redactionFailure(error: unknown): string {
  if (!(error instanceof WeirError)) throw error
  return `a batch cannot be checked for jobs that are not backed up: ${error.message}`
}
