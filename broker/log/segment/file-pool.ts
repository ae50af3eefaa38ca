// Gives access to all segment files of a broker through a bounded number of file descriptors. A file is opened on
// demand, and closed when it is idle or its descriptor is needed for another file.
//
// An fsync on a new descriptor may not report that an earlier write has failed. A file with unsynced writes is therefore
// pinned: it keeps its descriptor until it is synced. If too many files are pinned, a file keeps checksums of its writes
// instead, and repeats them before the fsync (see unsynced-ranges.ts).

import { noop, Semaphore } from '../../../src/lib/base/async.ts'
import type { FilePosition } from '../../../src/lib/base/file-range.ts'
import { DiskError, type Disk, type DiskFile } from '../../../src/lib/ports.ts'
import { borrowBuffer, releaseBuffer } from '../buffer-pool.ts'
import { interruptToLoad, isInterruptible } from './cold-reads.ts'
import { TrustedRanges } from './trusted-ranges.ts'
import { UnsyncedRanges } from './unsynced-ranges.ts'
import { WriteBehindBuffers, type BufferedWrite } from './write-behind.ts'

/** The DiskError code for log files that no longer match the state in memory. The log must be recovered. */
export const STALE = 'ESTALE'
/** An unpinned file is synced after this many bytes, because repeating its writes blocks the event loop. */
const UNPINNED_BYTES_MAX = 1024 * 1024
/** All trusted ranges expire after this many calls to `closeCold`. */
const TRUST_ROUNDS = 5
/** A cache miss loads at least this much, which usually covers the rest of its lookup. `DiskFile.read` may block for less. */
const LOAD_BYTES = 128 * 1024
/** The thread pool has four threads by default, and flushes must not queue behind cache misses. */
const CONCURRENT_LOADS = 2

/** The values of fetch.zero.copy. */
export type ZeroCopyMode = 'verified' | 'unverified' | 'off'

export class FilePool {
  readonly disk: Disk
  /**
   * Limits the number of concurrent asynchronous operations to half of `openMax`, because each operation keeps a file
   * descriptor open.
   */
  readonly calls: Semaphore
  readonly loads = new Semaphore(CONCURRENT_LOADS)
  /** Opens have their own queue, so that a closed file whose pages are cached does not wait for slow reads. */
  readonly opens = new Semaphore(1)
  readonly buffers = new WriteBehindBuffers()
  zeroCopy: ZeroCopyMode = 'off'
  /** Called once for each reason why a file cannot be sent without a copy. */
  onZeroCopyObstacle: (reason: string, path: string) => void = noop
  readonly #reportedObstacles = new Set<string>()
  #openMax: number
  /**
   * The open files that are not pinned, least recently used first. Each value is the round in which the file was last
   * used. Every call to `closeCold` starts a new round.
   */
  readonly #open = new Map<PooledFile, number>()
  readonly #pinned = new Set<PooledFile>()
  #round = 0

  /** `openMax` is the maximum number of open files, and must be at least 2. */
  constructor(disk: Disk, openMax = Infinity) {
    this.disk = disk
    this.#openMax = openMax
    this.calls = new Semaphore(Math.floor(openMax / 2))
  }

  get openFiles(): number {
    return this.#open.size + this.#pinned.size
  }

  get isFull(): boolean {
    return this.openFiles >= this.#openMax
  }

  /** Changes the limit, and closes the least recently used files above it. Pinned and busy files stay open. */
  resize(openMax: number): void {
    this.#openMax = openMax
    for (const oldest of this.#open.keys()) {
      if (this.openFiles <= openMax) break
      oldest.release()
    }
  }

