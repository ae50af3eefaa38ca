// Reads one partition's remote tier through the broker's caches, and downloads ahead of sequential readers. A download
// belongs to no request: it finishes into the cache even if it takes longer than the fetch that started it.

import { parseTierKey } from '../../../../src/lib/archive/keys.ts'
import { firstSegment, segmentsOf, type EntryFilter, type FoundSegment } from '../../../../src/lib/archive/manifest.ts'
import type { ObjectRef, ObjectSource } from '../../../../src/lib/archive/object-ref.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { ObjectStoreError, type Ports } from '../../../../src/lib/ports.ts'
import type { TimestampOffset } from '../../../log/segment/index-file.ts'
import type { SegmentReadRequest } from '../../../log/segment/segment-reader.ts'
import type { SearchBatches } from '../../../log/segment/timestamp-search.ts'
import { UnreadableObjectError } from '../../../log/tier/remote-records.ts'
import { trimAdvice } from '../trim-advice.ts'
import type { ChunkCache } from './chunk-cache.ts'
import { Chunk, emptyRead, type IndexedSegment, type RemoteRead } from './chunk.ts'
import type { MetadataCache } from './metadata-cache.ts'
import { largestTimestamp, offsetForTimestamp, type TimeSearch } from './remote-timestamps.ts'

const MIB = 1024 * 1024
/** The read-ahead window starts small, so that a reader of a few records costs little, and grows with each chunk. */
const WINDOW_BYTES_MIN = 4 * MIB
const WINDOW_BYTES_MAX = 64 * MIB
const WINDOW_GROWTH = 4
const CHUNK_BYTES_MAX = 4 * MIB
const WINDOW_CHUNKS_MIN = 4
const WINDOW_CHUNKS_MAX = 16
/**
 * A smaller read may be for one of many scattered jobs. It starts read-ahead only after `STREAK_CHUNKS` consecutive
 * chunks have been read, whereas a larger one starts it after the first.
 */
const STREAMING_BYTES_MIN = 256 * 1024
const STREAK_CHUNKS = 3
const STREAKS_MAX = 16
const LOADS_MAX = 16
/** How long reads get the error of a failed download before it is repeated. */
const RETRY_MS = 500
const ROOM_TIMEOUT_MS = 30_000

export interface RemoteLogDependencies extends Pick<Ports, 'clock'> {
  readonly source: ObjectSource
  readonly search?: SearchBatches | undefined
  readonly chunks: ChunkCache
  readonly metadata: MetadataCache
  isClosed(): boolean
  onFailure(error: unknown): void
}

interface Slot {
  readonly chunk: Chunk
  readonly download: Promise<void>
  /** How far to read ahead of this chunk. */
  readonly windowBytes: number
}

export class RemoteLog {
  readonly #deps: RemoteLogDependencies
  readonly #root: () => ObjectRef | undefined
  /** The chunks never overlap. They are found without the manifest, so a new root does not interrupt a reader. */
  readonly #slots = new Set<Slot>()
  /** Both maps are keyed by the requested offset. */
  readonly #loads = new Map<number, Promise<void>>()
  readonly #failures = new Map<number, { readonly error: unknown; readonly untilMs: number }>()
  /** The number of consecutive chunks that were read up to each offset, for the latest readers. */
  readonly #streaks = new Map<number, number>()
  /** Infinity while read-ahead is starting downloads. */
  #readAheadAfterMs = -Infinity

  constructor(deps: RemoteLogDependencies, root: () => ObjectRef | undefined) {
    this.#deps = deps
    this.#root = root
  }

  /**
   * Returns cached batches, or a promise that resolves when the read should be repeated. The promise never rejects, and
   * may be abandoned. Throws ObjectStoreError if the download has just failed.
   */
  read(request: SegmentReadRequest): RemoteRead | Promise<void> {
    if (request.offset >= request.endOffset) return emptyRead(request.offset)
    const slot = this.#use(request.offset, Math.min(request.maxBytes, MIB))
    if (slot instanceof Promise) return slot
    const read = slot.chunk.read(request)
    const isLookup = request.maxBytes <= 1
    const hasRest = read.nextOffset < Math.min(slot.chunk.endOffset, request.endOffset)
    this.#deps.chunks.markUsed(slot.chunk, hasRest && !isLookup)
    const isFinished = read.nextOffset === slot.chunk.endOffset
    const isSequential =
      request.maxBytes >= STREAMING_BYTES_MIN
        ? isFinished || slot.windowBytes > WINDOW_BYTES_MIN
        : isFinished && this.#extendStreak(slot.chunk) >= STREAK_CHUNKS
    if (isSequential) this.#readAhead(slot, request.endOffset).catch((error: unknown) => this.#pauseReadAhead(error))
    return read
  }

