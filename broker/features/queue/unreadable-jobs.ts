// Follows the reads of a share partition that fail or wait for the bucket. It sets their offsets aside, so that other
// jobs are delivered, and probes them in the background. Nothing is stored: a new leader may be able to read them.

import type { Fault } from '../../../src/lib/base/error-code.ts'
import type { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import type { Timer } from '../../../src/lib/ports.ts'
import type { FetchOutcome } from '../../replica/fetch/partition-read.ts'
import { bucketFault } from '../../replica/fetch/read-fault.ts'
import type { Partition } from '../../replica/partition.ts'
import { SetAside } from './set-aside.ts'
import type { OffsetRange } from './share-types.ts'

/** Later jobs wait this long for a download, so that a healthy bucket does not change the order. */
const DOWNLOAD_WAIT_MS = 1_000
const PROBE_MS = 1_000
/** Further ranges are merged with their neighbors. */
const RANGES_MAX = 16

export interface ReadingPartition {
  readonly partition: Partition
  readonly boundary: ErrorBoundary
  /** False for a group with Kafka's order, whose consumers get the error instead. */
  maySetAside(): boolean
  isUnfinished(offset: number): boolean
  /** Reads one batch, and waits for the bucket. */
  probe(offset: number): Promise<FetchOutcome | undefined>
  onChanged(setAside: SetAside): void
  /** Lets the consumers and the scan try again. */
  resume(): void
}

interface UnreadableRange extends OffsetRange {
  /** The offset whose read has failed. */
  readonly offset: number
  readonly fault: Fault
}

export class UnreadableJobs {
  readonly #owner: ReadingPartition
  /** The downloads that reads have not waited for, each with the latest offset that needs it. */
  readonly #downloads = new Map<Promise<void>, number>()
  /** In offset order. */
  #ranges: readonly UnreadableRange[] = []
  #warned = new WeakSet<object>()
  #probes = 0
  #isProbing = false
  #downloadTimer: Timer | undefined
  #probeTimer: Timer | undefined
  #isClosed = false

  constructor(owner: ReadingPartition) {
    this.#owner = owner
  }

  /** Says which jobs are set aside, and why. */
  get description(): string | undefined {
    const [range] = this.#ranges
    return range && `offsets ${range.first} to ${range.last}: ${range.fault.message}`
  }

  /** Returns the error to each consumer once per probe interval, because a consumer retries soon after an error. */
  warningFor(holder: object): Fault | undefined {
    if (this.#ranges.length === 0 || this.#warned.has(holder)) return undefined
    this.#warned.add(holder)
    return this.#ranges[0]!.fault
  }

  noteDownload(offset: number, download: Promise<void>): void {
    if (this.#isClosed) return
    const isKnown = this.#downloads.has(download)
    this.#downloads.set(download, offset)
    this.#watchDownloads()
    if (isKnown) return
    this.#owner.boundary.spawn(
      download.then(() => {
        this.#downloads.delete(download)
        if (!this.#isClosed) this.#owner.resume()
      })
    )
  }

  noteFailure(offset: number, { fault, unreadableEnd }: Pick<FetchOutcome, 'fault' | 'unreadableEnd'>): void {
    if (this.#isClosed || fault === undefined || unreadableEnd === undefined || !this.#owner.maySetAside()) return
    if (new SetAside(this.#ranges).has(offset)) return
    const { localLogStartOffset, logStartOffset } = this.#owner.partition.log
    const isFull = this.#ranges.length >= RANGES_MAX
    const isWholeTier = offset < localLogStartOffset && (isFull || unreadableEnd === 'tier')
    let first = isWholeTier ? Math.min(logStartOffset, offset) : offset
    let last = Math.max(isWholeTier || unreadableEnd === 'tier' ? localLogStartOffset - 1 : unreadableEnd - 1, offset)
    const neighbor = isFull ? (this.#ranges.findLast((range) => range.first < offset) ?? this.#ranges[0]) : undefined
    for (const range of this.#ranges) {
      if (range !== neighbor && (range.last < first || range.first > last)) continue
      first = Math.min(first, range.first)
      last = Math.max(last, range.last)
    }
    const others = this.#ranges.filter((range) => range.last < first || range.first > last)
    this.#update([...others, { first, last, offset, fault }].sort((a, b) => a.first - b.first))
  }

  close(): void {
    this.#isClosed = true
    for (const timer of [this.#downloadTimer, this.#probeTimer]) if (timer) this.#owner.boundary.cancel(timer)
  }

  #watchDownloads(): void {
    const [offset] = this.#downloads.values()
    if (offset === undefined) return
    const { boundary, partition } = this.#owner
    this.#downloadTimer ??= boundary.after(DOWNLOAD_WAIT_MS, () => {
      this.#downloadTimer = undefined
      if (![...this.#downloads.values()].includes(offset)) return this.#watchDownloads()
      const name = `${partition.topic}-${partition.index}`
      const fault = bucketFault(`reading ${name} from the bucket takes more than ${DOWNLOAD_WAIT_MS} ms`)
      this.noteFailure(offset, { fault, unreadableEnd: 'tier' })
      boundary.spawn(this.#probe())
    })
  }

  #update(ranges: readonly UnreadableRange[]): void {
    this.#ranges = ranges
    this.#owner.onChanged(new SetAside(ranges))
    this.#owner.resume()
    this.#scheduleProbe()
  }

  #scheduleProbe(): void {
    if (this.#ranges.length === 0 || this.#isClosed) return
    this.#probeTimer ??= this.#owner.boundary.after(PROBE_MS, () => {
      this.#probeTimer = undefined
      this.#warned = new WeakSet()
      this.#owner.resume()
      this.#scheduleProbe()
      this.#owner.boundary.spawn(this.#probe())
    })
  }

  /** Tries the ranges in turn, until one is still unreadable. */
  async #probe(): Promise<void> {
    while (this.#ranges.length > 0 && !this.#isProbing) {
      const range = this.#ranges[this.#probes++ % this.#ranges.length]!
      this.#isProbing = true
      const outcome = this.#owner.isUnfinished(range.offset) ? await this.#owner.probe(range.offset) : undefined
      this.#isProbing = false
      if (this.#isClosed || outcome?.fault?.message === range.fault.message) return
      this.#update(this.#ranges.filter((other) => other !== range))
      // The probe failed with a different error, which may affect a different range of offsets.
      if (outcome?.unreadableEnd !== undefined) return this.noteFailure(range.offset, outcome)
    }
  }
}