  /** Creates a file. Throws DiskError, whose code is EEXIST if the file already exists. */
  create(path: string): PooledFile {
    return new PooledFile(this, path, this.disk.createNow(path), true)
  }
  /** Opens an existing file. Throws DiskError, whose code is ENOENT if the file does not exist. */
  open(path: string): PooledFile {
    if (this.disk.mayBlock === true) {
      interruptToLoad(path, () => this.opens.run(async () => (await this.disk.open(path, { create: false })).close()))
    }
    return new PooledFile(this, path, this.disk.openNow(path), false)
  }
  /**
   * Returns a handle for a durable file of the given size, without accessing the disk. The first use fails with `STALE`
   * if the file is missing or has a different size.
   */
  known(path: string, sizeBytes: number): PooledFile {
    return new PooledFile(this, path, sizeBytes, true)
  }
  /** Returns a handle for an empty or missing file, without accessing the disk. The file is created on first use. */
  deferred(path: string): PooledFile {
    return new PooledFile(this, path, undefined, true)
  }

  /**
   * Closes the files that have not been used since the previous call. Files with unsynced writes stay open, so that
   * write errors are still reported.
   */
  closeCold(): void {
    for (const [file, round] of this.#open) {
      if (round === this.#round) break
      if (file.isSynced) file.release()
    }
    this.#round++
    if (this.#round % TRUST_ROUNDS === 0)
      for (const file of [...this.#open.keys(), ...this.#pinned]) file.trusted?.clear()
  }

  /**
   * Called by `PooledFile` whenever it uses its descriptor. Closes the least recently used file if the pool is full.
   */
  used(file: PooledFile): void {
    if (this.#pinned.has(file)) return
    this.#open.delete(file)
    if (this.isFull) {
      for (const oldest of this.#open.keys()) if (oldest.release()) break
    }
    this.#open.set(file, this.#round)
  }

  /** Exempts an open file from eviction. Returns false if that could leave no file to evict. */
  pin(file: PooledFile): boolean {
    if (this.#pinned.has(file)) return true
    if (this.#pinned.size + 1 >= this.#openMax / 2 || !this.#open.delete(file)) return false
    this.#pinned.add(file)
    return true
  }

  unpin(file: PooledFile): void {
    if (this.#pinned.delete(file)) this.#open.set(file, this.#round)
  }

  reportZeroCopyObstacle(reason: string | undefined, path: string): void {
    if (reason === undefined || this.#reportedObstacles.has(reason)) return
    this.#reportedObstacles.add(reason)
    this.onZeroCopyObstacle(reason, path)
  }

  /** Called by `PooledFile` when it closes its descriptor. */
  released(file: PooledFile): void {
    this.#pinned.delete(file)
    this.#open.delete(file)
  }
}

export class PooledFile implements DiskFile {
  readonly #pool: FilePool
  #path: string
  /** The open file, or the file's size while it is closed. */
  #file: DiskFile | number
  #calls = 0
  /** The number of writes and truncations so far. `#syncedChanges` counts those covered by an fsync. */
  #changes = 0
  #syncedChanges: number
  /** The writes that were made without a pin since the last fsync started. */
  #unpinnedWrites: UnsyncedRanges | undefined
  /** The latest fsync, unless it has succeeded. A failure is permanent, because the kernel reports it only once. */
  #lastSync: Promise<void> | undefined
  #isDeferred: boolean
  #isClosed = false
  /** The write-behind buffer. Its first `#bufferedBytes` belong in the file at `#bufferPosition`. */
  #buffer: Uint8Array | undefined
  #bufferPosition = 0
  #bufferedBytes = 0
  #trusted: TrustedRanges | undefined
  /** True once a reader has asked for a zero-copy read. */
  #hasSenders = false
  #reopening: Promise<void> | undefined

  /**
   * If the file is open, pass its handle as `file`. If it is closed, pass its size. If it might not exist yet, pass
   * undefined.
   */
  constructor(pool: FilePool, path: string, file: DiskFile | number | undefined, isSynced: boolean) {
    this.#pool = pool
    this.#path = path
    this.#file = file ?? 0
    this.#isDeferred = file === undefined
    this.#syncedChanges = isSynced ? 0 : -1
    if (typeof file === 'object') pool.used(this)
  }

  get path(): string {
    return this.#path
  }
  get isSynced(): boolean {
    return this.#syncedChanges === this.#changes
  }
  get buffered(): BufferedWrite | undefined {
    return this.#buffer && { position: this.#bufferPosition, bytes: this.#buffer.subarray(0, this.#bufferedBytes) }
  }

  /** Defined from `trackTrust` until the descriptor is closed. */
  get trusted(): TrustedRanges | undefined {
    return this.#trusted
  }

  /** Returns undefined if zero-copy reads of this file are not possible. Throws DiskError. */
  trackTrust(): TrustedRanges | undefined {
    if (this.#trusted !== undefined || this.#pool.zeroCopy === 'off') return this.#trusted
    const file = typeof this.#file === 'number' ? this.#ensureOpen() : this.#file
    const pages = file.watchPages?.(this.size())
    this.#trusted = pages && new TrustedRanges(pages, file)
    this.#trusted?.add(this.#bufferPosition, this.#bufferPosition + this.#bufferedBytes)
    return this.#trusted
  }

  /** Like `trackTrust`, but for a read. It also returns undefined if the file system is not known to be suitable. */
  prepareToSend(): TrustedRanges | undefined {
    this.#hasSenders = true
    this.#requireCached(0, 0)
    const trusted = this.trackTrust()
    if (trusted?.pages.canSend === true) return trusted
    if (typeof this.#file === 'object') this.#pool.reportZeroCopyObstacle(this.#file.zeroCopyObstacle?.(), this.#path)
    return undefined
  }

  /** Throws DiskError. In a full pool, only a read starts a watch, which more than doubles the cost of reopening. */
  trustWritten(from: number, to: number): void {
    const trusted = this.#pool.isFull ? this.#trusted : this.trackTrust()
    trusted?.add(from, to)
  }

  /** Returns the end of the bytes from `position` onward that need no verification while they are cached. */
  sendableEnd(position: number): number {
    return this.#pool.zeroCopy === 'unverified' ? Infinity : (this.#trusted?.endFrom(position) ?? position)
  }

  /** See `FileRange.locate`. */
  locate(position: number, length: number): FilePosition | undefined {
    const pages = this.#trusted?.pages
    const end = position + length
    const canSend = pages?.canSend === true && this.sendableEnd(position) >= end && pages.isCached(position, end)
    return canSend ? { handle: pages.handle, position } : undefined
  }

  size(): number {
    const written = typeof this.#file === 'number' ? this.#file : this.#file.size()
    return this.#buffer === undefined ? written : Math.max(written, this.#bufferPosition + this.#bufferedBytes)
  }
  read(into: Uint8Array, position: number): Promise<number> {
    return this.#call((file) => {
      this.writeOutBefore(position + into.length)
      this.#trusted?.beforeRead(position, into.length)
      return file.read(into, position)
    })
  }
  readNow(into: Uint8Array, position: number): number {
    const from = position - this.#bufferPosition
    if (this.#buffer !== undefined && from >= 0 && from + into.length <= this.#bufferedBytes) {
      into.set(this.#buffer.subarray(from, from + into.length))
      return into.length
    }
    this.#requireCached(position, into.length)
    this.writeOutBefore(position + into.length)
    this.#trusted?.beforeRead(position, into.length)
    return this.#ensureOpen().readNow(into, position)
  }

  /** Interrupts the current lookup, if there is one, unless the file is open and these bytes are cached. */
  #requireCached(position: number, length: number): void {
    if (!isInterruptible() || this.#pool.disk.mayBlock !== true) return
    if (typeof this.#file === 'object' && this.#file.isCached?.(position, position + length) !== false) return
    interruptToLoad(`${this.#path}:${position}+${length}`, () => this.#load(position, length))
  }

  async #load(position: number, length: number): Promise<void> {
    if (typeof this.#file === 'number') {
      this.#reopening ??= this.#pool.opens.run(() => this.#reopenAsync()).finally(() => (this.#reopening = undefined))
      await this.#reopening
    }
    if (typeof this.#file === 'number' || this.#file.isCached?.(position, position + length) !== false) return
    await this.#pool.loads.run(async () => {
      const scratch = borrowBuffer(Math.max(length, LOAD_BYTES))
      await this.read(scratch, position)
      releaseBuffer(scratch)
    })
  }

  /** Has no effect if the file has been opened, closed or renamed meanwhile. `#reopen` reports an unexpected size. */
  async #reopenAsync(): Promise<void> {
    if (this.#isClosed || typeof this.#file !== 'number') return
    const path = this.#path
    const file = await this.#pool.disk.open(path, { create: false })
    if (this.#isClosed || this.#path !== path || this.#file !== file.size()) return file.close()
    this.#file = file
    this.#pool.used(this)
    if (this.#hasSenders) this.trackTrust()
  }

  writeNow(parts: readonly Uint8Array[], position: number): void {
    this.writeOut()
    this.#changes++
    this.#write(parts, position)
  }

  #write(parts: readonly Uint8Array[], position: number): void {
    const file = this.#ensureOpen()
    this.#unpinnedWrites?.remove(
      file,
      this.#path,
      position,
      parts.reduce((end, part) => end + part.length, position)
    )
    this.#trusted?.beforeWrite(position)
    file.writeNow(parts, position)
    if (this.#pool.pin(this)) return
    const writes = (this.#unpinnedWrites ??= new UnsyncedRanges())
    const wasBelowLimit = writes.sizeBytes < UNPINNED_BYTES_MAX
    let at = position
    for (const part of parts) {
      writes.add(part, at)
      at += part.length
    }
    // The owner of the file gets any error from its next `sync`.
    if (wasBelowLimit && writes.sizeBytes >= UNPINNED_BYTES_MAX) this.#call((open) => this.#syncOn(open)).catch(noop)
  }

  /**
   * Like `writeNow`, but may keep the bytes in memory for a while. Reads and `sync` include them, but `close` and a
   * crash of the process discard them.
   */
  writeBehind(bytes: Uint8Array, position: number): void {
    const isAdjacent = position === this.#bufferPosition + this.#bufferedBytes
    if (!isAdjacent || this.#bufferedBytes + bytes.length > (this.#buffer?.length ?? 0)) this.writeOut()
    if (this.#buffer === undefined) {
      // Fail now if the file is missing or has changed.
      this.#ensureOpen()
      this.#buffer = this.#pool.buffers.take(this, bytes.length)
      this.#bufferPosition = position
    }
    if (this.#buffer === undefined) return this.writeNow([bytes], position)
    this.#buffer.set(bytes, this.#bufferedBytes)
    this.#bufferedBytes += bytes.length
    this.#changes++
  }

  /** Writes the write-behind buffer to the file. Throws DiskError, in which case the buffer is kept. */
  writeOut(): void {
    if (this.#buffer === undefined) return
    this.#write([this.#buffer.subarray(0, this.#bufferedBytes)], this.#bufferPosition)
    this.#dropBuffer()
  }

  /** Like `writeOut`, but only if the buffer has bytes before `position`. */
  writeOutBefore(position: number): void {
    if (position > this.#bufferPosition) this.writeOut()
  }

  #dropBuffer(): void {
    if (this.#buffer !== undefined) this.#pool.buffers.give(this, this.#buffer)
    this.#buffer = undefined
    this.#bufferedBytes = 0
  }

  async sync(): Promise<void> {
    if (this.isSynced) return
    this.writeOut()
    const changes = this.#changes
    await this.#call((file) => this.#syncOn(file))
    this.#syncedChanges = Math.max(this.#syncedChanges, changes)
  }

  /** Syncs everything but the write-behind buffer. Must run within `#call`, which keeps the descriptor open. */
  async #syncOn(file: DiskFile): Promise<void> {
    const start = async () => {
      const writes = this.#unpinnedWrites
      this.#unpinnedWrites = undefined
      this.#pool.unpin(this)
      writes?.prepareSync(file, this.#path)
      await file.sync()
    }
    const sync = (this.#lastSync = this.#lastSync?.then(start) ?? start())
    await sync
    if (this.#lastSync === sync) this.#lastSync = undefined
  }

  async truncate(size: number, keepsSentBytes?: boolean): Promise<void> {
    this.writeOut()
    await this.#call(async (file) => {
      this.#unpinnedWrites?.remove(file, this.#path, size, Infinity)
      this.#trusted?.beforeWrite(size)
      await file.truncate(size, keepsSentBytes)
      this.#changes++
      if (!this.#pool.pin(this)) await this.#syncOn(file)
    })
  }

  /** Renames the file. It is kept open during the rename, because reopening it under either name could fail. */
  rename(path: string): Promise<void> {
    return this.#call(async () => {
      await this.#pool.disk.rename(this.#path, path)
      this.#path = path
    })
  }

  /** Throws DiskError if the file is missing or has an unexpected size. */
  confirm(): void {
    if (!this.#isDeferred) this.ensureExists()
  }

  /**
   * Creates the file if its creation was deferred, and otherwise verifies that it exists. A new file is durable only
   * after its directory is synced.
   */
  ensureExists(): void {
    if (typeof this.#file !== 'number') return
    this.#ensureOpen()
    this.release()
  }

  /** Closes the descriptor of an unpinned file until the next use. Returns false if an operation is using it. */
  release(): boolean {
    if (this.#calls > 0) return false
    // Errors from close can be ignored, because the next sync verifies and repeats any unsynced writes.
    this.#closeDescriptor().catch(noop)
    return true
  }

  /** Unsynced writes may be lost without an error, so recovery writes them again. */
  close(): Promise<void> {
    this.#isClosed = true
    this.#dropBuffer()
    return this.#closeDescriptor()
  }

  #closeDescriptor(): Promise<void> {
    const file = this.#file
    if (typeof file === 'number') return Promise.resolve()
    this.#file = file.size()
    this.#trusted = undefined
    this.#unpinnedWrites?.descriptorClosed()
    this.#pool.released(this)
    return file.close()
  }

  #call<T>(act: (file: DiskFile) => Promise<T>): Promise<T> {
    return this.#pool.calls.run(async () => {
      this.#calls++
      try {
        return await act(this.#ensureOpen())
      } finally {
        this.#calls--
      }
    })
  }

  #ensureOpen(): DiskFile {
    if (this.#isClosed) throw new DiskError('EBADF', this.#path, `${this.#path}: the file handle is closed`)
    if (typeof this.#file === 'number') this.#file = this.#createIfDeferred() ?? this.#reopen(this.#file)
    this.#pool.used(this)
    return this.#file
  }

  /** Creates the file if its creation was deferred. Returns undefined if the file already exists. */
  #createIfDeferred(): DiskFile | undefined {
    if (!this.#isDeferred) return undefined
    let file: DiskFile | undefined
    try {
      file = this.#pool.disk.createNow(this.#path)
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== 'EEXIST') throw error
    }
    this.#isDeferred = false
    return file
  }

  #reopen(sizeBytes: number): DiskFile {
    const path = this.#path
    let file: DiskFile
    try {
      file = this.#pool.disk.openNow(path)
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== 'ENOENT') throw error
      throw new DiskError(STALE, path, `${path} is missing`, error)
    }
    const found = file.size()
    if (found === sizeBytes) return file
    file.close().catch(noop)
    throw new DiskError(STALE, path, `${path} has ${found} bytes, expected ${sizeBytes}`)
  }
}
