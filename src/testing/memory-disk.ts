// An in-memory implementation of the Disk port. `losePower` discards all bytes and directory entries that were not
// synced. Tests can inject errors and limit the capacity.

import { DiskError, type Disk, type DiskFile, type DiskLock, type DiskSpace } from '../ports.ts'
import { MemoryFile } from './memory-file.ts'
import { promised } from './promised.ts'

class Directory {
  readonly live = new Map<string, Entry>()
  /** The entries as of the last `syncDir`, which survive a power loss. */
  durable = new Map<string, Entry>()
}
type Entry = MemoryFile | Directory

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

interface Fault {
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

export interface MemoryDiskOptions {
  /** Schedules the completion of a sync. Callbacks must run in the order they were scheduled. Default: setImmediate. */
  readonly defer?: (done: () => void) => void
}

export class MemoryDisk implements Disk {
  readonly #root = new Directory()
  readonly #locks = new Set<string>()
  readonly #defer: (done: () => void) => void
  #faults: Fault[] = []
  #capacity = Number.POSITIVE_INFINITY
  #openFilesMax = Number.POSITIVE_INFINITY
  readonly #identities = new WeakMap<Entry, string>()
  #lastIdentity = 0
  /** Incremented by a kill or a power loss, which invalidates all open handles. */
  #life = 0

  constructor(options: MemoryDiskOptions = {}) {
    this.#defer =
      options.defer ??
      ((done) => {
        setImmediate(done)
      })
  }

  // ---- the port -----------------------------------------------------------------------------------------

  open(path: string, options: { readonly create: boolean }): Promise<DiskFile> {
    return promised(() => this.openNow(path, options.create))
  }

  openNow(path: string, create = false): DiskFile {
    this.#mayFail('open', path)
    const { parent, name } = this.#locate(path)
    const entry = parent.live.get(name)
    if (entry instanceof Directory) throw fault('EISDIR', path, 'open')
    if (entry !== undefined) return this.#handle(entry, path)
    if (!create) throw fault('ENOENT', path, 'open')
    return this.#create(parent, name, path)
  }

  createNow(path: string): DiskFile {
    this.#mayFail('create', path)
    const { parent, name } = this.#locate(path)
    if (parent.live.has(name)) throw fault('EEXIST', path, 'create')
    return this.#create(parent, name, path)
  }

