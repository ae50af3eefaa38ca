// Opens the segments of a log, and recovers those that need it. Batches that are invalid or missing although they were
// flushed become corrupt ranges, and everything after them is kept. An invalid batch that may not have been flushed is
// a torn write, and the log is truncated there. Whatever is removed goes to the quarantine first.

import { DiskError, type Clock, type Disk, type Logger, type Metrics } from '../../../src/lib/ports.ts'
import { BATCH_HEADER_BYTES, batchBytes, lastOffset } from '../../../src/lib/records/batch.ts'
import { headerFault, isEpochFault } from '../../../src/lib/storage/batch-format.ts'
import {
  GAP_INDEX_SUFFIX,
  INDEX_SUFFIX,
  LOG_SUFFIX,
  offsetFileName,
  offsetsOfFiles,
  SNAPSHOT_SUFFIX
} from '../../../src/lib/storage/file-names.ts'
import type { LogLayout, SealedSegment } from '../../../src/lib/storage/log-layout.ts'
import type { EpochRecovery } from '../epoch-recovery.ts'
import { replay } from '../producer/producer-recovery.ts'
import type { Quarantine } from '../quarantine/quarantine.ts'
import { whenCached } from './cold-reads.ts'
import { headerAt } from './corruption.ts'
import { SalvagingReader, type ReadableFile } from './salvaging-reader.ts'
import type { InvalidTail } from './segment-recovery.ts'
import { Segment, type SegmentOptions } from './segment.ts'

const UNSYNCED = 'the segment may contain a torn write after an unclean shutdown'
/** A segment whose last batch is larger does not count as continued, so a fault after it makes the log uncertain. */
const LAST_BATCH_BYTES = 2 * 1024 * 1024
const ZEROS = new Uint8Array(64 * 1024)

export interface LogScanDependencies {
  readonly topic: string
  readonly partition: number
  readonly dir: string
  readonly disk: Disk
  readonly quarantine: Pick<Quarantine, 'keep'>
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
}

/** See `LoadHints` for the fields without a comment. */
export interface LogScanRequest {
  readonly clean: boolean
  readonly isVerified?: boolean
  readonly isRetry?: boolean
  readonly saveUncertainty?: (reason: string) => Promise<void>
  readonly logStartOffset: number
  readonly recoveryPoint: number
  readonly cleanedOffset: number
  readonly purgedOffset: number
  readonly layout: LogLayout | undefined
  /**
   * True if the segments before the recovery point have been checked against a list. A later file is then part of the
   * log only if it starts where another ends, because it may be left over from before a truncation.
   */
  readonly hasSegmentList: boolean
  /** True if the topic is compacted. */
  readonly compacts: boolean
  /** The listing of the log's directory, including orphaned indexes. */
  readonly names: readonly string[]
  readonly epochs: EpochRecovery
  /** Receives each segment that is opened, so that the caller can close it after an error. */
  readonly opened: Segment[]
  optionsAt(baseOffset: number): SegmentOptions
}

export class LogScan {
  readonly #deps: LogScanDependencies
  readonly #request: LogScanRequest
  readonly #sealed: ReadonlyMap<number, SealedSegment>
  /** The batches before this offset are known to have been flushed. */
  #flushedEnd: number
  #truncation: { readonly truncatedBytes: number; readonly reason: string } | undefined
  /** The batches before this offset were flushed, unless the files that say so are left over from an earlier log. */
  #claimedEnd = 0
  /** Set if a torn write does not explain where the log ends. */
  uncertainty: string | undefined

  constructor(deps: LogScanDependencies, request: LogScanRequest) {
    this.#deps = deps
    this.#request = request
    this.#sealed = new Map(request.layout?.sealed.map((segment) => [segment.baseOffset, segment]))
    this.#flushedEnd = request.recoveryPoint
  }

