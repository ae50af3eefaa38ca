// Reads the id batches that may still be live from a log, so that its index can be rebuilt. It first finds out how much
// of the log it can skip.

import { yieldToEventLoop } from '../../../src/lib/base/async.ts'
import { DiskError } from '../../../src/lib/ports.ts'
import { batchBytes, lastOffset } from '../../../src/lib/records/batch.ts'
import { hasIdStamp, idStampMs } from '../../../src/lib/records/record-id.ts'
import type { LogCore } from '../log-core.ts'
import { CorruptRangeError } from '../segment/corruption.ts'
import { RemoteReadError } from '../tier/remote-records.ts'
import { readTiered, searchRemote, type LogRead } from '../tier/tiered-reads.ts'
import type { IdTable } from './id-table.ts'
import { isStampExpired, type WindowTime } from './id-window.ts'

const READ_BYTES = 256 * 1024
const PROBE_BYTES = 32 * 1024
const RETRY_MS = 1_000
/** Record timestamps and file times come from other clocks than the stamps. */
const AGE_MARGIN_MS = 60_000

export class IdScan {
  /** Why the scan is not advancing, if a read has failed. */
  problem: string | undefined
  /** The offset to read next. It is undefined until the start of the window has been found. */
  #next: number | undefined
  #isCanceled = false
  #endPause: (() => void) | undefined
  readonly #core: LogCore
  readonly #table: IdTable
  /** The time at the start of the scan. Ids that expire during the scan are dropped after it. */
  readonly #time: WindowTime
  /** Later batches are indexed when they are appended. */
  readonly #endOffset: number
  /** See `LogIds.startOffset`. */
  readonly #knownStart: number

  constructor(core: LogCore, table: IdTable, time: WindowTime, knownStart: number) {
    this.#knownStart = knownStart
    this.#core = core
    this.#table = table
    this.#time = time
    this.#endOffset = core.logEndOffset
  }

  get offsetsLeft(): number {
    return this.#endOffset - (this.#next ?? this.#core.logStartOffset)
  }

  cancel(): void {
    this.#isCanceled = true
    this.#endPause?.()
  }

