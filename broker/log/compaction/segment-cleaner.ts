// The file I/O of compaction. It finds the latest record of each key and rewrites segments without the superseded
// records. It does not depend on `PartitionLog`, so it can run in a worker thread.
//
// Source: Kafka's Cleaner.

import { assert } from '../../../src/lib/base/assert.ts'
import { WeirError } from '../../../src/lib/base/error-code.ts'
import { DiskError, type Clock, type Disk, type Random, type Timers } from '../../../src/lib/ports.ts'
import { isControl, lastOffset } from '../../../src/lib/records/batch.ts'
import { readableKeys } from '../../../src/lib/records/record-key-walker.ts'
import { LOG_SUFFIX, offsetFileName } from '../../../src/lib/storage/file-names.ts'
import type { AbortedTransaction } from '../../../src/lib/storage/aborted-index.ts'
import type { EpochStart } from '../../../src/lib/storage/checkpoint-format.ts'
import type { RemovedRecords } from '../cleanup/hold.ts'
import { AbortedBatches } from './aborted-batches.ts'
import { scanBatches, type ScanRequest } from '../segment/batch-scan.ts'
import { BatchRetention, type CompactionPass, type RetentionRules } from './batch-retention.ts'
import { CleanedSegment } from './cleaned-segment.ts'
import { IoThrottle } from './io-throttle.ts'
import { OffsetMap } from './offset-map.ts'
import { LeaderEpochs } from '../leader-epochs.ts'
import { baseOffsetOrEpochFault } from '../segment/corruption.ts'
import { FilePool } from '../segment/file-pool.ts'
import { GapIndex } from '../segment/gap-index.ts'

/** What the batches are verified against, so that compaction never gives a corrupt header a valid checksum. */
export interface SourceLog {
  /** The directory of the log. */
  readonly dir: string
  readonly epochs: readonly EpochStart[]
  readonly logStartOffset: number
  /** Whether segments get gap indexes. */
  readonly listsGaps: boolean
}

export interface KeysRequest extends SourceLog {
  /** The base offsets of the sealed segments with records in [`firstOffset`, `endOffset`). */
  readonly segments: readonly number[]
  readonly firstOffset: number
  readonly endOffset: number
  /** The aborted transactions in the range. Their records do not supersede earlier records. */
  readonly aborted: readonly AbortedTransaction[]
  /** The maximum size of the offset map. */
  readonly mapBytesMax: number
  /** The limit on the combined read and write rate. */
  readonly ioBytesPerSecond: number
}

export interface RewriteRequest extends RetentionRules, SourceLog {
  /** The base offsets of the consecutive sealed segments to merge. */
  readonly segments: readonly number[]
  readonly indexIntervalBytes: number
  /** The rewrite fails with ENOSPC if the volume has less free space than this. */
  readonly minFreeBytes: number
  readonly ioBytesPerSecond: number
}

export interface RewriteResult {
  /** The offset after the last purged tombstone or marker, or 0 if none was purged. */
  readonly purgedOffset: number
  /** The offsets of the abort markers in the new segment. */
  readonly abortMarkers: ReadonlySet<number>
  readonly removed: readonly RemovedRecords[]
  readonly removedCommitted: readonly RemovedRecords[]
  /** See `CompactionPass.unreadableOffset`. Set only if that batch is in the new segment. */
  readonly unreadableOffset?: number | undefined
}

/** Performs the file I/O of a compaction pass. Methods reject with DiskError, or with the abort reason of `signal`. */
export interface SegmentCleaning {
  /** Builds the offset map. Resolves with the offset at which the map became full, or else with `endOffset`. */
  readKeys(request: KeysRequest, signal: AbortSignal): Promise<number>
  /**
   * Merges segments into one, dropping the records that are superseded according to the map built by `readKeys`. The
   * new files are named after the first base offset and have the suffix `.cleaned`. When the promise resolves, they are
   * durable and closed, and their last batch ends just before `endOffset`.
   */
  rewrite(request: RewriteRequest, signal: AbortSignal): Promise<RewriteResult>
  /** Frees the offset map. */
  end(): void
}

export interface CleaningPorts {
  readonly disk: Disk
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
}

export class SegmentCleaner implements SegmentCleaning {
  readonly #ports: CleaningPorts
  #pass: CompactionPass | undefined

  constructor(ports: CleaningPorts) {
    this.#ports = ports
  }