  /** Resolves with the remaining segments, which have no offset gaps between them. Rejects with DiskError. */
  async run(): Promise<Segment[]> {
    const { epochs, hasSegmentList, logStartOffset, opened } = this.#request
    await this.#open()
    const start = Math.max(logStartOffset, opened[0]?.baseOffset ?? 0)
    const readsAll = await whenCached(() => epochs.needsAllBatches(start, opened[0]))
    const valid: Segment[] = []
    for (const [index, segment] of opened.entries()) {
      const previousEnd = valid.at(-1)?.nextOffset ?? segment.baseOffset
      if (hasSegmentList && segment.baseOffset < previousEnd) continue
      // Only deleted records precede this gap.
      if (hasSegmentList && segment.baseOffset > previousEnd && segment.baseOffset <= logStartOffset) valid.length = 0
      else if (segment.baseOffset !== previousEnd) {
        const reason =
          segment.baseOffset > previousEnd
            ? `offsets ${previousEnd} to ${segment.baseOffset - 1} are missing`
            : `segment ${segment.baseOffset} overlaps the previous segment, which ends at offset ${previousEnd}`
        this.#truncation ??= { truncatedBytes: 0, reason }
        break
      }
      valid.push(segment)
      const next = opened[index + 1]?.baseOffset
      const isKnown = next === undefined || this.#isKnownSegment(next)
      await this.#recover(segment, isKnown ? next : undefined, start, readsAll)
      if (!isKnown) await segment.seal()
    }
    const end = valid.at(-1)?.nextOffset ?? 0
    if (end < this.#claimedEnd) {
      this.uncertainty ??= `the log ends at offset ${end}, but had a producer snapshot at offset ${this.#claimedEnd}`
      await this.#request.saveUncertainty?.(this.uncertainty)
    }
    const kept = new Set(valid)
    await this.#drop(opened.filter((segment) => !kept.has(segment)))
    this.#report(end, opened.length - valid.length)
    return valid
  }

  /** True if the scan has stopped at an intact batch whose leader epoch contradicts that of the last batch. */
  get isLastEpochDisputed(): boolean {
    return isEpochFault(this.#truncation?.reason ?? '')
  }

  #isKnownSegment(base: number): boolean {
    const { hasSegmentList, layout, recoveryPoint } = this.#request
    if (!hasSegmentList || base < this.#flushedEnd) return true
    return base === this.#flushedEnd && (base > recoveryPoint || base === layout?.segments?.at(-1)?.baseOffset)
  }

  /** Returns how far up to `limit` the segments after the recovery point continue each other. `lost` have no file. */
  async #continuousEnd(bases: readonly number[], lost: readonly number[], limit: number): Promise<number> {
    for (const [index, base] of bases.entries()) {
      if (base >= limit) break
      const next = bases[index + 1]!
      if (next < this.#request.recoveryPoint) continue
      const isContinued = await this.#read(base, (file) => endsAt(file, [next, ...lost]))
      if (!isContinued || (await this.#hasWrongEpoch(base))) return base
    }
    return limit
  }

  /** Resolves with true if the leader epoch of the segment's first batch shows that it is not part of this log. */
  #hasWrongEpoch(base: number): Promise<boolean> {
    return this.#read(base, async (file) => {
      const header = await whenCached(() => headerAt(file, 0))
      return (
        headerFault(header, 0, file.size()) === undefined && this.#request.epochs.tailFault(header, 0) !== undefined
      )
    })
  }

