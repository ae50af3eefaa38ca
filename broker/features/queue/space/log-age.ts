// Finds out from a log alone how long its jobs have waited. Timestamps cannot tell, because producers choose them.

import { yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import type { Timers } from '../../../../src/lib/ports.ts'
import { batchesIn, catchUnreadable, RecordWalker } from '../../../../src/lib/records/record.ts'
import { readFault } from '../../../replica/fetch/read-fault.ts'
import type { Partition } from '../../../replica/partition.ts'
import { hasRecords } from '../batch-reader.ts'
import { ignoreFault } from '../hold/queue-table.ts'
import { readDueTime } from '../schedule/scanner.ts'

const STEP_BYTES = 512 * 1024

export class LogAge {
  readonly #timers: Timers
  readonly #partition: Partition
  #searchedEnd = 0
  /** The searched record that is due first. */
  #earliest: { readonly offset: number; readonly dueMs: number } | undefined

  constructor(timers: Timers, partition: Partition) {
    this.#timers = timers
    this.#partition = partition
  }

  /** Returns an offset before which all records arrived at least `ageMs` ago. */
  async arrivedEnd(nowMs: number, ageMs: number): Promise<number> {
    let end = 0
    for (const segment of this.#partition.log.segments.all.filter(({ sizeBytes }) => sizeBytes > 0)) {
      // The file may have been deleted meanwhile.
      const writtenMs = await segment.lastWriteMs(nowMs).catch(() => nowMs)
      if (nowMs - writtenMs >= ageMs) end = segment.nextOffset
    }
    return end
  }

  /** True once a record before `end` is known to have been due at `timeMs`. Each call searches a little further. */
  async hasDueRecord(timeMs: number, end: number): Promise<boolean> {
    const { index, log, topic } = this.#partition
    if (this.#earliest !== undefined && this.#earliest.offset < log.logStartOffset) {
      this.#earliest = undefined
      this.#searchedEnd = 0
    }
    try {
      if (this.#dueMs > timeMs && log.isOpen) await this.#search(timeMs, Math.min(end, log.highWatermark))
    } catch (error) {
      if (readFault(topic, index, error) === undefined) ignoreFault(error)
    }
    return this.#dueMs <= timeMs
  }

  get #dueMs(): number {
    return this.#earliest?.dueMs ?? Infinity
  }

  async #search(timeMs: number, endOffset: number): Promise<void> {
    const { log } = this.#partition
    const offset = Math.max(this.#searchedEnd, log.logStartOffset, log.localLogStartOffset)
    if (offset >= endOffset) return
    const { bytes, nextOffset } = await log.read({ offset, endOffset, maxBytes: STEP_BYTES, atLeastOneBatch: true })
    const batches = Buffer.from(bytes)
    this.#searchedEnd = nextOffset
    for (const at of batchesIn(batches)) {
      if (!hasRecords(batches.subarray(at))) continue
      const record = catchUnreadable(() => new RecordWalker(batches, at))
      // The jobs of an unreadable batch can never be delivered.
      if (!(record instanceof RecordWalker)) continue
      while (record.next()) {
        const dueMs = readDueTime(record) ?? 0
        if (record.offset >= offset && dueMs < this.#dueMs) this.#earliest = { offset: record.offset, dueMs }
        if (this.#dueMs <= timeMs) return
      }
      await yieldToEventLoop(this.#timers)
    }
  }
}
