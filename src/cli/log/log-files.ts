// Reads the files of a data directory offline, without modifying them. The formats are defined in src/lib/storage.

import { closeSync, fstatSync, openSync, readFileSync, readSync } from 'node:fs'
import { basename } from 'node:path'

import type { Result } from '../../lib/base/error-code.ts'
import { isError } from '../../lib/base/realms.ts'
import { BATCH_HEADER_BYTES, BATCH_MAGIC, batchBytes, checkBatch, magic } from '../../lib/records/batch.ts'
import { isPreallocation, PREALLOCATION_BYTES_MAX } from '../../lib/records/preallocation.ts'
import { frameFault, headerFault, type FrameFault } from '../../lib/storage/batch-format.ts'
import {
  decodeEpochs,
  decodeOffsets,
  type EpochStart,
  type CheckpointEntry
} from '../../lib/storage/checkpoint-format.ts'
import { OFFSET_ENTRY_BYTES, readOffsetEntry, readTimeEntry, TIME_ENTRY_BYTES } from '../../lib/storage/index-format.ts'
import { GAP_ENTRY_BYTES, readGapEntry } from '../../lib/storage/log-layout.ts'
import { decodeProducers, isNote, type ProducerEntry } from '../../lib/storage/producer-snapshot.ts'

const CHUNK_BYTES = 1024 * 1024
const BLOCK_BYTES = 4096

export type FileKind =
  | 'log'
  | 'index'
  | 'timeindex'
  | 'producers'
  | 'metadata'
  | 'offsets'
  | 'epochs'
  | 'properties'
  | 'gapindex'
  | 'txnindex'
  | 'replica-state'
  | 'journal-state'
  | 'epoch-journal'

const KIND_BY_PATTERN: readonly (readonly [RegExp, FileKind])[] = [
  [/^\d{20}\.log(\.deleted|\.cleaned)?$/, 'log'],
  [/^\d{20}-\d{20}\.swap$/, 'log'],
  [/^\d{20}\.index(\.deleted|\.cleaned)?$/, 'index'],
  [/^\d{20}\.timeindex(\.deleted|\.cleaned)?$/, 'timeindex'],
  [/^\d{20}\.snapshot(\.deleted|\.mirror)?$/, 'producers'],
  [/^\d{1,16}-\d{1,16}\.snapshot$/, 'metadata'],
  [/^\d{20}\.gapindex(\.deleted|\.cleaned)?$/, 'gapindex'],
  [/^\d{20}\.txnindex$/, 'txnindex'],
  [/^replica-state\.[01]$/, 'replica-state'],
  [/^journal\.(state|mirror)$/, 'journal-state'],
  [/^epoch-journal\.\d+(\.mirror)?$/, 'epoch-journal'],
  [/^leader-epoch-checkpoint$/, 'epochs'],
  [/^(recovery-point|log-start|replication|cleaner|purged|repaired)-offset-checkpoint$/, 'offsets'],
  [/^(partition\.metadata|meta\.properties)$/, 'properties']
]

/** Returns the type of a data file based on its name, or undefined if the name is not recognized. */
export function fileKind(path: string): FileKind | undefined {
  return KIND_BY_PATTERN.find(([pattern]) => pattern.test(basename(path)))?.[1]
}

/** The entries that could be decoded from a file, and the problem that stopped decoding, if any. */
export interface DecodedEntries<T> {
  readonly entries: readonly T[]
  readonly problem: string | undefined
}

function entriesIn<T>(result: Result<readonly T[]>): DecodedEntries<T> {
  return result.ok ? { entries: result.value, problem: undefined } : { entries: [], problem: result.fault.message }
}

// ---- segments ---------------------------------------------------------------------------------------------

export interface ScannedBatch {
  /** The file position of the first byte of the batch. */
  readonly position: number
  /** A buffer that contains the whole batch at index `at`. It is valid only until the next batch is read. */
  readonly bytes: Uint8Array
  readonly at: number
  readonly size: number
  /** The problem reported by `checkBatch`, if any. `size` is reliable even if there is a problem. */
  readonly problem: string | undefined
}