  async #read<T>(base: number, use: (file: ReadableFile) => Promise<T>): Promise<T> {
    const { dir, files } = this.#request.optionsAt(base)
    const file = await files.openAsync(`${dir}/${offsetFileName(base, LOG_SUFFIX)}`)
    try {
      return await use(new SalvagingReader(file))
    } finally {
      await file.close()
    }
  }

  async #open(): Promise<void> {
    const request = this.#request
    const { clean, epochs, isVerified = false, logStartOffset, names, opened, recoveryPoint } = request
    const offsetsOf = (suffix: string) => offsetsOfFiles(names, suffix)
    const bases = offsetsOf(LOG_SUFFIX)
    const present = new Set(bases)
    const [first = 0] = bases
    const orphans = offsetsOf(INDEX_SUFFIX).filter((offset) => !present.has(offset))
    // A producer snapshot is written after the earlier segments are flushed. Retention may have written the last one
    // early, so that one counts only if a whole file has evidently disappeared.
    const snapshots = offsetsOf(SNAPSHOT_SUFFIX).filter((offset) => present.has(offset) && offset > logStartOffset)
    const [last = 0, secondLast = 0] = snapshots.sort((a, b) => b - a)
    let provenEnd = orphans.some((offset) => offset > first) ? last : epochs.isProtected ? secondLast : 0
    if (request.hasSegmentList && provenEnd > recoveryPoint) {
      if (!(await this.#hasWrongEpoch(provenEnd))) this.#claimedEnd = provenEnd
      provenEnd = await this.#continuousEnd(bases, orphans, this.#claimedEnd)
    }
    this.#flushedEnd = Math.max(recoveryPoint, provenEnd)
    // Without a verified record, retention may have deleted the first segments after the last checkpoint.
    if (first > logStartOffset && (isVerified || (clean && orphans.some((offset) => offset <= logStartOffset)))) {
      await Segment.createNow(request.optionsAt(logStartOffset)).close()
      await this.#deps.disk.syncDir(this.#deps.dir)
      bases.unshift(logStartOffset)
      this.#flushedEnd = Math.max(this.#flushedEnd, first)
    }
    const withGaps = new Set(offsetsOf(GAP_INDEX_SUFFIX))
    for (const [index, base] of bases.entries()) {
      const isTail = !clean && (bases[index + 1] ?? Infinity) >= recoveryPoint
      const options = { ...request.optionsAt(base), hasNoGapIndex: !withGaps.has(base) }
      opened.push(await Segment.open(options, isTail ? UNSYNCED : undefined))
    }
  }

  async #recover(segment: Segment, nextSegment: number | undefined, start: number, readsAll: boolean): Promise<void> {
    const { cleanedOffset, epochs, purgedOffset, recoveryPoint } = this.#request
    const known = nextSegment === undefined ? undefined : this.#sealed.get(segment.baseOffset)
    const onBatch = (bytes: Uint8Array, at: number) => epochs.scanned(bytes, at)
    const isComplete = segment.needsRecovery === undefined && segment.nextOffset === (nextSegment ?? recoveryPoint)
    if (isComplete && (await segment.shortIndexFault(known)) === undefined) {
      if (readsAll) await replay(segment, segment.baseOffset, onBatch)
    } else {
      const { truncatedBytes, reason } = await segment.recover({
        recoveryPoint: this.#flushedEnd,
        nextSegment,
        onBatch,
        epochs,
        epochFault: (bytes, at) => epochs.tailFault(bytes, at),
        isProtected: epochs.isProtected,
        hasUnlistedGaps: !epochs.isProtected && (this.#request.compacts || cleanedOffset >= 0),
        logStartOffset: start,
        skipsDurable: segment.needsRecovery === UNSYNCED && !readsAll && this.#flushedEnd === recoveryPoint,
        beforeTruncation: (tail) => this.#keepTail(segment, tail)
      })
      if (reason !== undefined) this.#truncation = { truncatedBytes, reason }
      // The mtime of unflushed writes is from this machine's clock.
      if (segment.largestTimestamp < 0) segment.forgetWriteTime()
    }
    // A file from before a compaction is consistent, but would bring back deleted keys and aborted records.
    // A smaller one may only be truncated, and compacting it again is safe for as long as no tombstone has been purged.
    if (known !== undefined && segment.sizeBytes !== known.sizeBytes) {
      const unsafeEnd = segment.sizeBytes < known.sizeBytes ? purgedOffset : Math.max(cleanedOffset, purgedOffset)
      if (segment.baseOffset < unsafeEnd) segment.markOutdated(known)
    }
    // The unreadable records may be as new as this, so retention must not delete them any earlier.
    if (segment.hasUnknownTimestamps) segment.forgetWriteTime()
  }

  async #keepTail(segment: Segment, tail: InvalidTail): Promise<void> {
    const { partition, quarantine, topic } = this.#deps
    const { from, isUnreadable, reason } = tail
    const path = segment.files()[0]!
    // The quarantine cannot keep an unreadable sector, so give a temporary error time to pass.
    if (isUnreadable && this.#request.isRetry !== true) {
      throw new DiskError('EIO', path, `${path} is unreadable after position ${from.position}`)
    }
    if (isUnreadable) this.uncertainty = 'the end of the log is unreadable'
    if (await isAllZeros(tail)) return
    const ranges = [{ path, position: from.position }]
    await quarantine.keep({
      kind: this.#kindFrom(from.offset),
      reason,
      topic,
      partition,
      fromOffset: from.offset,
      ranges
    })
  }

  async #drop(segments: readonly Segment[]): Promise<void> {
    if (segments.length === 0) return
    const { partition, quarantine, topic } = this.#deps
    const reason = this.#truncation?.reason ?? 'the log had already removed these segments'
    const files = segments.map((segment) => segment.files()[0]!)
    const fromOffset = segments[0]!.baseOffset
    await quarantine.keep({ kind: this.#kindFrom(fromOffset), reason, topic, partition, fromOffset, files })
    // Delete the last segment first, so that a crash leaves a prefix of the log.
    for (const segment of segments.toReversed()) await segment.remove()
  }

  /** Flushed records cannot be a torn write, and may have been acknowledged. */
  #kindFrom(offset: number): 'committed' | 'tail' {
    return offset < Math.max(this.#flushedEnd, this.#claimedEnd) ? 'committed' : 'tail'
  }

  #report(batchesEnd: number, segmentsDropped: number): void {
    const { logger, metrics, partition, topic } = this.#deps
    const { logStartOffset, recoveryPoint } = this.#request
    // Records before the log start offset have been deleted, so their absence does not count as data loss.
    const logEndOffset = Math.max(batchesEnd, logStartOffset)
    const isLoss = logEndOffset < recoveryPoint
    if (this.#truncation === undefined && !isLoss) return
    const { reason = 'the log ends before the recovery point', truncatedBytes = 0 } = this.#truncation ?? {}
    const fields = { topic, partition, logEndOffset, recoveryPoint, reason, truncatedBytes, segmentsDropped }
    if (!isLoss) return logger.warn('truncated torn log tail during recovery', fields)
    // The missing records had been synced, so the disk lost them. A crash alone cannot cause this.
    metrics.count('weir_log_lost_durable_total')
    logger.error('data loss detected: flushed records are missing from this disk', fields)
  }
}

/** Returns true if the header of the file's last batch ends it at one of `offsets`. Any other byte may be corrupt. */
async function endsAt(file: ReadableFile, offsets: readonly number[]): Promise<boolean> {
  const tail = new Uint8Array(Math.min(file.size(), LAST_BATCH_BYTES))
  await file.read(tail, file.size() - tail.length)
  for (let at = tail.length - BATCH_HEADER_BYTES; at >= 0; at--) {
    const left = tail.length - at
    if (batchBytes(tail, at) !== left || headerFault(tail, at, left) !== undefined) continue
    if (offsets.includes(lastOffset(tail, at) + 1)) return true
  }
  return false
}

async function isAllZeros({ file, from }: InvalidTail): Promise<boolean> {
  const chunk = Buffer.allocUnsafe(ZEROS.length)
  for (let { position } = from; position < file.size(); position += chunk.length) {
    const got = await file.read(chunk, position)
    if (!chunk.subarray(0, got).equals(ZEROS.subarray(0, got))) return false
  }
  return true
}