  get #isRunning(): boolean {
    return !this.#isCanceled && this.#core.state.isOpen
  }

  /** Passes the stamped batches to `index`, and retries failed reads. Resolves with false if it was canceled. */
  async run(index: (bytes: Uint8Array, at: number) => void): Promise<boolean> {
    const { deps } = this.#core
    await yieldToEventLoop(deps.timers)
    while (this.#isRunning && this.offsetsLeft > 0) {
      const problem = await this.#step(index).catch(describeFailure)
      if (!this.#isRunning) break
      if (problem !== undefined && this.problem === undefined) {
        const fields = { topic: deps.topic, partition: deps.partition, reason: problem }
        deps.logger.warn('failed to read the record ids of a partition, retrying', fields)
      }
      this.problem = problem
      if (problem !== undefined) await this.#pause()
    }
    return this.#isRunning
  }

  #pause(): Promise<void> {
    const { timers } = this.#core.deps
    return new Promise((resolve) => {
      const timer = timers.after(RETRY_MS, resolve)
      this.#endPause = () => {
        timers.cancel(timer)
        resolve()
      }
    })
  }

  /** Resolves with the reason if it made no progress. */
  async #step(index: (bytes: Uint8Array, at: number) => void): Promise<string | undefined> {
    const offset = (this.#next = Math.max(this.#next ?? (await this.#findStart()), this.#core.logStartOffset))
    if (offset >= this.#endOffset) return undefined
    try {
      const { bytes, nextOffset } = await this.#read(offset, READ_BYTES)
      if (nextOffset <= offset) return offset < this.#core.logStartOffset ? undefined : `offset ${offset} is unreadable`
      for (let at = 0; at < bytes.length && this.#isRunning; at += batchBytes(bytes, at))
        if (hasIdStamp(bytes, at)) index(bytes, at)
      this.#next = nextOffset
    } catch (error) {
      const after = error instanceof CorruptRangeError ? await this.#probe(error.range.to.offset) : undefined
      if (after?.isExpired !== true) throw error
      this.#next = after.endOffset
    }
    return undefined
  }

  /** Stamps do not decrease within a window, so everything before an expired batch has expired too. */
  async #findStart(): Promise<number> {
    let from = Math.min(await this.#findLocalOldEnd(), this.#knownStart)
    if (from <= this.#core.localStartOffset && this.#core.logStartOffset < this.#core.localStartOffset) {
      const first = await this.#probe(this.#core.localStartOffset)
      from = first?.isExpired === true ? first.endOffset : await this.#findRemoteOldEnd()
    }
    // A live stamp overrules the other evidence.
    if (from > this.#core.logStartOffset && (await this.#probe(from - 1, from))?.isExpired === false) from = 0
    from = Math.max(from, this.#core.logStartOffset)
    for (let to = this.#endOffset; from < to && this.#isRunning;) {
      const middle = Math.floor((from + to) / 2)
      const found = await this.#probe(middle)
      if (found?.isExpired === true) from = found.endOffset
      else to = middle
    }
    return from
  }

  /**
   * Returns the end of the last segment whose file time and record timestamps both precede the window, or 0. Both can
   * be wrong, so this only extends the scan to the ids that a raised window brings back.
   */
  async #findLocalOldEnd(): Promise<number> {
    const { deps, segments } = this.#core
    const { agreedMs } = this.#time
    const behindMs = Math.max(deps.clock.wallMs() - deps.clock.machineMs(), 0)
    for (const segment of segments.all.toReversed()) {
      const { nextOffset, sizeBytes } = segment
      if (sizeBytes === 0 || nextOffset > this.#endOffset || segment.hasUnknownTimestamps) continue
      if (this.#isOld(segment.largestTimestamp) && this.#isOld((await segment.lastWriteMs(agreedMs)) + behindMs))
        return nextOffset
    }
    return 0
  }

  /** A manifest has no stamps for the segments that were uploaded while the topic had no window. */
  async #findRemoteOldEnd(): Promise<number> {
    const { localStartOffset } = this.#core
    const recent = await searchRemote(this.#core, (remote) =>
      remote.findSegment(
        ({ idStampMs: stampMs = -Infinity, newestMs }) => !isStampExpired(stampMs, this.#time) || !this.#isOld(newestMs)
      )
    )
    return Math.min(recent?.startOffset ?? Infinity, localStartOffset)
  }

  #isOld(timeMs: number): boolean {
    return isStampExpired(timeMs + AGE_MARGIN_MS, this.#time)
  }

  /** Describes the first stamped batch in a short read, if there is one. */
  async #probe(offset: number, endOffset?: number): Promise<{ isExpired: boolean; endOffset: number } | undefined> {
    try {
      const { bytes } = await this.#read(offset, PROBE_BYTES, endOffset)
      for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
        if (hasIdStamp(bytes, at))
          return { isExpired: isStampExpired(idStampMs(bytes, at), this.#time), endOffset: lastOffset(bytes, at) + 1 }
      }
    } catch (error) {
      if (!(error instanceof CorruptRangeError)) throw error
    }
    return undefined
  }

  #read(offset: number, maxBytes: number, endOffset = this.#endOffset): Promise<LogRead> {
    const core = this.#core
    return this.#table.scanReads.run(async () => {
      await yieldToEventLoop(core.deps.timers)
      // A truncation that is in progress changes the segments.
      if (core.isTruncating) await core.exclusive.run(() => Promise.resolve())
      if (!this.#isRunning || offset < core.logStartOffset) return { bytes: new Uint8Array(0), nextOffset: offset }
      return await readTiered(core, { offset, endOffset, maxBytes, atLeastOneBatch: true })
    })
  }
}

function describeFailure(error: unknown): string {
  if (error instanceof CorruptRangeError || error instanceof RemoteReadError) return error.message
  if (error instanceof DiskError) return `a read failed with ${error.code}`
  throw error
}
