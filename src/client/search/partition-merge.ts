// Ranks the matches of each partition by timestamp, and adds them to the page.
//
// A partition stays in offset order, so a record that is ranked last holds back everything after it. To keep a stray
// timestamp from doing that, a record gets the best rank among itself and the next few records of its partition. If
// the timestamps are in order, that is its own.

import { getOrCreate } from '../../lib/base/maps.ts'
import type { PartitionScan } from './partition-scan.ts'
import { recordBytes, type ResultPage } from './result-page.ts'
import type { FoundRecord, SearchOptions } from './search-types.ts'

/** The longest run of stray timestamps that is bridged. The first window of a backward scan has one more offset. */
export const LOOKAHEAD_RECORDS = 7
/** Fewer records are read ahead if they have this size, but at least one. */
const LOOKAHEAD_BYTES = 64 * 1024
/** Nothing is read ahead while the waiting records of all partitions occupy more memory than this. */
const WAITING_BYTES_MAX = 16 * 1024 * 1024
const OBJECT_BYTES = 512

/** A match, or a batch without matches. */
export interface ScanStep {
  readonly timestamp: number
  /** The size in the log. */
  readonly bytes: number
  readonly record?: FoundRecord
}

export class PartitionMerge {
  readonly #page: ResultPage
  readonly #order: SearchOptions['order']
  readonly #waiting = new Map<PartitionScan, ScanStep[]>()
  #waitingBytes = 0

  constructor(page: ResultPage, order: SearchOptions['order']) {
    this.#page = page
    this.#order = order
  }

  add(scan: PartitionScan, step: ScanStep): void {
    if (this.#order === 'partition') return this.#place(scan, step)
    const steps = getOrCreate(this.#waiting, scan, () => [])
    steps.push(step)
    this.#waitingBytes += memoryOf(step)
    while (steps.length > 0 && this.#isFirstDue(steps)) this.#rankFirst(scan, steps)
  }

  /** Ranks the waiting records of a scan that reads no further. Until then, its `remaining` range lacks them. */
  flush(scan: PartitionScan): void {
    const steps = this.#waiting.get(scan) ?? []
    while (steps.length > 0) this.#rankFirst(scan, steps)
  }

  #isFirstDue(steps: readonly ScanStep[]): boolean {
    if (steps.length > LOOKAHEAD_RECORDS || this.#waitingBytes > WAITING_BYTES_MAX) return true
    return steps.reduce((sum, { bytes }) => sum + bytes, -steps[0]!.bytes) >= LOOKAHEAD_BYTES
  }

  #rankFirst(scan: PartitionScan, steps: ScanStep[]): void {
    const sign = this.#order === 'newest' ? -1 : 1
    const best = steps.reduce((rank, { timestamp }) => Math.min(rank, sign * timestamp), Infinity)
    scan.rank = Math.max(scan.rank, best)
    const step = steps.shift()!
    this.#waitingBytes -= memoryOf(step)
    this.#place(scan, step)
  }

  #place(scan: PartitionScan, { record }: ScanStep): void {
    if (record === undefined) return
    if (scan.rank >= this.#page.cutoff) scan.omit(record.offset)
    else this.#page.add(scan.rank, record)
  }
}

function memoryOf({ record }: ScanStep): number {
  return record === undefined ? 0 : OBJECT_BYTES + recordBytes(record)
}
