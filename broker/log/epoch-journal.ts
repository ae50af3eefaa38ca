// Records the leader epochs that have started since the last checkpoint, so that recovery can verify the epoch of every
// batch. All logs of a broker share one file, so a failover of any number of partitions costs one fsync, which runs in
// parallel with the flush of their batches. The file has a duplicate, which is synced at the same time, because a batch
// without its entry looks like a torn write.
//
// An entry is written before its batch, and is durable before that batch counts as flushed. It supersedes the log's
// entries at the same and later offsets, so a truncation needs no entry of its own. After a restart, an error, or enough
// growth, the live entries move to a file with the next number.

import { noop, SerialQueue } from '../../src/lib/base/async.ts'
import type { Disk, DiskFile } from '../../src/lib/ports.ts'
import type { EpochStart } from '../../src/lib/storage/checkpoint-format.ts'
import { epochJournalName, parseEpochJournalName, withDuplicate } from '../../src/lib/storage/file-names.ts'
import {
  decodeEpochEntries,
  encodeEpochEntry,
  FIRST_FILE,
  validEpochEntries,
  type EpochEntry
} from '../../src/lib/storage/log-layout.ts'
import { interruptToLoad } from './segment/cold-reads.ts'
import { FilePool } from './segment/file-pool.ts'
import { SalvagingReader } from './segment/salvaging-reader.ts'

/** The number of entries, on top of twice the live ones, from which obsolete entries are dropped. */
const PRUNE_ENTRIES = 1024
/** Many logs share the result of one check of the page cache for this long. */
const WRITABLE_MS = 1_000
const NO_ENTRIES: readonly EpochEntry[] = []

export class EpochJournal {
  readonly #disk: Disk
  readonly #dir: string
  /** The entries that a recovery could find, keyed by directory name. Start offsets are increasing. */
  readonly #entries = new Map<string, readonly EpochEntry[]>()
  readonly #syncing = new SerialQueue()
  /** The files on disk, keyed by number. The value holds the copies that are open. */
  readonly #files = new Map<number, readonly DiskFile[]>()
  #number = -1
  #sequence = 0
  /** The copies of the file that takes entries. */
  #current: readonly DiskFile[] | undefined
  /** The number of the latest file whose directory entry is durable. */
  #durableNumber = -1
  #changes = 0
  #syncedChanges = 0
  #pruneAtChanges = PRUNE_ENTRIES
  #writableUntilMs = -Infinity
  #loading: Promise<unknown> | undefined
  /** Set this once feature level 3 is finalized. */
  isEnabled = false
  /** Set this once feature level 4 is finalized. See `FIRST_FILE`. */
  recordsFirstFile = false

  constructor({ dir, disk }: { readonly disk: Disk; readonly dir: string }) {
    this.#disk = disk
    this.#dir = dir
  }

  /** Reads the files of the previous process. `names` lists the data directory. Rejects with DiskError. */
  async load(names: Iterable<string>): Promise<void> {
    const found = [...names].flatMap((name) => {
      const number = parseEpochJournalName(name)
      return number === undefined ? [] : { name, number }
    })
    const entries: (EpochEntry & { readonly number: number })[] = []
    for (const { name, number } of found.sort((a, b) => a.number - b.number)) {
      const file = new FilePool(this.#disk).open(`${this.#dir}/${name}`)
      const bytes = new Uint8Array(file.size())
      try {
        await new SalvagingReader(file).read(bytes, 0)
      } finally {
        await file.close()
      }
      for (const entry of decodeEpochEntries(bytes)) entries.push({ number, ...entry })
      this.#files.set(number, [])
      this.#number = number
      this.isEnabled = true
    }
    for (const entry of validEpochEntries(entries)) this.#remember(entry)
  }

  #pathsOf(number: number): readonly string[] {
    return withDuplicate(`${this.#dir}/${epochJournalName(number)}`)
  }

  entriesOf(name: string): readonly EpochEntry[] {
    return this.#entries.get(name) ?? NO_ENTRIES
  }

