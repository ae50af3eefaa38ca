// Incrementally reads the entries that a replay of a broker's journal is certain to apply if the power is cut now. It
// uses only the bytes on the simulated disk.

import { batchBytes, lastOffset } from '../../../../src/lib/records/batch.ts'
import {
  JOURNAL_FILES,
  JOURNAL_STATE_FILE,
  LOG_SUFFIX,
  offsetFileName
} from '../../../../src/lib/storage/file-names.ts'
import {
  decodeJournalState,
  FRAME_HEADER_BYTES,
  readEntries,
  readFrameHeader,
  roundUpToBlock,
  type JournalEntry,
  type JournalState
} from '../../../../src/lib/storage/journal-format.ts'
import { allocate } from '../slab.ts'
import type { DiskView, FilesView, FileView } from './observed-cluster.ts'

/** The bytes `from` to `to` of a segment file, which consecutive entries hold. */
export interface JournaledRange {
  readonly from: number
  to: number
  /** The offset after the last batch. */
  next: number
}

/** The live entries of one segment file. */
interface JournaledSegment {
  readonly path: string
  readonly entries: JournalEntry[]
  readonly ranges: JournaledRange[]
  /** The version of the file that the first `count` entries were last compared with. */
  compared: { readonly file: FileView; readonly changes: number; count: number } | undefined
}

const header = allocate(FRAME_HEADER_BYTES)

export class DurableJournal {
  readonly #disk: DiskView
  readonly #dir: string
  readonly #statePath: string
  readonly #paths: readonly string[]
  /** The segments that have live entries, keyed by path and by the name of their partition directory. */
  readonly #segments = new Map<string, JournaledSegment>()
  readonly #logs = new Map<string, JournaledSegment[]>()
  #stateFile: FileView | undefined
  #durableStateFile: FileView | undefined
  #state: JournalState | undefined
  /** The sequence number of the next frame, and its place unless the writer switches files. */
  #sequence = 0
  #file = 0
  #position = 0
  /** Incremented whenever entries may have ceased to be live. */
  generation = 0

  constructor(disk: DiskView, dir: string) {
    this.#disk = disk
    this.#dir = dir
    this.#statePath = `${dir}/${JOURNAL_STATE_FILE}`
    this.#paths = JOURNAL_FILES.map((name) => `${dir}/${name}`)
  }

  /** Returns the range that includes `position` in the segment file at `path`, as of the last `update`. */
  rangeAt(path: string, position: number): JournaledRange | undefined {
    return this.#segments.get(path)?.ranges.findLast(({ from, to }) => from <= position && position < to)
  }

  /**
   * Describes an entry of the log `name` whose segment file exists but has other bytes, as of the last `update`. Returns
   * undefined if there is none.
   */
  findStaleEntry(name: string, files: FilesView): string | undefined {
    for (const segment of this.#logs.get(name) ?? []) {
      const file = files.peek(segment.path)
      if (file === undefined) continue
      if (segment.compared?.file !== file || segment.compared.changes !== file.changes) {
        segment.compared = { file, changes: file.changes, count: 0 }
      }
      const { compared, entries, path } = segment
      for (; compared.count < entries.length; compared.count++) {
        const { bytes, position } = entries[compared.count]!
        const found = allocate(bytes.length)
        const isEqual = file.read(found, position) === bytes.length && Buffer.compare(found, bytes) === 0
        if (!isEqual) return `${path} at position ${position}`
      }
    }
    return undefined
  }

  /** Catches up with the disk. */
  update(): void {
    const stateFile = this.#disk.peek(this.#statePath)
    const durableStateFile = this.#disk.peekDurable(this.#statePath)
    if (stateFile !== this.#stateFile || durableStateFile !== this.#durableStateFile) {
      this.#stateFile = stateFile
      this.#durableStateFile = durableStateFile
      // A power cut may leave either file. Entries only ever become obsolete, so the newer state promises less.
      const state = stateIn(stateFile)
      this.#state = state?.id === stateIn(durableStateFile)?.id ? state : undefined
      this.#restart()
    }
    const state = this.#state
    if (state === undefined) return
    // A file is recycled from its start, so the oldest frame is the first to be overwritten.
    const hasFrames = this.#sequence > state.firstSequence
    if (hasFrames && this.#frameLength(state, state.firstFile, 0, state.firstSequence) === undefined) this.#restart()
    while (this.#readFrame(state, this.#file, this.#position) || this.#readFrame(state, 1 - this.#file, 0));
  }

  #restart(): void {
    this.generation++
    this.#segments.clear()
    this.#logs.clear()
    this.#sequence = this.#state?.firstSequence ?? 0
    this.#file = this.#state?.firstFile ?? 0
    this.#position = 0
  }

  /** Returns the length of the frame `sequence` if it starts at `position`. */
  #frameLength(state: JournalState, index: number, position: number, sequence: number): number | undefined {
    if (this.#disk.peek(this.#paths[index]!)?.read(header, position) !== header.length) return undefined
    const found = readFrameHeader(header, 0, state)
    return found?.sequence === sequence ? found.length : undefined
  }

  /** Reads the next frame, and returns true, if it is durable at `position`. */
  #readFrame(state: JournalState, index: number, position: number): boolean {
    const length = this.#frameLength(state, index, position, this.#sequence)
    if (length === undefined) return false
    const path = this.#paths[index]!
    const file = this.#disk.peek(path)!
    if (position + length > file.durableSize || !this.#disk.isNameDurable(path)) return false
    const frame = allocate(length)
    file.read(frame, position)
    const entries = readEntries(frame)
    if (entries === undefined) return false
    for (const entry of entries) if (this.#sequence >= (state.fences.get(entry.name) ?? 0)) this.#add(entry)
    this.#sequence++
    this.#file = index
    this.#position = position + roundUpToBlock(length)
    return true
  }

  #add(entry: JournalEntry): void {
    const { baseOffset, bytes, name, position } = entry
    const path = `${this.#dir}/${name}/${offsetFileName(baseOffset, LOG_SUFFIX)}`
    let segment = this.#segments.get(path)
    if (segment === undefined) {
      segment = { path, entries: [], ranges: [], compared: undefined }
      this.#segments.set(path, segment)
      this.#logs.set(name, [...(this.#logs.get(name) ?? []), segment])
    }
    const { entries, ranges } = segment
    entries.push(entry)
    if (ranges.at(-1)?.to !== position) ranges.push({ from: position, to: position, next: 0 })
    const range = ranges.at(-1)!
    range.to += bytes.length
    for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) range.next = lastOffset(bytes, at) + 1
  }
}

function stateIn(file: FileView | undefined): JournalState | undefined {
  if (file === undefined) return undefined
  const bytes = allocate(file.durableSize)
  file.read(bytes, 0)
  const state = decodeJournalState(bytes)
  return typeof state === 'string' ? undefined : state
}
