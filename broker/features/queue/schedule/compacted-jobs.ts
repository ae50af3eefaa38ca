// Finds the parked jobs whose records compaction has removed, which would otherwise count as waiting until they are due.
// Their loss was recorded before the removal. A queue with a hold has none in the compacted part, and so reads nothing.

import type { Partition } from '../../../replica/partition.ts'
import type { BatchReader } from '../batch-reader.ts'
import { kill, RECORD_DELETED } from '../record-runs.ts'
import { deadRoomOf } from './admission.ts'
import { Wait, type ParkedRecord } from './parked-page.ts'
import { STEP_RECORDS, type Parking } from './parking.ts'
import { scan } from './scanner.ts'

export interface CompactedPartition {
  readonly partition: Pick<Partition, 'log'>
  readonly reader: BatchReader
  isRevived(offset: number): boolean
}

export class CompactedJobs<Holder> {
  readonly #parking: Parking<Holder>
  readonly #owner: CompactedPartition
  /** The compaction that the current pass applies, and the offset that the pass has reached. */
  #pass = { cleanedOffset: 0, purgedOffset: 0, offset: 0 }

  constructor(parking: Parking<Holder>, owner: CompactedPartition) {
    this.#parking = parking
    this.#owner = owner
  }

  canSweep(unfinishedMax: number): boolean {
    const { compaction, logStartOffset } = this.#owner.partition.log
    const { cleanedOffset, purgedOffset } = compaction
    const { parked, states } = this.#parking
    if (cleanedOffset <= logStartOffset || cleanedOffset <= parked.firstOffset) return false
    if (cleanedOffset !== this.#pass.cleanedOffset || purgedOffset !== this.#pass.purgedOffset) {
      this.#pass = { cleanedOffset, purgedOffset, offset: logStartOffset }
      this.#owner.reader.evictBefore(cleanedOffset)
    }
    return this.#pass.offset < cleanedOffset && deadRoomOf(states.runs, unfinishedMax) > 0
  }

  /** Examines a bounded number of records. One that cannot be read is left to its delivery, which reports the error. */
  async sweep(unfinishedMax: number): Promise<void> {
    const parking = this.#parking
    const pass = this.#pass
    const first = this.#parkedIn(pass.offset, pass.cleanedOffset, 1)[0]?.offset
    pass.offset = (first ?? Infinity) + 1
    if (first === undefined || this.#owner.isRevived(first)) return
    const read = await scan(this.#owner.reader, first, pass.cleanedOffset - 1, { readsKeys: false, delay: undefined })
    const found = new Set(read.records.map(({ offset }) => offset))
    let room = deadRoomOf(parking.states.runs, unfinishedMax)
    for (const record of this.#parkedIn(first, Math.min(read.nextOffset, pass.cleanedOffset), STEP_RECORDS)) {
      pass.offset = record.offset + 1
      if (found.has(record.offset) || record.wait === Wait.none || this.#owner.isRevived(record.offset)) continue
      kill(parking.unpark(record), RECORD_DELETED)
      if (--room <= 0) break
    }
    parking.states.commit()
  }

  /** Leaves the records before the log start to `Expiry`, which records their loss. */
  #parkedIn(from: number, end: number, limit: number): readonly ParkedRecord[] {
    const start = Math.max(from, this.#owner.partition.log.logStartOffset)
    return this.#parking.parked.select(start, limit).filter(({ offset }) => offset < end)
  }
}