  #remember(entry: EpochEntry): void {
    const earlier = this.entriesOf(entry.name).filter(({ startOffset }) => startOffset < entry.startOffset)
    this.#entries.set(entry.name, [...earlier, entry])
    this.#sequence = entry.sequence
    this.#changes++
  }

  get #all(): readonly EpochEntry[] {
    return [...this.#entries.values()].flat()
  }

  /** Interrupts the current lookup unless `add` would find the last page of each copy cached. */
  requireWritable(nowMs: number): void {
    if (nowMs < this.#writableUntilMs) return
    const isCold = (file: DiskFile) => file.isCached?.(Math.max(file.size() - 1, 0), file.size()) === false
    if (this.#current?.some(isCold) === true) interruptToLoad('epoch journal', () => this.#loadLastPages())
    else this.#writableUntilMs = nowMs + WRITABLE_MS
  }

  #loadLastPages(): Promise<unknown> {
    const load = async () => {
      for (const file of this.#current ?? []) await file.read(new Uint8Array(1), Math.max(file.size() - 1, 0))
    }
    return (this.#loading ??= load().finally(() => (this.#loading = undefined)))
  }

  /** Records the epoch of the batches that are appended from `start.startOffset` onward. Throws DiskError. */
  add(name: string, start: EpochStart): void {
    const copies = this.#current ?? this.#startFile(this.#all)
    const entry = { ...start, name, sequence: this.#sequence + 1 }
    this.#remember(entry)
    this.#write(copies, encodeEpochEntry(entry))
  }

  /** Durably supersedes all entries of `name`, before an existing log takes that name. Rejects with DiskError. */
  async clear(name: string): Promise<void> {
    if (!this.#entries.has(name)) return
    this.add(name, { epoch: -1, startOffset: -1 })
    await this.sync()
  }

  #write(copies: readonly DiskFile[], bytes: Uint8Array): void {
    // A file takes no entries after a failed write.
    this.#current = undefined
    if (bytes.length > 0) for (const file of copies) file.writeNow([bytes], file.size())
    this.#current = copies
  }

  #startFile(entries: readonly EpochEntry[]): readonly DiskFile[] {
    const [path, duplicatePath] = this.#pathsOf(this.#number + 1)
    const copies = [this.#disk.createNow(path!)]
    this.#files.set(++this.#number, copies)
    this.#current = undefined
    this.#changes++
    try {
      copies.push(this.#disk.createNow(duplicatePath!))
      this.#write(copies, Buffer.concat(entries.map(encodeEpochEntry)))
    } catch (error) {
      this.#remove(this.#number).catch(noop)
      throw error
    }
    return copies
  }

  async #remove(number: number): Promise<void> {
    await this.#close(number)
    for (const path of this.#pathsOf(number)) await this.#disk.remove(path)
    this.#files.delete(number)
  }

  async #close(number: number): Promise<void> {
    const copies = this.#files.get(number)
    if (copies === undefined) return
    if (copies === this.#current) this.#current = undefined
    this.#files.set(number, [])
    for (const file of copies) await file.close().catch(noop)
  }

  /** A counter of the changes so far, for `isDurable`. */
  get changes(): number {
    return this.#changes
  }

  isDurable(changes: number): boolean {
    return changes <= this.#syncedChanges
  }

  /** Resolves once all earlier entries are durable. Concurrent callers share an fsync. Rejects with DiskError. */
  sync(): Promise<void> {
    const changes = this.#changes
    return this.#syncing.run(async () => {
      if (!this.isDurable(changes)) await this.#sync()
    })
  }

  async #sync(): Promise<void> {
    const copies = this.#current ?? this.#startFile(this.#all)
    const changes = this.#changes
    const number = this.#number
    try {
      const results = await Promise.allSettled(copies.map((file) => file.sync()))
      for (const result of results) if (result.status === 'rejected') throw result.reason
      if (number > this.#durableNumber) await this.#disk.syncDir(this.#dir)
    } catch (error) {
      // A second fsync would report success for the pages that this one failed to write.
      await this.#close(number)
      throw error
    }
    this.#durableNumber = number
    this.#syncedChanges = changes
  }

  /**
   * Drops the obsolete entries and files if that is due. `recoveryPointOf` returns a log's recovery point on disk, or
   * Infinity if the log does not exist. Rejects with DiskError.
   */
  async prune(recoveryPointOf: (name: string) => number): Promise<void> {
    if (this.#changes < this.#pruneAtChanges && this.#files.size <= 1) return
    await this.#syncing.run(async () => {
      const obsolete = new Set(this.#all.filter(({ name, startOffset }) => startOffset < recoveryPointOf(name)))
      const live = this.#all.filter((entry) => !obsolete.has(entry))
      const old = [...this.#files.keys()]
      this.#startFile(live)
      await this.#sync()
      if (this.recordsFirstFile) await this.#invalidateOlderFiles()
      // An older file must not outlive a newer one, which may hold the only entry that supersedes one of its entries.
      for (const number of old) {
        await this.#remove(number)
        await this.#disk.syncDir(this.#dir)
      }
      for (const [name, entries] of this.#entries) {
        const kept = entries.filter((entry) => !obsolete.has(entry))
        if (kept.length > 0) this.#entries.set(name, kept)
        else this.#entries.delete(name)
      }
      this.#pruneAtChanges = this.#changes + live.length + PRUNE_ENTRIES
    })
  }

  /** The live entries must be durable in the current file. */
  async #invalidateOlderFiles(): Promise<void> {
    this.add(FIRST_FILE, { epoch: -1, startOffset: this.#durableNumber })
    await this.#sync()
  }

  /** Starts a file that has no entry of any log, and that `close` leaves. */
  async #leaveEmptyFile(): Promise<void> {
    if (this.#files.size > 1 || this.#all.some(({ name }) => name !== FIRST_FILE)) {
      this.#startFile([])
      this.add(FIRST_FILE, { epoch: -1, startOffset: this.#number })
      await this.#sync()
    }
    await this.#close(this.#number)
    this.#files.delete(this.#number)
  }

  /** Closes the files, and deletes their entries if all logs have been shut down cleanly. Never rejects. */
  close(isClean: boolean): Promise<void> {
    return this.#syncing.run(async () => {
      if (isClean && this.recordsFirstFile) await this.#leaveEmptyFile().catch(noop)
      for (const number of [...this.#files.keys()])
        await (isClean ? this.#remove(number).catch(noop) : this.#close(number))
    })
  }
}
