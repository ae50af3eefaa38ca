// Lists the offset gaps of a segment, with a checksum for each. Every other batch starts where its predecessor ends, so
// the list determines all base offsets. The file exists only if the segment has gaps, and is opened on first use.
//
// A gap can be unlisted if it was written below feature level 3, or if the file was lost. The scrubber then adds it.

import { DiskError } from '../../../src/lib/ports.ts'
import { GAP_INDEX_SUFFIX, offsetFileName } from '../../../src/lib/storage/file-names.ts'
import { GAP_ENTRY_BYTES, readGapEntry, writeGapEntry } from '../../../src/lib/storage/log-layout.ts'
import { preload, whenCached } from './cold-reads.ts'
import { EntryFile, type IndexEntry } from './entry-file.ts'
import type { FilePool } from './file-pool.ts'
import { STALE, type PooledFile } from './pooled-file.ts'

const WINDOW_ENTRIES = 64

/**
 * The end offset of one batch and the base offset of the next. `to` is less than `from` if the first batch of a segment
 * starts before the segment does.
 */
export type Gap = readonly [from: number, to: number]

export interface GapIndexOptions {
  readonly files: FilePool
  readonly dir: string
  readonly baseOffset: number
  readonly suffix?: string
  /** True if a directory listing has shown that there is no file, which saves a failed attempt to open it. */
  readonly hasNoGapIndex?: boolean
  /** Gaps are listed only while this is enabled, because release 0.3 would leave the file stale. */
  readonly protection?: { readonly isEnabled: boolean }
}

/** Consecutive entries, which answer the lookups from `offset` to the last of them. */
interface Window {
  readonly offset: number
  readonly gaps: readonly Gap[]
}

function isBefore([from, to]: Gap, offset: number): boolean {
  return from < offset && to <= offset
}

/** Methods throw or reject with DiskError. */
export class GapIndex {
  readonly #options: GapIndexOptions
  #entries: EntryFile | undefined
  #suffix: string
  #isOpened: boolean
  #window: Window | undefined
  #isNameDurable = true
  #isDirty = false
  #isClosed = false

  constructor(options: GapIndexOptions) {
    this.#options = options
    this.#suffix = options.suffix ?? ''
    this.#isOpened = options.hasNoGapIndex === true
  }

  get isEnabled(): boolean {
    return this.#options.protection?.isEnabled === true
  }
  /** True if a gap has been added that may not be durable yet. */
  get isDirty(): boolean {
    return this.#isDirty
  }
  /** False if it is known without I/O that there is no file. */
  get mayExist(): boolean {
    return !this.#isOpened || this.#entries !== undefined
  }
  /** The path of the file, or undefined if there is none. */
  get path(): string | undefined {
    return this.#open()?.file.path
  }

  #pathWith(suffix: string): string {
    return `${this.#options.dir}/${offsetFileName(this.#options.baseOffset, GAP_INDEX_SUFFIX)}${suffix}`
  }

  #open(): EntryFile | undefined {
    if (this.#isOpened) return this.#entries
    const path = this.#pathWith(this.#suffix)
    // A lookup is repeated after its load, and the segment may have been closed meanwhile.
    if (this.#isClosed) throw new DiskError('EBADF', path, `${path}: the file handle is closed`)
    try {
      this.#use(this.#options.files.open(path))
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== 'ENOENT') throw error
    }
    this.#isOpened = true
    return this.#entries
  }

  #use(file: PooledFile): EntryFile {
    const { baseOffset } = this.#options
    return (this.#entries = new EntryFile(file, {
      entryBytes: GAP_ENTRY_BYTES,
      write: (into, from, to) => writeGapEntry(into, from - baseOffset, to - baseOffset),
      read: (bytes, entry) => {
        const [from, to] = readGapEntry(bytes, entry) ?? [NaN, NaN]
        return [baseOffset + from, baseOffset + to]
      }
    }))
  }

  #checked(entry: IndexEntry): Gap {
    if (Number.isNaN(entry[0])) throw new DiskError(STALE, this.path!, `${this.path} has a checksum mismatch`)
    return entry
  }

  /** Returns the first gap that contains or follows `offset`. */
  find(offset: number): Gap | undefined {
    const entries = this.#open()
    if (entries?.last === undefined || isBefore(this.#checked(entries.last), offset)) return undefined
    if (this.#window === undefined || offset < this.#window.offset || isBefore(this.#window.gaps.at(-1)!, offset)) {
      const first = entries.countWhile((entry) => isBefore(this.#checked(entry), offset))
      this.#window = { offset, gaps: entries.slice(first, WINDOW_ENTRIES).map((entry) => this.#checked(entry)) }
    }
    return this.#window.gaps.find((gap) => !isBefore(gap, offset))
  }

  /** Lists the gap between `from` and `to`, unless there is none, or this gap or a later one is already listed. */
  add(from: number, to: number): void {
    if (from === to || !this.isEnabled || this.find(from) !== undefined) return
    this.#isNameDurable &&= this.#entries !== undefined
    this.#isDirty = true
    const entries = this.#entries ?? this.#use(this.#options.files.create(this.#pathWith(this.#suffix)))
    entries.append([from, to])
  }

  /** Interrupts the current lookup unless a gap at `offset` can be added without waiting for the disk. */
  requireWritable(offset: number): void {
    if (!this.isEnabled) return
    this.find(offset)
    this.#entries?.requireWritable()
  }

  /** Writes the added gaps to the page cache, so that they survive a crash of the process. */
  writeOut(): void {
    this.#entries?.writePending()
  }

  async sync(): Promise<void> {
    const entries = this.#entries
    if (entries === undefined) return
    const { count } = entries
    await entries.sync()
    if (!this.#isNameDurable) await this.#options.files.disk.syncDir(this.#options.dir)
    this.#isNameDurable = true
    this.#isDirty = entries.count > count
  }

  /** Resolves with the first problem in the file, if any. */
  async fault(): Promise<string | undefined> {
    const entries = await whenCached(() => this.#open())
    return (await entries?.check())?.fault
  }

  /** Durably removes the first invalid entry and all later ones. */
  async dropInvalid(): Promise<void> {
    const entries = await whenCached(() => this.#open())
    this.#window = undefined
    if (entries === undefined) return
    const { rising } = await entries.check()
    if (rising > 0) return entries.truncate(rising)
    await this.close()
    await this.remove()
    await this.#options.files.disk.syncDir(this.#options.dir)
    this.#entries = undefined
  }

  /** Durably removes the gaps that start at or after `offset`. */
  async truncateTo(offset: number): Promise<void> {
    const loading = preload(() => {
      this.#countBefore(offset)
      this.#entries?.requireWritable()
    })
    if (loading !== undefined) await loading
    const count = this.#countBefore(offset)
    this.#window = undefined
    await this.#entries?.truncate(count)
  }

  #countBefore(offset: number): number {
    return this.#open()?.countWhile((entry) => this.#checked(entry)[0] < offset) ?? 0
  }

  async rename(suffix: string): Promise<void> {
    const entries = await whenCached(() => this.#open())
    await entries?.file.rename(this.#pathWith(suffix))
    this.#suffix = suffix
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#entries?.file.close()
  }

  /** Deletes the file, which must be closed. */
  async remove(): Promise<void> {
    const path = this.#isOpened ? this.path : this.#pathWith(this.#suffix)
    if (path !== undefined) await this.#options.files.disk.remove(path)
  }
}
