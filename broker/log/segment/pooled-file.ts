// A segment or index file whose descriptor belongs to a `FilePool`, and is reopened on demand.
//
// An fsync on a new descriptor may not report that an earlier write has failed. A file with unsynced writes is therefore
// pinned: it keeps its descriptor until it is synced. If too many files are pinned, a file keeps checksums of its writes
// instead, and repeats them before the fsync (see unsynced-ranges.ts).

import { noop, type Semaphore } from '../../../src/lib/base/async.ts'
import type { FilePosition } from '../../../src/lib/base/file-range.ts'
import { retry } from '../../../src/lib/base/retry.ts'
import { DiskError, type Disk, type DiskFile } from '../../../src/lib/ports.ts'
import { borrowBuffer, releaseBuffer } from '../buffer-pool.ts'
import { ignoreDiskError, interruptToLoad, isInterruptible, preload } from './cold-reads.ts'
import { TrustedRanges } from './trusted-ranges.ts'
import { UnsyncedRanges } from './unsynced-ranges.ts'
import type { BufferedWrite, WriteBehindBuffers } from './write-behind.ts'

/** The DiskError code for log files that no longer match the state in memory. The log must be recovered. */
export const STALE = 'ESTALE'
/** An unpinned file is synced after this many bytes, because repeating its writes blocks the event loop. */
const UNPINNED_BYTES_MAX = 1024 * 1024
/** A cache miss loads at least this much, which usually covers the rest of its lookup. */
const LOAD_BYTES = 128 * 1024
const READ_AHEAD_BYTES_MAX = 1024 * 1024
/** Each attempt fails only if a read has kept the file open, or has reopened it. */
const RENAME_ATTEMPTS_MAX = 100

/** The values of fetch.zero.copy. */
export type ZeroCopyMode = 'verified' | 'unverified' | 'off'

/** See `FilePool`. */
export interface DescriptorPool extends Readonly<Record<'calls' | 'loads' | 'opens' | 'writeLoads', Semaphore>> {
  readonly disk: Disk
  readonly buffers: WriteBehindBuffers
  readonly zeroCopy: ZeroCopyMode
  readonly round: number
  readonly isFull: boolean
  requireInode(path: string): void
  used(file: PooledFile): void
  pin(file: PooledFile): boolean
  unpin(file: PooledFile): void
  released(file: PooledFile): void
  reportZeroCopyObstacle(reason: string | undefined, path: string): void
}

export class PooledFile implements DiskFile {
  readonly #pool: DescriptorPool
  #path: string
  /** The open file, or the file's size while it is closed. */
  #file: DiskFile | number
  #calls = 0
  #onCallEnd: (() => void) | undefined
  /** The name that the file may already have, while it is renamed without a descriptor. */
  #nextPath: string | undefined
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
  /** The round of the pool in which the descriptor was last used. */
  #usedRound = -Infinity

  /**
   * If the file is open, pass its handle as `file`. If it is closed, pass its size. If it might not exist yet, pass
   * undefined.
   */
  constructor(pool: DescriptorPool, path: string, file: DiskFile | number | undefined, isSynced: boolean) {
    this.#pool = pool
    this.#path = path
    this.#file = file ?? 0
    this.#isDeferred = file === undefined
    this.#syncedChanges = isSynced ? 0 : -1
    if (typeof file === 'object') this.#markUsed()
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
    return this.#isCached(position, into.length) ? this.#read(into, position) : this.#readCold(into, position)
  }

