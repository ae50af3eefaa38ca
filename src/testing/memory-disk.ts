// An in-memory implementation of the Disk port. `losePower` discards all bytes and directory entries that were not
// synced. Tests can inject errors and limit the capacity.

import { DiskError, type Disk, type DiskFile, type DiskLock, type DiskSpace, type NamingRules } from '../lib/ports.ts'
import { MemoryFile } from './memory-file.ts'
import { promised } from './promised.ts'

class MemoryDirectory {
  readonly live = new Map<string, MemoryDiskEntry>()
  /** The entries as of the last `syncDir`, which survive a power loss. */
  durable = new Map<string, MemoryDiskEntry>()
}
type MemoryDiskEntry = MemoryFile | MemoryDirectory

export type DiskOperation =
  | 'open'
  | 'create'
  | 'list'
  | 'exists'
  | 'identityOf'
  | 'makeDir'
  | 'rename'
  | 'remove'
  | 'syncDir'
  | 'space'
  | 'lock'
  | 'read'
  | 'write'
  | 'sync'
  | 'truncate'

interface InjectedDiskError {
  readonly op: DiskOperation
  readonly path: RegExp
  readonly code: string
}

/** A file as returned by `view`. */
export interface FileView {
  readonly path: string
  readonly size: number
  /** True if the file's content and every directory entry on its path would survive a power loss. */
  readonly durable: boolean
}

export interface MemoryDiskOptions extends Partial<NamingRules> {
  /** Schedules the completion of a sync. Callbacks must run in the order they were scheduled. Default: setImmediate. */
  readonly defer?: (done: () => void) => void
}

export class MemoryDisk implements Disk {
  readonly #root = new MemoryDirectory()
  readonly #locks = new Set<string>()
  readonly #defer: (done: () => void) => void
  readonly #naming: NamingRules
  #faults: InjectedDiskError[] = []
  #capacity = Number.POSITIVE_INFINITY
  #openFilesMax = Number.POSITIVE_INFINITY
  readonly #identities = new WeakMap<MemoryDiskEntry, string>()
  #lastIdentity = 0
  /** Incremented by a kill or a power loss, which invalidates all open handles. */
  #generation = 0