  list(dir: string): Promise<readonly string[]> {
    return promised(() => {
      this.#mayFail('list', dir)
      return [...this.#directory(dir, 'list').live.keys()].sort()
    })
  }

  exists(path: string): Promise<boolean> {
    return promised(() => {
      this.#mayFail('exists', path)
      return this.#find(path) !== undefined
    })
  }

  identityOf(path: string): Promise<string | undefined> {
    return promised(() => {
      this.#mayFail('identityOf', path)
      const entry = this.#find(path)
      if (entry === undefined) return undefined
      const known = this.#identities.get(entry) ?? String(++this.#lastIdentity)
      this.#identities.set(entry, known)
      return known
    })
  }

  makeDir(dir: string): Promise<void> {
    return promised(() => {
      this.#mayFail('makeDir', dir)
      this.#makeDirs(dir)
    })
  }

  rename(from: string, to: string): Promise<void> {
    return promised(() => {
      this.#mayFail('rename', from)
      const source = this.#locate(from)
      const target = this.#locate(to)
      const entry = source.parent.live.get(source.name)
      const replaced = target.parent.live.get(target.name)
      if (entry === undefined) throw fault('ENOENT', from, `rename to ${to}`)
      if (entry === replaced) return
      if (entry instanceof Directory && replaced instanceof MemoryFile) throw fault('ENOTDIR', from, `rename to ${to}`)
      if (entry instanceof MemoryFile && replaced instanceof Directory) throw fault('EISDIR', from, `rename to ${to}`)
      if (replaced instanceof Directory && replaced.live.size > 0) throw fault('ENOTEMPTY', from, `rename to ${to}`)
      source.parent.live.delete(source.name)
      target.parent.live.set(target.name, entry)
    })
  }

  remove(path: string): Promise<void> {
    return promised(() => {
      this.#mayFail('remove', path)
      if (this.#find(path) === undefined) return
      const { parent, name } = this.#locate(path)
      parent.live.delete(name)
    })
  }

  async syncDir(dir: string): Promise<void> {
    this.#mayFail('syncDir', dir)
    const directory = this.#directory(dir, 'sync directory')
    const entries = new Map(directory.live)
    const life = this.#life
    await this.#later(() => {
      if (life === this.#life) directory.durable = entries
    })
  }

  space(dir: string): Promise<DiskSpace> {
    return promised(() => {
      this.#mayFail('space', dir)
      const totalBytes = Math.min(this.#capacity, Number.MAX_SAFE_INTEGER)
      return { totalBytes, usableBytes: Math.max(totalBytes - this.#used(), 0) }
    })
  }

  openFilesMax(): number {
    return this.#openFilesMax
  }

  lock(path: string): Promise<DiskLock> {
    return promised(() => {
      this.#mayFail('lock', path)
      const key = parts(path).join('/')
      const { parent, name } = this.#locate(path)
      if (this.#locks.has(key)) throw fault('EBUSY', path, 'acquire a lock that is already held')
      if (!parent.live.has(name)) parent.live.set(name, new MemoryFile())
      this.#locks.add(key)
      const life = this.#life
      let released = false
      return {
        release: () => {
          if (!released && life === this.#life) this.#locks.delete(key)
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
    this.#life++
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
    if (!(entry instanceof MemoryFile)) throw fault('ENOENT', path, 'copy')
    return entry.copy()
  }

  /** Durably creates or replaces a file, including any missing parent directories. */
  put(path: string, bytes: Uint8Array): void {
    const file = new MemoryFile()
    file.write(bytes, 0)
    file.settle(file.mark())
    const names = parts(path)
    const name = names.pop() ?? ''
    let directory = this.#root
    for (const step of names) {
      const next = directory.live.get(step)
      const child = next instanceof Directory ? next : new Directory()
      directory.live.set(step, child)
      directory.durable.set(step, child)
      directory = child
    }
    directory.live.set(name, file)
    directory.durable.set(name, file)
  }

  // ---- internals ----------------------------------------------------------------------------------------

  #create(parent: Directory, name: string, path: string): DiskFile {
    const file = new MemoryFile()
    parent.live.set(name, file)
    return this.#handle(file, path)
  }

  #handle(file: MemoryFile, path: string): DiskFile {
    const life = this.#life
    let closed = false
    const enter = (op: 'read' | 'write' | 'sync' | 'truncate') => {
      if (closed || life !== this.#life) throw fault('EBADF', path, `${op}: the handle is closed`)
      this.#mayFail(op, path)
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
          if (life === this.#life) file.settle(mark)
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
      if (fits < piece.length) throw fault('ENOSPC', path, `write ${piece.length} bytes at ${at}`)
      free -= grows
      at += piece.length
    }
  }

  #used(): number {
    let bytes = 0
    walk(this.#root, '', true, (_path, file) => {
      bytes += file.size
    })
    return bytes
  }

  #later(effect: () => void): Promise<void> {
    return new Promise((resolve) => {
      this.#defer(() => {
        effect()
        resolve()
      })
    })
  }

  #mayFail(op: DiskOperation, path: string): void {
    const index = this.#faults.findIndex((planted) => planted.op === op && planted.path.test(path))
    if (index < 0) return
    const [planted] = this.#faults.splice(index, 1)
    throw fault(planted!.code, path, `${op} (injected error)`)
  }

  #find(path: string): Entry | undefined {
    let entry: Entry | undefined = this.#root
    for (const name of parts(path)) entry = entry instanceof Directory ? entry.live.get(name) : undefined
    return entry
  }

  #directory(path: string, tried: string): Directory {
    const entry = this.#find(path)
    if (entry instanceof Directory) return entry
    throw fault(entry === undefined ? 'ENOENT' : 'ENOTDIR', path, tried)
  }

  /** Returns the parent directory of `path` and the last path component. The path itself need not exist. */
  #locate(path: string): { readonly parent: Directory; readonly name: string } {
    const names = parts(path)
    const name = names.pop()
    if (name === undefined) throw fault('EINVAL', path, 'use the root as a file')
    return { parent: this.#directory(names.join('/'), 'look up'), name }
  }

  #makeDirs(path: string): void {
    let directory = this.#root
    for (const name of parts(path)) {
      const entry = directory.live.get(name) ?? new Directory()
      if (!(entry instanceof Directory)) throw fault('ENOTDIR', path, 'create directory')
      directory.live.set(name, entry)
      directory = entry
    }
  }
}

function parts(path: string): string[] {
  return path.split('/').filter((name) => name !== '' && name !== '.')
}

function losePowerIn(directory: Directory): void {
  directory.live.clear()
  for (const [name, entry] of directory.durable) {
    directory.live.set(name, entry)
    if (entry instanceof Directory) losePowerIn(entry)
    else entry.losePower()
  }
}

function walk(
  directory: Directory,
  prefix: string,
  durable: boolean,
  visit: (path: string, file: MemoryFile, durable: boolean) => void
): void {
  for (const [name, entry] of directory.live) {
    const path = `${prefix}/${name}`
    const kept = durable && directory.durable.get(name) === entry
    if (entry instanceof Directory) walk(entry, path, kept, visit)
    else visit(path, entry, kept && entry.isDurable)
  }
}

function fault(code: string, path: string, tried: string): DiskError {
  return new DiskError(code, path, `${path}: cannot ${tried}: ${code}`)
}