/** Bytes that belong in a segment file at `position`, but are only in the journal. */
export interface SegmentPatch {
  readonly position: number
  readonly bytes: Uint8Array
}

/** The trailing bytes of a segment after the last recognizable batch. */
export interface TrailingBytes extends FrameFault {
  readonly position: number
  readonly size: number
}

/**
 * Yields every batch of a .log file, with `patches` applied. Returns the trailing bytes after the last recognizable
 * batch, unless they are preallocated space. Errors from node:fs are propagated.
 */
export function* batchesOfFile(
  path: string,
  patches: readonly SegmentPatch[] = []
): Generator<ScannedBatch, TrailingBytes | undefined, undefined> {
  const file = openSync(path, 'r')
  try {
    const window = new FileWindow(file, patches)
    const { fileBytes } = window
    for (let position = 0; position < fileBytes;) {
      const left = fileBytes - position
      const at = window.find(position, Math.min(BATCH_HEADER_BYTES, left))
      const fault = frameFault(window.bytes, at, left)
      if (fault !== undefined) {
        return window.isPreallocatedFrom(position) ? undefined : { position, size: left, ...fault }
      }
      const size = batchBytes(window.bytes, at)
      const start = window.find(position, size)
      yield { position, bytes: window.bytes, at: start, size, problem: checkBatch(window.bytes, start, start + size) }
      position += size
    }
    return undefined
  } finally {
    closeSync(file)
  }
}

/**
 * Like `batchesOfFile`, but yields only valid batches, and the corrupt or unreadable byte ranges between them. It
 * searches for the next batch byte by byte, because a corrupt length cannot be followed.
 */
export function* salvageBatches(
  path: string,
  patches: readonly SegmentPatch[]
): Generator<ScannedBatch | Pick<TrailingBytes, 'position' | 'size'>, void, undefined> {
  const file = openSync(path, 'r')
  try {
    const window = new FileWindow(file, patches, readAroundErrors)
    const { fileBytes } = window
    let end = 0
    for (let position = 0; position + BATCH_HEADER_BYTES <= fileBytes; position = Math.max(position + 1, end)) {
      const header = window.find(position, BATCH_HEADER_BYTES)
      if (magic(window.bytes, header) !== BATCH_MAGIC) continue
      if (headerFault(window.bytes, header, fileBytes - position) !== undefined) continue
      const size = batchBytes(window.bytes, header)
      const at = window.find(position, size)
      if (checkBatch(window.bytes, at, at + size) !== undefined) continue
      if (position > end) yield { position: end, size: position - end }
      yield { position, bytes: window.bytes, at, size, problem: undefined }
      end = position + size
    }
    if (end < fileBytes && !window.isPreallocatedFrom(end)) yield { position: end, size: fileBytes - end }
  } finally {
    closeSync(file)
  }
}

function readAt(file: number, into: Uint8Array, position: number): number {
  return readSync(file, into, 0, into.length, position)
}

/** Fills an unreadable block with bytes that are neither a batch nor preallocated space. */
function readAroundErrors(file: number, into: Uint8Array, position: number): number {
  let at = 0
  while (at < into.length) {
    try {
      const length = readAt(file, into.subarray(at), position + at)
      if (length === 0) break
      at += length
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EIO') throw error
      at += into.subarray(at, at + BLOCK_BYTES - ((position + at) % BLOCK_BYTES)).fill(0xff).length
    }
  }
  return at
}

/** A buffered window over a file that is read sequentially. */
class FileWindow {
  readonly #file: number
  readonly #patches: readonly SegmentPatch[]
  readonly #read: typeof readAt
  /** The size of the file with the patches applied. */
  readonly fileBytes: number
  bytes = new Uint8Array(CHUNK_BYTES)
  #from = 0
  #length = 0

  constructor(file: number, patches: readonly SegmentPatch[], read = readAt) {
    this.#read = read
    this.#patches = patches
    this.#file = file
    this.fileBytes = patches.reduce(
      (end, { bytes, position }) => Math.max(end, position + bytes.length),
      fstatSync(file).size
    )
  }

