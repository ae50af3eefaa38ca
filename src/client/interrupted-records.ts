// The records at which a `for await` loop was left. They are redelivered, since the program may have left the loop
// before processing them, unless the transaction that commits the offsets sent something during that last iteration.

import { emitWarning } from '../os/warning.ts'
import type { FetchedPartition } from './fetched-partition.ts'
import type { RecordReader } from './record-reader.ts'

interface Interrupted {
  readonly offset: number
  /** The transactions that sent something while the record was being processed. */
  readonly senders: readonly object[]
}

export class InterruptedRecords {
  readonly #reader: RecordReader
  readonly #records = new Map<FetchedPartition, Interrupted>()
  /** True once a record was redelivered, here or to the next owner of its partition, before `resolve` could skip it. */
  #mayDuplicate = false
  #hasWarned = false

  constructor(reader: RecordReader) {
    this.#reader = reader
  }

  /** Call it when the partition has been moved back to the record. */
  add(partition: FetchedPartition, senders: readonly object[]): void {
    this.#mayDuplicate ||= this.#records.has(partition)
    this.#records.set(partition, { offset: partition.position, senders })
  }

  /** For a partition whose position the program has chosen itself. */
  forget(partition: FetchedPartition): void { this.#records.delete(partition) }

  /** For a partition that is given up. Returns true when a transaction may contain the results of its record. */
  release(partition: FetchedPartition): boolean {
    const record = this.#records.get(partition)
    if (record === undefined) return false
    this.#records.delete(partition)
    this.#mayDuplicate ||= record.senders.length === 0
    return record.senders.length > 0
  }

  /** Moves past the records for which `transaction` has sent something, and warns about the others. */
  resolve(transaction: object): void {
    for (const [partition, { offset, senders }] of this.#records) {
      if (senders.includes(transaction) && partition.position === offset) this.#reader.moveTo(partition, offset + 1)
      else this.#mayDuplicate = true
    }
    this.#records.clear()
    if (!this.#mayDuplicate || this.#hasWarned) return
    this.#hasWarned = true
    emitWarning('WEIR_UNCOMMITTED_RECORD', 'commitOffsets: the record at which a `for await` loop was left is '
      + 'redelivered, so its results are duplicated if it was processed; call `commitOffsets` inside the loop, after '
      + 'processing the record and before `break`, or use `poll`')
  }
}
