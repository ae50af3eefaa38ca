// The work of compaction on files: finds the last record of each key, and writes segments again without the records
// that it replaces. It knows no partition log, so that it can run in a thread of its own.
//
// Source: Kafka's Cleaner.

import { assert } from '../../../src/base/assert.ts'
import { WeirError } from '../../../src/base/error-code.ts'
import { DiskError, type Clock, type Disk, type Random, type Timers } from '../../../src/ports.ts'
import { isControl, lastOffset } from '../../../src/records/batch.ts'
import { RecordWalk } from '../../../src/records/record-walk.ts'
import { LOG_SUFFIX, offsetFileName } from '../../../src/storage/file-names.ts'
import type { AbortedTransaction } from '../../../src/storage/aborted-index.ts'
import { AbortedBatches } from './aborted-batches.ts'
import { scanBatches, type ScanRequest } from '../segment/batch-scan.ts'
import { BatchRetention, type Pass, type RetentionRules } from './batch-retention.ts'
import { CleanedSegment } from './cleaned-segment.ts'
import { IoPace } from './io-throttle.ts'
import { OffsetMap } from './offset-map.ts'

export interface KeysRequest {
  /** Directory of the log. */
  readonly dir: string
  /** Base offsets of the sealed segments with records in [`firstOffset`, `endOffset`). */
  readonly segments: readonly number[]
  readonly firstOffset: number
  readonly endOffset: number
  /** Their records replace no others. */
  readonly aborted: readonly AbortedTransaction[]
  /** Most memory for the keys. */
  readonly mapBytesMax: number
  /** Most bytes to read and write in a second. */
  readonly ioBytesPerSecond: number
}

export interface RewriteRequest extends RetentionRules {
  readonly dir: string
  /** Base offsets of sealed segments, one after the other, which become one. */
  readonly segments: readonly number[]
  readonly indexIntervalBytes: number
  /** Space that the new segment must leave on the volume. */
  readonly minFreeBytes: number
  readonly ioBytesPerSecond: number
}

export interface RewriteResult {
  /** Offset after the last tombstone or marker that was purged; 0 when there is none. */
  readonly purgedOffset: number
  /** Offsets of the abort markers in the new segment. */
  readonly abortMarkers: ReadonlySet<number>
}

/** The methods reject with DiskError, and with the reason of `signal` once that is aborted. */
export interface SegmentCleaning {
  /** Resolves with the offset up to which the keys fit into memory, at most `endOffset`. */
  readKeys(request: KeysRequest, signal: AbortSignal): Promise<number>
  /**
   * Writes one segment in place of several, without the records that a later one of the same key replaces, as far as
   * `readKeys` got. The files have the first base offset and the suffix `.cleaned`. They are durable and closed when it
   * resolves, and the last batch ends before `endOffset`.
   */
  rewrite(request: RewriteRequest, signal: AbortSignal): Promise<RewriteResult>
  /** Frees the memory of the keys. */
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
  #pass: Pass | undefined

  constructor(ports: CleaningPorts) {
    this.#ports = ports
  }

  async readKeys(request: KeysRequest, signal: AbortSignal): Promise<number> {
    const map = new OffsetMap({ ...request, bytesMax: request.mapBytesMax }, this.#ports.random)
    const pace = new IoPace(this.#ports, request.ioBytesPerSecond, signal)
    const aborted = new AbortedBatches(request.aborted)
    let end: number | undefined
    for (const segment of request.segments) {
      await this.#scan(request.dir, segment, {
        batch: (bytes, at) => {
          if (!isControl(bytes, at) && !aborted.has(bytes, at)) end ??= addKeys(map, bytes, at, request.firstOffset)
        },
        chunkDone: async (bytes) => {
          await pace.spend(bytes)
          return end === undefined
        }
      })
      if (end !== undefined) break
    }
    this.#pass = { map, mapStart: request.firstOffset, mapEnd: end ?? request.endOffset, keepsTransaction: new Map() }
    return this.#pass.mapEnd
  }

  async rewrite(request: RewriteRequest, signal: AbortSignal): Promise<RewriteResult> {
    assert(this.#pass !== undefined, 'the keys are read first')
    const retention = new BatchRetention(this.#pass, request)
    const pace = new IoPace(this.#ports, request.ioBytesPerSecond, signal)
    const cleaned = await CleanedSegment.create(this.#ports.disk, request)
    try {
      for (const segment of request.segments) {
        await this.#scan(request.dir, segment, {
          batch: (bytes, at) => {
            const left = retention.apply(bytes, at)
            if (left !== undefined) cleaned.add(left)
          },
          chunkDone: async (bytes) => {
            await pace.spend(bytes + (await cleaned.write()))
            return true
          }
        })
      }
      await cleaned.finish()
    } catch (error) {
      await cleaned.remove()
      throw error
    }
    return { purgedOffset: retention.purgedOffset, abortMarkers: retention.abortMarkers }
  }

  end(): void {
    this.#pass = undefined
  }

  /** A batch that is damaged, or has records that cannot be read, rejects with EBADMSG. */
  async #scan(dir: string, segmentBase: number, on: ScanRequest): Promise<void> {
    const path = `${dir}/${offsetFileName(segmentBase, LOG_SUFFIX)}`
    const file = await this.#ports.disk.open(path, { create: false })
    try {
      const { reason } = await scanBatches(file, segmentBase, on)
      if (reason !== undefined) throw new DiskError('EBADMSG', path, `${path} is damaged ${reason}`)
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      throw new DiskError('EBADMSG', path, `${path} is damaged: ${error.message}`, error)
    } finally {
      await file.close()
    }
  }
}

/** Returns the offset of the first record that is not in the map, if there is one. */
function addKeys(map: OffsetMap, bytes: Uint8Array, at: number, firstOffset: number): number | undefined {
  if (lastOffset(bytes, at) < firstOffset) return undefined
  const walk = new RecordWalk(bytes, at)
  while (walk.next()) {
    const { keyFrom, keyLength, offset } = walk
    if (keyLength >= 0 && offset >= firstOffset && !map.set(walk.bytes, keyFrom, keyLength, offset)) return offset
  }
  return undefined
}