  async readKeys(request: KeysRequest, signal: AbortSignal): Promise<number> {
    const map = new OffsetMap({ ...request, bytesMax: request.mapBytesMax }, this.#ports.random)
    const throttle = new IoThrottle(this.#ports, request.ioBytesPerSecond, signal)
    const aborted = new AbortedBatches(request.aborted)
    let end: number | undefined
    for (const segment of request.segments) {
      await this.#scan(request, segment, {
        batch: (bytes, at) => {
          if (!isControl(bytes, at) && !aborted.has(bytes, at)) end ??= addKeys(map, bytes, at, request.firstOffset)
        },
        chunkDone: async (bytes) => {
          await throttle.spend(bytes)
          return end === undefined
        }
      })
      if (end !== undefined) break
    }
    this.#pass = { map, mapStart: request.firstOffset, mapEnd: end ?? request.endOffset, keepsTransaction: new Map() }
    return this.#pass.mapEnd
  }

  async rewrite(request: RewriteRequest, signal: AbortSignal): Promise<RewriteResult> {
    assert(this.#pass !== undefined, 'readKeys must be called before rewrite')
    const pass = this.#pass
    const hadUnreadable = pass.unreadableOffset !== undefined
    const retention = new BatchRetention(pass, request)
    const throttle = new IoThrottle(this.#ports, request.ioBytesPerSecond, signal)
    const cleaned = await CleanedSegment.create(this.#ports.disk, request)
    try {
      for (const segment of request.segments) {
        await this.#scan(request, segment, {
          batch: (bytes, at) => {
            const retained = retention.apply(bytes, at)
            if (retained !== undefined) cleaned.add(retained)
          },
          chunkDone: async (bytes) => {
            await throttle.spend(bytes + (await cleaned.write()))
            return true
          }
        })
      }
      await cleaned.finish()
    } catch (error) {
      await cleaned.remove()
      throw error
    }
    const { abortMarkers, purgedOffset, removed, removedCommitted } = retention
    const unreadableOffset = hadUnreadable ? undefined : pass.unreadableOffset
    return { purgedOffset, abortMarkers, removed, removedCommitted, unreadableOffset }
  }

  end(): void {
    this.#pass = undefined
  }

  /** Scans the batches of a segment. Rejects with EBADMSG if a batch is corrupt, or `on` fails to decode it. */
  async #scan(request: KeysRequest | RewriteRequest, segmentBase: number, on: ScanRequest): Promise<void> {
    const { dir, endOffset, listsGaps, logStartOffset, segments } = request
    const path = `${dir}/${offsetFileName(segmentBase, LOG_SUFFIX)}`
    const file = await this.#ports.disk.open(path, { create: false })
    const files = new FilePool(this.#ports.disk)
    const gaps = new GapIndex({ files, dir, baseOffset: segmentBase, protection: { isEnabled: listsGaps } })
    const end = { position: file.size(), offset: segments.find((base) => base > segmentBase) ?? endOffset }
    const expected = { file, gaps, end, logStartOffset, epochs: new LeaderEpochs(request.epochs) }
    let isComplete = true
    try {
      const scan = await scanBatches(file, segmentBase, {
        ...on,
        fault: (bytes, at, before) => baseOffsetOrEpochFault(bytes, at, before, expected),
        chunkDone: async (bytes) => (isComplete = (await on.chunkDone?.(bytes)) ?? true)
      })
      const isShort = isComplete && scan.end.offset < end.offset
      const reason = scan.reason ?? (isShort ? `at offset ${scan.end.offset}: the batches are missing` : undefined)
      if (reason !== undefined) throw new DiskError('EBADMSG', path, `${path} is corrupt ${reason}`)
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      throw new DiskError('EBADMSG', path, `${path} is corrupt: ${error.message}`, error)
    } finally {
      await gaps.close()
      await file.close()
    }
  }
}

/** Adds the keys of a batch to `map`. If the map fills up, returns the offset of the first record that did not fit. */
function addKeys(map: OffsetMap, bytes: Uint8Array, at: number, firstOffset: number): number | undefined {
  if (lastOffset(bytes, at) < firstOffset) return undefined
  const walk = readableKeys(bytes, at)
  if (walk === undefined) return undefined
  while (walk.next()) {
    const { keyFrom, keyLength, offset } = walk
    if (keyLength >= 0 && offset >= firstOffset && !map.set(walk.bytes, keyFrom, keyLength, offset)) return offset
  }
  return undefined
}