  /**
   * Starts loading the bytes that a sequential reader will ask for next, while it sends or processes the previous ones.
   * Does nothing if other reads are waiting for the disk.
   */
  readAhead(position: number, wantedBytes: number): void {
    const length = Math.min(wantedBytes, READ_AHEAD_BYTES_MAX)
    if (typeof this.#file === 'number' || !this.#pool.loads.hasFreeSlot || this.#isCached(position, length)) return
    void this.#load(position, length).catch(ignoreDiskError)
  }

  async #readCold(into: Uint8Array, position: number): Promise<number> {
    await this.#reopenIn(this.#pool.opens)
    if (this.#isCached(position, into.length)) return this.#read(into, position)
    return this.#pool.loads.run(() => this.#read(into, position))
  }

  #read(into: Uint8Array, position: number): Promise<number> {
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

  /** Returns true if the file is open and these bytes are cached, or if no load could help. */
  #isCached(position: number, length: number): boolean {
    if (this.#pool.disk.mayBlock !== true || this.#isDeferred || this.#isClosed) return true
    return typeof this.#file === 'object' && this.#file.isCached?.(position, position + length) !== false
  }

  /** Interrupts the current lookup, if there is one, unless the file is open and these bytes are cached. */
  #requireCached(position: number, length: number, queue?: Semaphore): void {
    if (!isInterruptible() || this.#isCached(position, length)) return
    interruptToLoad(`${this.#path}:${position}+${length}`, () => this.#load(position, length, queue))
  }

  /**
   * Interrupts the current lookup unless the range can be written without waiting for the disk. The kernel reads an
   * uncached page before it changes a part of it. Throws DiskError.
   */
  requireWritable(from: number, to = this.size()): void {
    if (this.#pool.disk.mayBlock !== true || this.#isDeferred) return
    // A full pool closes files that are in use. Their inodes are still cached.
    if (this.#usedRound >= this.#pool.round - 1) this.#ensureOpen()
    const start = Math.max((this.#buffer === undefined ? from : Math.min(from, this.#bufferPosition)) - 1, 0)
    this.#requireCached(start, Math.max(to - start, 0), this.#pool.writeLoads)
  }

  async #load(position: number, length: number, queue?: Semaphore): Promise<void> {
    await this.#reopenIn(queue ?? this.#pool.opens)
    if (typeof this.#file === 'number' || this.#isCached(position, length)) return
    await (queue ?? this.#pool.loads).run(async () => {
      const scratch = borrowBuffer(Math.max(length, LOAD_BYTES))
      await this.#call((file) => {
        this.#trusted?.beforeRead(position, scratch.length)
        return file.read(scratch.subarray(0, Math.max(file.size() - position, 0)), position)
      })
      releaseBuffer(scratch)
    })
  }

  /** Ignores DiskError, because the next use of the file gets the error from its own attempt. */
  #reopenIn(queue: Semaphore): Promise<void> | undefined {
    if (typeof this.#file === 'object') return undefined
    return (this.#reopening ??= queue
      .run(() => this.#reopenAsync())
      .catch(ignoreDiskError)
      .finally(() => (this.#reopening = undefined)))
  }

  /** Has no effect if the file has been opened, closed or renamed meanwhile. `#reopen` reports an unexpected size. */
  async #reopenAsync(): Promise<void> {
    if (this.#isClosed || typeof this.#file !== 'number') return
    const path = this.#path
    const file = await this.#pool.disk.open(path, { create: false })
    if (this.#isClosed || this.#path !== path || this.#file !== file.size()) return file.close()
    this.#file = file
    this.#markUsed()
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

  /** Loads the writes that `sync` has to repeat. Returns undefined if there is nothing to load. */
  prepareSync(): Promise<void> | undefined {
    if (this.#unpinnedWrites === undefined) return undefined
    return preload(() => {
      for (const { from, to } of this.#unpinnedWrites?.toRewrite ?? []) this.requireWritable(from, to)
    })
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

  /** Renames the file. If the file system allows, it is kept open, so that no read has to reopen it meanwhile. */
  async rename(path: string): Promise<void> {
    if (!this.#isCached(0, 0)) await this.#reopenIn(this.#pool.opens)
    try {
      await this.#call(() => this.#renameTo(path))
    } catch (error) {
      if (!isBusy(error)) throw error
      await this.#renameClosed(path)
    }
  }

  async #renameTo(path: string): Promise<void> {
    await this.#pool.disk.rename(this.#path, path)
    this.#path = path
  }

  async #renameClosed(path: string): Promise<void> {
    const run = async () => {
      await this.sync()
      if (this.#calls > 0) await new Promise<void>((resolve) => (this.#onCallEnd = resolve))
      if (this.#calls === 0) await this.#closeDescriptor()
      await this.#renameTo(path)
    }
    this.#nextPath = path
    try {
      await retry({ run, isRetriable: isBusy, attemptsMax: RENAME_ATTEMPTS_MAX })
    } finally {
      this.#nextPath = this.#onCallEnd = undefined
    }
  }

  /** Throws DiskError if the file is missing or has an unexpected size. */
  confirm(): void {
    if (this.#isDeferred) return
    if (typeof this.#file === 'number') this.#pool.requireInode(this.#path)
    this.ensureExists()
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
        this.#onCallEnd?.()
      }
    })
  }

  #ensureOpen(): DiskFile {
    if (this.#isClosed) throw new DiskError('EBADF', this.#path, `${this.#path}: the file handle is closed`)
    if (typeof this.#file === 'number') this.#file = this.#createIfDeferred() ?? this.#reopen(this.#file)
    this.#markUsed()
    return this.#file
  }

  #markUsed(): void {
    this.#usedRound = this.#pool.round
    this.#pool.used(this)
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

  #reopen(sizeBytes: number, path = this.#path): DiskFile {
    let file: DiskFile
    try {
      file = this.#pool.disk.openNow(path)
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== 'ENOENT') throw error
      if ((this.#nextPath ?? path) !== path) return this.#reopen(sizeBytes, this.#nextPath)
      throw new DiskError(STALE, path, `${path} is missing`, error)
    }
    const found = file.size()
    if (found === sizeBytes) return file
    file.close().catch(noop)
    throw new DiskError(STALE, path, `${path} has ${found} bytes, expected ${sizeBytes}`)
  }
}

function isBusy(error: unknown): boolean {
  return error instanceof DiskError && error.code === 'EBUSY'
}