  isPreallocatedFrom(position: number): boolean {
    const size = Math.min(this.fileBytes - position, PREALLOCATION_BYTES_MAX + 1)
    const start = this.find(position, size)
    return isPreallocation(this.bytes.subarray(start, start + size), this.fileBytes)
  }

  /** Buffers `size` bytes at file `position` and returns their index in `bytes`. The range must exist in the file. */
  find(position: number, size: number): number {
    if (position < this.#from || position + size > this.#from + this.#length) {
      if (size > this.bytes.length) this.bytes = new Uint8Array(size)
      this.#from = position
      this.#length = this.#read(this.#file, this.bytes, position)
      if (this.#patches.length > 0) this.#applyPatches()
    }
    return position - this.#from
  }

  #applyPatches(): void {
    this.bytes.fill(0, this.#length)
    this.#length = this.bytes.length
    for (const { bytes, position } of this.#patches) {
      const at = position - this.#from
      if (at >= this.#length || at + bytes.length <= 0) continue
      this.bytes.set(bytes.subarray(Math.max(-at, 0), this.#length - at), Math.max(at, 0))
    }
  }
}

// ---- indexes ----------------------------------------------------------------------------------------------

export interface IndexedPosition {
  readonly offset: number
  readonly position: number
}
export interface IndexedTimestamp {
  readonly timestamp: number
  readonly offset: number
}

/** Reads the entries of a .index file and converts their offsets to absolute offsets. */
export function readOffsetIndex(path: string): DecodedEntries<IndexedPosition> {
  return readIndex(path, OFFSET_ENTRY_BYTES, readOffsetEntry, (base, { relativeOffset, position }) => ({
    offset: base + relativeOffset,
    position
  }))
}

/** Reads the entries of a .timeindex file and converts their offsets to absolute offsets. */
export function readTimeIndex(path: string): DecodedEntries<IndexedTimestamp> {
  return readIndex(path, TIME_ENTRY_BYTES, readTimeEntry, (base, { timestamp, relativeOffset }) => ({
    timestamp,
    offset: base + relativeOffset
  }))
}

/** Reads a .gapindex file. Each entry is the end offset of one batch and the base offset of the next. */
export function readGapIndex(path: string): DecodedEntries<{ readonly from: number; readonly to: number }> {
  return readIndex(path, GAP_ENTRY_BYTES, readGapEntry, (base, gap) => {
    if (gap === undefined) throw new RangeError('checksum mismatch')
    return { from: base + gap[0], to: base + gap[1] }
  })
}

function readIndex<E, T>(
  path: string,
  entryBytes: number,
  read: (bytes: Uint8Array, entry: number) => E,
  absolute: (base: number, entry: E) => T
): DecodedEntries<T> {
  const base = Number(/^\d+/.exec(basename(path))?.[0])
  const bytes = readFileSync(path)
  const entries: T[] = []
  try {
    while ((entries.length + 1) * entryBytes <= bytes.length) entries.push(absolute(base, read(bytes, entries.length)))
  } catch (error) {
    if (!isError(error, RangeError)) throw error
    return { entries, problem: `entry ${entries.length}: ${error.message}` }
  }
  const problem =
    bytes.length % entryBytes === 0 ? undefined : `file size ${bytes.length} is not a multiple of ${entryBytes}`
  return { entries, problem }
}

// ---- small files ------------------------------------------------------------------------------------------

/** Reads a checkpoint file that stores one offset per partition. */
export function readOffsets(path: string): DecodedEntries<CheckpointEntry> {
  return entriesIn(decodeOffsets(readFileSync(path, 'utf8')))
}

export function readEpochs(path: string): DecodedEntries<EpochStart> {
  return entriesIn(decodeEpochs(readFileSync(path, 'utf8')))
}

export function readProducers(path: string): DecodedEntries<ProducerEntry> {
  const { entries, problem } = decodeProducers(readFileSync(path))
  return { entries: entries.filter((entry) => !isNote(entry)), problem }
}