  /** Finds the first record in the range with a timestamp at or after `timestamp`. Rejects with ObjectStoreError. */
  offsetForTimestamp(
    timestamp: number,
    fromOffset: number,
    endOffset = Infinity
  ): Promise<TimestampOffset | undefined> {
    return this.#search(fromOffset, endOffset, (search) => offsetForTimestamp(search, timestamp))
  }

  /** Returns the largest timestamp from `fromOffset` on, or -1. Rejects with ObjectStoreError. */
  async largestTimestamp(fromOffset: number, endOffset = Infinity): Promise<number> {
    return (await this.#search(fromOffset, endOffset, largestTimestamp)) ?? -1
  }

  /** See `firstSegment`. */
  findSegment(matches: EntryFilter): Promise<FoundSegment | undefined> {
    return this.#search(0, Infinity, ({ metadata, root }) => firstSegment(metadata.loadNode, root, matches))
  }

  async #search<T>(fromOffset: number, endOffset: number, run: (search: TimeSearch) => Promise<T>) {
    const root = this.#root()
    if (root === undefined) return undefined
    const { metadata, search: inThread } = this.#deps
    try {
      return await run({
        metadata,
        inThread,
        root,
        fromOffset,
        endOffset,
        read: (from, end) => this.#readBlock(from, end)
      })
    } catch (error) {
      if (error instanceof ObjectStoreError && this.#root()?.key === root.key) this.#deps.onFailure(error)
      throw error
    }
  }

  async #readBlock(offset: number, endOffset: number): Promise<Uint8Array> {
    const deadlineMs = this.#deps.clock.monotonicMs() + ROOM_TIMEOUT_MS
    for (;;) {
      const slot = this.#use(offset)
      if (!(slot instanceof Promise)) {
        this.#deps.chunks.markUsed(slot.chunk)
        return slot.chunk.read({ offset, endOffset, maxBytes: Infinity, atLeastOneBatch: true }).bytes
      }
      if (this.#deps.clock.monotonicMs() > deadlineMs) {
        throw new ObjectStoreError('timeout', `the cache for remote reads had no room for ${ROOM_TIMEOUT_MS} ms`)
      }
      await slot
    }
  }

