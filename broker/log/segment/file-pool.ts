// The files of all segments of a broker behind a bounded number of descriptors. A file is opened when it is used, and
// closed when it is cold or another one needs its descriptor.
//
// A sync covers what was written through an earlier descriptor, since dirty pages belong to the file.

import { noop, Semaphore } from '../../../src/base/async.ts'
import { DiskError, type Disk, type DiskFile } from '../../../src/ports.ts'
import { LOG_SUFFIX } from '../../../src/storage/file-names.ts'

/** Code of a DiskError: the files of a log are not as this process knows them, and must be recovered. */
export const STALE = 'ESTALE'

export class FilePool {
  readonly disk: Disk
  /** Calls that take time hold on to a descriptor. They may have half of them. */
  readonly calls: Semaphore
  readonly #openMax: number
  /** Least recently used first, each with the round of its last use. */
  readonly #open = new Map<PooledFile, number>()
  #round = 0

  /** `openMax`: at least 2. */
  constructor(disk: Disk, openMax = Infinity) {
    this.disk = disk
    this.#openMax = openMax
    this.calls = new Semaphore(Math.floor(openMax / 2))
  }

  get openFiles(): number {
    return this.#open.size
  }

  /** Throws DiskError, EEXIST when the file exists. */
  create(path: string): PooledFile {
    return new PooledFile(this, path, this.disk.createNow(path), true)
  }
  /** Throws DiskError, ENOENT when there is no such file. */
  open(path: string): PooledFile {
    return new PooledFile(this, path, this.disk.openNow(path), false)
  }
  /** A durable file of this size, without a look at the disk. Its first use fails with `STALE` if it is not so. */
  known(path: string, sizeBytes: number): PooledFile {
    return new PooledFile(this, path, sizeBytes, true)
  }
  /** A file that is empty or not there yet, without a look at the disk. Its first use makes it. */
  deferred(path: string): PooledFile {
    return new PooledFile(this, path, undefined, true)
  }

  /** Closes the files that were not used since the last call. Those with unsynced writes stay, to report errors. */
  closeCold(): void {
    for (const [file, round] of this.#open) {
      if (round === this.#round) break
      if (file.isSynced) file.release()
    }
    this.#round++
  }

  /** For `PooledFile`: it uses its descriptor now. */
  used(file: PooledFile): void {
    this.#open.delete(file)
    if (this.#open.size >= this.#openMax) {
      for (const oldest of this.#open.keys()) if (oldest.release()) break
    }
    this.#open.set(file, this.#round)
  }

  /** For `PooledFile`: it has no descriptor any more. */
  released(file: PooledFile): void {
    this.#open.delete(file)
  }
}

export class PooledFile implements DiskFile {
  readonly #pool: FilePool
  #path: string
  /** The open file, or else its size. */
  #file: DiskFile | number
  #calls = 0
  /** Number of writes and truncations, and how many of them a sync has covered. */
  #changes = 0
  #syncedChanges: number
  #wasOpen = false
  #isDeferred: boolean
  #isClosed = false

  /** `file`: open, or its size, or undefined when it may not be there yet. */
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

  size(): number {
    return typeof this.#file === 'number' ? this.#file : this.#file.size()
  }
  read(into: Uint8Array, position: number): Promise<number> {
    return this.#call((file) => file.read(into, position))
  }
  readNow(into: Uint8Array, position: number): number {
    return this.#opened().readNow(into, position)
  }

  writeNow(parts: readonly Uint8Array[], position: number): void {
    this.#changes++
    this.#opened().writeNow(parts, position)
  }

  async sync(): Promise<void> {
    if (this.isSynced) return
    const changes = this.#changes
    await this.#call((file) => file.sync())
    this.#syncedChanges = Math.max(this.#syncedChanges, changes)
  }

  async truncate(size: number): Promise<void> {
    await this.#call((file) => file.truncate(size))
    this.#changes++
  }

  /** The file stays open meanwhile, since neither name would be sure to open it. */
  rename(path: string): Promise<void> {
    return this.#call(async () => {
      await this.#pool.disk.rename(this.#path, path)
      this.#path = path
    })
  }

  /** Throws DiskError when the file is missing or has another size. */
  confirm(): void {
    if (!this.#isDeferred) this.make()
  }

  /** Makes a deferred file now, and confirms any other. Its name is durable after `syncDir` of its directory. */
  make(): void {
    if (typeof this.#file !== 'number') return
    this.#opened()
    this.release()
  }

  /** Gives the descriptor up until the next use. False while a call needs it. */
  release(): boolean {
    if (this.#calls > 0) return false
    // An error of a delayed write comes with the next sync as well.
    this.#closeDescriptor().catch(noop)
    return true
  }

  close(): Promise<void> {
    this.#isClosed = true
    return this.#closeDescriptor()
  }

  #closeDescriptor(): Promise<void> {
    const file = this.#file
    if (typeof file === 'number') return Promise.resolve()
    this.#file = file.size()
    this.#wasOpen = true
    this.#pool.released(this)
    return file.close()
  }

  #call<T>(act: (file: DiskFile) => Promise<T>): Promise<T> {
    return this.#pool.calls.run(async () => {
      this.#calls++
      try {
        return await act(this.#opened())
      } finally {
        this.#calls--
      }
    })
  }

  #opened(): DiskFile {
    if (this.#isClosed) throw new DiskError('EBADF', this.#path, `${this.#path}: this handle is closed`)
    if (typeof this.#file === 'number') this.#file = this.#created() ?? this.#openAgain(this.#file)
    this.#pool.used(this)
    return this.#file
  }

  /** Undefined when the file is there already. */
  #created(): DiskFile | undefined {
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

  #openAgain(sizeBytes: number): DiskFile {
    const path = this.#path
    let file: DiskFile
    try {
      file = this.#pool.disk.openNow(path)
    } catch (error) {
      // Records that were deleted under this process are lost. Recovery deals with any other missing file.
      const isLost = this.#wasOpen && path.endsWith(LOG_SUFFIX)
      if (isLost || !(error instanceof DiskError) || error.code !== 'ENOENT') throw error
      throw new DiskError(STALE, path, `${path} is missing`, error)
    }
    const found = file.size()
    if (found === sizeBytes) return file
    file.close().catch(noop)
    throw new DiskError(STALE, path, `${path} has ${found} bytes, it was left with ${sizeBytes}`)
  }
}