  constructor(options: MemoryDiskOptions = {}) {
    this.#naming = {
      ignoresCase: options.ignoresCase === true,
      reservesDeviceNames: options.reservesDeviceNames === true
    }
    this.#defer =
      options.defer ??
      ((done) => {
        setImmediate(done)
      })
  }

  // ---- the `Disk` interface -----------------------------------------------------------------------------

  open(path: string, options: { readonly create: boolean }): Promise<DiskFile> {
    return promised(() => this.openNow(path, options.create))
  }

  openNow(path: string, create = false): DiskFile {
    this.#throwIfInjected('open', path)
    const { parent, name } = this.#locate(path)
    const entry = parent.live.get(name)
    if (entry instanceof MemoryDirectory) throw diskError('EISDIR', path, 'open')
    if (entry !== undefined) return this.#handle(entry, path)
    if (!create) throw diskError('ENOENT', path, 'open')
    return this.#create(parent, name, path)
  }

  createNow(path: string): DiskFile {
    this.#throwIfInjected('create', path)
    const { parent, name } = this.#locate(path)
    if (parent.live.has(name)) throw diskError('EEXIST', path, 'create')
    return this.#create(parent, name, path)
  }

  list(dir: string): Promise<readonly string[]> {
    return promised(() => {
      this.#throwIfInjected('list', dir)
      return [...this.#directory(dir, 'list').live.keys()].sort()
    })
  }

  exists(path: string): Promise<boolean> {
    return promised(() => {
      this.#throwIfInjected('exists', path)
      return this.#find(path) !== undefined
    })
  }

  namingRules(): Promise<NamingRules> {
    return Promise.resolve(this.#naming)
  }

  identityOf(path: string): Promise<string | undefined> {
    return promised(() => {
      this.#throwIfInjected('identityOf', path)
      const entry = this.#find(path)
      if (entry === undefined) return undefined
      const known = this.#identities.get(entry) ?? String(++this.#lastIdentity)
      this.#identities.set(entry, known)
      return known
    })
  }

  makeDir(dir: string): Promise<void> {
    return promised(() => {
      this.#throwIfInjected('makeDir', dir)
      this.#makeDirs(dir)
    })
  }

  rename(from: string, to: string): Promise<void> {
    return promised(() => {
      this.#throwIfInjected('rename', from)
      const source = this.#locate(from)
      const target = this.#locate(to)
      const entry = source.parent.live.get(source.name)
      const replaced = target.parent.live.get(target.name)
      if (entry === undefined) throw diskError('ENOENT', from, `rename to ${to}`)
      if (entry === replaced) return
      if (entry instanceof MemoryDirectory && replaced instanceof MemoryFile)
        throw diskError('ENOTDIR', from, `rename to ${to}`)
      if (entry instanceof MemoryFile && replaced instanceof MemoryDirectory)
        throw diskError('EISDIR', from, `rename to ${to}`)
      if (replaced instanceof MemoryDirectory && replaced.live.size > 0)
        throw diskError('ENOTEMPTY', from, `rename to ${to}`)
      source.parent.live.delete(source.name)
      target.parent.live.set(target.name, entry)
    })
  }

  /** A fault that is injected into renames also applies to links. */
  link(from: string, to: string): Promise<void> {
    return promised(() => {
      this.#throwIfInjected('rename', from)
      const file = this.#find(from)
      const { parent, name } = this.#locate(to)
      if (!(file instanceof MemoryFile)) throw diskError(file === undefined ? 'ENOENT' : 'EPERM', from, `link to ${to}`)
      if (parent.live.has(name)) throw diskError('EEXIST', from, `link to ${to}`)
      parent.live.set(name, file)
    })
  }

  remove(path: string): Promise<void> {
    return promised(() => {
      this.#throwIfInjected('remove', path)
      if (this.#find(path) === undefined) return
      const { parent, name } = this.#locate(path)
      parent.live.delete(name)
    })
  }

  async syncDir(dir: string): Promise<void> {
    this.#throwIfInjected('syncDir', dir)
    const directory = this.#directory(dir, 'sync directory')
    const entries = new Map(directory.live)
    const generation = this.#generation
    await this.#later(() => {
      if (generation === this.#generation) directory.durable = entries
    })
  }

  space(dir: string): Promise<DiskSpace> {
    return promised(() => {
      this.#throwIfInjected('space', dir)
      const totalBytes = Math.min(this.#capacity, Number.MAX_SAFE_INTEGER)
      return { totalBytes, usableBytes: Math.max(totalBytes - this.#used(), 0) }
    })
  }

  openFilesMax(): number {
    return this.#openFilesMax
  }

  lock(path: string): Promise<DiskLock> {
    return promised(() => {
      this.#throwIfInjected('lock', path)
      const key = this.#split(path).join('/')
      const { parent, name } = this.#locate(path)
      if (this.#locks.has(key)) throw diskError('EBUSY', path, 'acquire a lock that is already held')
      if (!parent.live.has(name)) parent.live.set(name, new MemoryFile())
      this.#locks.add(key)
      const generation = this.#generation
      let released = false
      return {
        release: () => {
          if (!released && generation === this.#generation) this.#locks.delete(key)
          released = true
          return Promise.resolve()
        }
      }
    })
  }

  // ---- for tests ----------------------------------------------------------------------------------------

  /**
   * Simulates a power loss: discards unsynced bytes and directory entries, and releases all locks. Open handles then
   * fail with EBADF.
   */
  losePower(): void {
    this.kill()
    losePowerIn(this.#root)
  }

  /** Simulates a kill of the process: open handles fail with EBADF, locks are released, and all written data stays. */
  kill(): void {
    this.#generation++
    this.#locks.clear()
  }

  /** Makes the next `op` on a matching path fail once with `code`, such as EIO. Each call queues one more failure. */
  failNext(op: DiskOperation, path: RegExp, code: string): void {
    this.#faults.push({ op, path, code })
  }

  /** Limits the total size of all files. A write that exceeds the limit stores what fits and then fails with ENOSPC. */
  setCapacity(bytes: number): void {
    this.#capacity = bytes
  }

  /** Sets the result of `openFilesMax`. The limit is not enforced. */
  setOpenFilesMax(files: number): void {
    this.#openFilesMax = files
  }

  /** Returns all files, sorted by path. */
  view(): readonly FileView[] {
    const files: FileView[] = []
    walk(this.#root, '', true, (path, file, durable) => {
      files.push({ path, size: file.size, durable })
    })
    return files.sort((a, b) => (a.path < b.path ? -1 : 1))
  }

  /** Returns a copy of a file's current content. Throws a DiskError with ENOENT if the file does not exist. */
  copyOf(path: string): Uint8Array {
    const entry = this.#find(path)
    if (!(entry instanceof MemoryFile)) throw diskError('ENOENT', path, 'copy')
    return entry.copy()
  }

  /** Durably creates or replaces a file, including any missing parent directories. */
  put(path: string, bytes: Uint8Array): void {
    const file = new MemoryFile()
    file.write(bytes, 0)
    file.markDurable(file.mark())
    const names = this.#split(path)
    const name = names.pop() ?? ''
    let directory = this.#root
    for (const step of names) {
      const next = directory.live.get(step)
      const child = next instanceof MemoryDirectory ? next : new MemoryDirectory()
      directory.live.set(step, child)
      directory.durable.set(step, child)
      directory = child
    }
    directory.live.set(name, file)
    directory.durable.set(name, file)
  }

  // ---- internals ----------------------------------------------------------------------------------------

  #create(parent: MemoryDirectory, name: string, path: string): DiskFile {
    const file = new MemoryFile()
    parent.live.set(name, file)
    return this.#handle(file, path)
  }

  #handle(file: MemoryFile, path: string): DiskFile {
    const generation = this.#generation
    let closed = false
    const enter = (op: 'read' | 'write' | 'sync' | 'truncate') => {
      if (closed || generation !== this.#generation) throw diskError('EBADF', path, `${op}: the handle is closed`)
      this.#throwIfInjected(op, path)
    }
    const readNow = (into: Uint8Array, position: number) => {
      enter('read')
      return file.read(into, position)
    }
    return {
      size: () => file.size,
      read: (into, position) => promised(() => readNow(into, position)),
      readNow,
      writeNow: (pieces, position) => {
        enter('write')
        this.#write(file, path, pieces, position)
      },
      sync: async () => {
        enter('sync')
        const mark = file.mark()
        await this.#later(() => {
          if (generation === this.#generation) file.markDurable(mark)
        })
      },
      truncate: (size) =>
        promised(() => {
          enter('truncate')
          file.truncate(size)
        }),
      close: () =>
        promised(() => {
          closed = true
        })
    }
  }

  #write(file: MemoryFile, path: string, pieces: readonly Uint8Array[], position: number): void {
    let free = this.#capacity === Number.POSITIVE_INFINITY ? this.#capacity : this.#capacity - this.#used()
    let at = position
    for (const piece of pieces) {
      const grows = Math.max(0, at + piece.length - file.size)
      const fits = grows <= free ? piece.length : piece.length - (grows - free)
      file.write(piece.subarray(0, Math.max(0, fits)), at)
      if (fits < piece.length) throw diskError('ENOSPC', path, `write ${piece.length} bytes at ${at}`)
      free -= grows
      at += piece.length
    }
  }

  #used(): number {
    const files = new Set<MemoryFile>()
    walk(this.#root, '', true, (_path, file) => {
      files.add(file)
    })
    return [...files].reduce((bytes, { size }) => bytes + size, 0)
  }

  #later(effect: () => void): Promise<void> {
    return new Promise((resolve) => {
      this.#defer(() => {
        effect()
        resolve()
      })
    })
  }

  #throwIfInjected(op: DiskOperation, path: string): void {
    const index = this.#faults.findIndex((injected) => injected.op === op && injected.path.test(path))
    if (index < 0) return
    const [injected] = this.#faults.splice(index, 1)
    throw diskError(injected!.code, path, `${op} (injected error)`)
  }

  /** Returns the components of a path, spelled like the existing entries that they refer to. */
  #split(path: string): string[] {
    const names = splitPath(path)
    if (!this.#naming.ignoresCase) return names
    let directory: MemoryDiskEntry | undefined = this.#root
    return names.map((name) => {
      const live = directory instanceof MemoryDirectory ? directory.live : undefined
      const spelled = [...(live?.keys() ?? [])].find((one) => one.toLowerCase() === name.toLowerCase()) ?? name
      directory = live?.get(spelled)
      return spelled
    })
  }

  #find(path: string): MemoryDiskEntry | undefined {
    let entry: MemoryDiskEntry | undefined = this.#root
    for (const name of this.#split(path)) entry = entry instanceof MemoryDirectory ? entry.live.get(name) : undefined
    return entry
  }

  #directory(path: string, operation: string): MemoryDirectory {
    const entry = this.#find(path)
    if (entry instanceof MemoryDirectory) return entry
    throw diskError(entry === undefined ? 'ENOENT' : 'ENOTDIR', path, operation)
  }

  /** Returns the parent directory of `path` and the last path component. The path itself need not exist. */
  #locate(path: string): { readonly parent: MemoryDirectory; readonly name: string } {
    const names = this.#split(path)
    const name = names.pop()
    if (name === undefined) throw diskError('EINVAL', path, 'use the root as a file')
    return { parent: this.#directory(names.join('/'), 'look up'), name }
  }

  #makeDirs(path: string): void {
    let directory = this.#root
    for (const name of this.#split(path)) {
      const entry = directory.live.get(name) ?? new MemoryDirectory()
      if (!(entry instanceof MemoryDirectory)) throw diskError('ENOTDIR', path, 'create directory')
      directory.live.set(name, entry)
      directory = entry
    }
  }
}

function splitPath(path: string): string[] {
  return path.split('/').filter((name) => name !== '' && name !== '.')
}

function losePowerIn(directory: MemoryDirectory): void {
  directory.live.clear()
  for (const [name, entry] of directory.durable) {
    directory.live.set(name, entry)
    if (entry instanceof MemoryDirectory) losePowerIn(entry)
    else entry.losePower()
  }
}

function walk(
  directory: MemoryDirectory,
  prefix: string,
  durable: boolean,
  visit: (path: string, file: MemoryFile, durable: boolean) => void
): void {
  for (const [name, entry] of directory.live) {
    const path = `${prefix}/${name}`
    const kept = durable && directory.durable.get(name) === entry
    if (entry instanceof MemoryDirectory) walk(entry, path, kept, visit)
    else visit(path, entry, kept && entry.isDurable)
  }
}

export function diskError(code: string, path: string, operation: string): DiskError {
  return new DiskError(code, path, `${path}: cannot ${operation}: ${code}`)
}