  #extendStreak({ endOffset, startOffset }: Chunk): number {
    const streak = (this.#streaks.get(startOffset) ?? 0) + 1
    this.#streaks.set(endOffset, streak)
    if (this.#streaks.size > STREAKS_MAX) this.#streaks.delete(this.#streaks.keys().next().value!)
    return streak
  }

  #slotAt(offset: number): Slot | undefined {
    for (const slot of this.#slots) if (slot.chunk.startOffset <= offset && offset < slot.chunk.endOffset) return slot
    return undefined
  }

  /** A miss downloads the block that has `offset`, and further blocks within `maxBytes`. */
  #use(offset: number, maxBytes = 0): Slot | Promise<void> {
    const { chunks, clock } = this.#deps
    if (this.#deps.isClosed()) throw new ObjectStoreError('unavailable', 'the broker is shutting down')
    const slot = this.#slotAt(offset)
    if (slot?.chunk.isReady === true) return slot
    for (const [failed, { error, untilMs }] of this.#failures) {
      if (untilMs <= clock.monotonicMs()) this.#failures.delete(failed)
      else if (failed === offset) throw error
    }
    const running = this.#loads.get(offset)
    if (running !== undefined) return running
    if (this.#loads.size >= LOADS_MAX || !chunks.hasRoom('read')) return chunks.awaitChange()
    const load = this.#load(offset, maxBytes).finally(() => this.#loads.delete(offset))
    this.#loads.set(offset, load)
    return load
  }

  async #load(offset: number, maxBytes: number): Promise<void> {
    const root = this.#root()
    // After a failed read-ahead, the next read starts its own download, because the corrupt block may be a later one.
    const started = this.#slotAt(offset)
    if (started !== undefined) return started.download.catch(noop)
    let objectEnd: number | undefined
    let blockEnd = Infinity
    let chunkEnd = 0
    try {
      const segment = await this.#segmentAt(offset, (end) => (objectEnd = end))
      if (segment === undefined) throw new ObjectStoreError('unavailable', `offset ${offset} is not in the bucket`)
      if (this.#slotAt(offset) !== undefined || !this.#deps.chunks.hasRoom('read')) return
      const { endOffset, part } = segment.blocks.find((block) => block.endOffset > offset)!
      objectEnd = segment.blocks.findLast((block) => block.part === part)!.endOffset
      const { chunk, download } = this.#download(segment, offset, maxBytes, WINDOW_BYTES_MIN)
      blockEnd = endOffset
      chunkEnd = chunk.endOffset
      await download
    } catch (cause) {
      const isCorrupt = cause instanceof ObjectStoreError && cause.code === 'corrupt'
      if (isCorrupt && chunkEnd > blockEnd) return this.#load(offset, 0)
      const error = withAdvice(cause, root, objectEnd, isCorrupt ? blockEnd : Infinity)
      // The objects of an outdated manifest may have been swept.
      if (error instanceof ObjectStoreError && error.code === 'missing' && this.#root()?.key !== root?.key) return
      this.#failures.set(offset, { error, untilMs: this.#deps.clock.monotonicMs() + RETRY_MS })
      this.#deps.onFailure(error)
    }
  }

  /** `onObject` gets the end offset of each node and index below the root, before it is read. */
  async #segmentAt(offset: number, onObject: (endOffset: number) => void = noop): Promise<IndexedSegment | undefined> {
    const { metadata } = this.#deps
    const root = this.#root()
    const matches: EntryFilter = ({ endOffset }) => {
      if (endOffset > offset) onObject(endOffset)
      return endOffset > offset
    }
    const entry = root && (await firstSegment(metadata.loadNode, root, matches))
    if (entry === undefined || entry.startOffset > offset) return undefined
    return { ...(await metadata.loadIndex(entry.ref)), key: entry.ref.key }
  }

  #download(segment: IndexedSegment, offset: number, maxBytes: number, windowBytes: number): Slot {
    let endOffset = Infinity
    for (const { chunk } of this.#slots)
      if (chunk.startOffset > offset) endOffset = Math.min(endOffset, chunk.startOffset)
    const chunk = new Chunk(segment, { offset, endOffset, maxBytes }, () => this.#slots.delete(slot))
    const slot: Slot = { chunk, windowBytes, download: chunk.download(this.#deps.source, this.#deps.chunks) }
    this.#slots.add(slot)
    slot.download.catch((error: unknown) => this.#pauseReadAhead(error))
    return slot
  }

  async #readAhead(current: Slot, endOffset: number): Promise<void> {
    const { chunks, clock } = this.#deps
    if (clock.monotonicMs() < this.#readAheadAfterMs) return
    this.#readAheadAfterMs = Infinity
    const windowBytes = Math.min(current.windowBytes, chunks.claimReadAhead(this))
    const chunkBytes = Math.min(CHUNK_BYTES_MAX, windowBytes / WINDOW_CHUNKS_MIN)
    const nextWindowBytes = Math.min(WINDOW_BYTES_MAX, current.windowBytes * WINDOW_GROWTH)
    let offset = current.chunk.endOffset
    for (let count = 0, bytes = 0; count < WINDOW_CHUNKS_MAX && bytes < windowBytes && offset < endOffset; count++) {
      let slot = this.#slotAt(offset)
      if (slot === undefined) {
        const segment = chunks.hasRoom('read-ahead') ? await this.#segmentAt(offset) : undefined
        if (segment === undefined || !chunks.hasRoom('read-ahead')) break
        slot = this.#slotAt(offset) ?? this.#download(segment, offset, chunkBytes, nextWindowBytes)
        if (offset === segment.startOffset) await this.#loadIndexesAhead(segment, windowBytes)
      }
      offset = slot.chunk.endOffset
      bytes += slot.chunk.length
    }
    if (this.#readAheadAfterMs === Infinity) this.#readAheadAfterMs = -Infinity
  }

  /** Without this, small segments would be read at one segment per round trip. */
  async #loadIndexesAhead({ blocks }: IndexedSegment, windowBytes: number): Promise<void> {
    const { metadata } = this.#deps
    const root = this.#root()
    if (root === undefined) return
    let bytes = 0
    for await (const next of segmentsOf(
      metadata.loadNode,
      root,
      (entry) => entry.endOffset > blocks.at(-1)!.endOffset
    )) {
      Promise.resolve(metadata.loadIndex(next.ref)).catch(noop)
      bytes += Math.max(next.bytes, windowBytes / WINDOW_CHUNKS_MAX)
      if (bytes >= windowBytes) return
    }
  }

  /** A fault of the bucket is reported when a read needs the same object. */
  #pauseReadAhead(error: unknown): void {
    this.#readAheadAfterMs = this.#deps.clock.monotonicMs() + RETRY_MS
    if (!(error instanceof ObjectStoreError)) this.#deps.onFailure(error)
  }
}

/** Adds the way past a missing or corrupt object. Without `objectEnd`, that object is the root. */
function withAdvice(
  error: unknown,
  root: ObjectRef | undefined,
  objectEnd: number | undefined,
  blockEnd: number
): unknown {
  const key = root && parseTierKey(root.key)
  if (!key || !(error instanceof ObjectStoreError) || (error.code !== 'missing' && error.code !== 'corrupt'))
    return error
  const end = objectEnd && Math.min(objectEnd, blockEnd)
  const advice = end === undefined ? 'turn tiering off, which keeps only the local records' : trimAdvice(key, end)
  const message = `${error.message}; if the object cannot be put back, ${advice}`
  return new UnreadableObjectError(error.code, message, end)
}
