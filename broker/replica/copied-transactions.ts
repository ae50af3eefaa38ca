// Follows the transactions that a mirror copies into a partition during one leader epoch, so that a backup can find
// where all partitions have the same commits without reading their logs.

import { baseOffset, isControl, isTransactional, producerEpoch, producerId } from '../../src/lib/records/batch.ts'
import { batchesIn, markerAt } from '../../src/lib/records/record.ts'
import type { CopyReport, TransactionPart } from '../../src/lib/rpc/messages.ts'
import type { PartitionLog } from '../log/partition-log.ts'

const PRODUCERS_MAX = 256
const UNREPORTED_MAX = 10_000

export class CopiedTransactions {
  readonly #log: PartitionLog
  /** Both are keyed by producer id. The latest commits are in the order of their markers. */
  readonly #open = new Map<number, TransactionPart>()
  readonly #latestCommits = new Map<number, TransactionPart>()
  /** Commits before this offset may be unknown. */
  #knownFrom: number
  /** The commits since the last report, while a backup is watching. */
  #unreported: TransactionPart[] | undefined

  constructor(log: PartitionLog) {
    this.#log = log
    this.#knownFrom = log.producers.mayHaveMarkers ? log.logEndOffset : 0
    for (const one of log.producers.openCopies)
      this.#addBatch(one.producerId, one.producerEpoch, one.currentTxnStartOffset)
  }

  /** Call it after an append, even if only some of the batches were written. */
  add(bytes: Uint8Array): void {
    for (const at of batchesIn(bytes)) {
      const offset = baseOffset(bytes, at)
      if (!isTransactional(bytes, at) || offset >= this.#log.logEndOffset) continue
      const id = producerId(bytes, at)
      if (!isControl(bytes, at)) {
        this.#addBatch(id, producerEpoch(bytes, at), offset)
        continue
      }
      const part = this.#open.get(id)
      const marker = markerAt(bytes, at)
      if (part === undefined || marker === undefined) continue
      this.#open.delete(id)
      if (marker.type === 'COMMIT') this.#addCommit({ ...part, markerOffset: offset })
    }
  }

  /** Reports the latest commit of each producer from offset `from` on. `unwatch` must follow. */
  watch(from: number): CopyReport {
    const commits = [...this.#latestCommits.values()].filter(({ markerOffset }) => markerOffset >= from)
    return this.#report(commits, from < this.#knownFrom || from > this.#log.highWatermark)
  }

  /** Reports all commits since the previous report. */
  poll(): CopyReport {
    return this.#report(this.#unreported ?? [], this.#unreported === undefined)
  }

  unwatch(): void {
    this.#unreported = undefined
  }

  #report(commits: readonly TransactionPart[], lacksCommits: boolean): CopyReport {
    const { highWatermark, logEndOffset } = this.#log
    this.#unreported = []
    return { highWatermark, logEndOffset, lacksCommits, commits, open: [...this.#open.values()] }
  }

  #addBatch(id: number, epoch: number, offset: number): void {
    const firstOffset = this.#open.get(id)?.firstOffset ?? offset
    this.#open.set(id, { producerId: id, producerEpoch: epoch, firstOffset, lastOffset: offset, markerOffset: -1 })
  }

  #addCommit(part: TransactionPart): void {
    if ((this.#unreported?.push(part) ?? 0) > UNREPORTED_MAX) this.unwatch()
    const previous = this.#latestCommits.get(part.producerId)
    // Another producer has reused the id, so its commit says nothing about the one that it replaces.
    if (previous !== undefined && previous.producerEpoch > part.producerEpoch)
      this.#knownFrom = Math.max(this.#knownFrom, previous.markerOffset + 1)
    this.#latestCommits.delete(part.producerId)
    this.#latestCommits.set(part.producerId, part)
    if (this.#latestCommits.size <= PRODUCERS_MAX) return
    const [oldest] = this.#latestCommits.values()
    this.#latestCommits.delete(oldest!.producerId)
    this.#knownFrom = Math.max(this.#knownFrom, oldest!.markerOffset + 1)
  }
}
