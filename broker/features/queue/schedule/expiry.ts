// Handles parked records that the log has deleted, for example in a trim. One with a due time becomes a dead letter
// without content. It performs no I/O.

import { assert } from '../../../../src/lib/base/assert.ts'
import { kill, RECORD_DELETED } from '../record-runs.ts'
import { deadRoomOf } from './admission.ts'
import { Wait } from './parked-page.ts'
import { STEP_RECORDS, type Parking } from './parking.ts'

export interface ExpiringLog {
  startOffset(): number
  /** True for a redriven record whose content comes from its dead letter. */
  isRevived(offset: number): boolean
}

export class Expiry<Holder> {
  readonly #parking: Parking<Holder>
  readonly #log: ExpiringLog
  /** The log start offset that the current pass applies, and the offset that the pass has reached. */
  #pass = { startOffset: 0, offset: Infinity }

  constructor(parking: Parking<Holder>, log: ExpiringLog) {
    this.#parking = parking
    this.#log = log
  }

  canSweep(unfinishedMax: number): boolean {
    const startOffset = this.#log.startOffset()
    const { parked, states } = this.#parking
    if (startOffset !== this.#pass.startOffset) this.#pass = { startOffset, offset: parked.firstOffset }
    return this.#pass.offset < startOffset && deadRoomOf(states.runs, unfinishedMax) > 0
  }

  /** Examines a bounded number of records. Returns how many were deleted from the log, and get no dead letter. */
  sweep(unfinishedMax: number): number {
    const parking = this.#parking
    const pass = this.#pass
    const records = parking.parked.select(pass.offset, STEP_RECORDS).filter(({ offset }) => offset < pass.startOffset)
    let room = deadRoomOf(parking.states.runs, unfinishedMax)
    let deleted = 0
    if (records.length === 0) pass.offset = Infinity
    for (const record of records) {
      if (room <= 0) break
      pass.offset = record.offset + 1
      if (this.#log.isRevived(record.offset)) continue
      assert(record.offset < this.#log.startOffset(), 'a job is dropped only after its record has been deleted')
      parking.states.noteLost('deleted', { first: record.offset, last: record.offset })
      if (record.wait === Wait.none) {
        parking.remove(record)
        deleted++
      } else {
        kill(parking.unpark(record), RECORD_DELETED)
        room--
      }
    }
    parking.states.commit()
    return deleted
  }
}
