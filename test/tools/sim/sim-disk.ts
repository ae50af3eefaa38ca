// The simulated disk of one machine. A process kill preserves all written data, and a power loss may drop unsynced data
// (see `sim-file.ts` and `sim-directory.ts`). Operations take a random amount of virtual time and can be made to fail.

import { DiskError, type Disk, type DiskFile, type DiskLock, type Random } from '../../../src/lib/ports.ts'
import { partitionNameOf } from '../../../src/lib/storage/file-names.ts'
import { power, unit } from './links.ts'
import { SimDirectory, type DirectoryEntry } from './sim-directory.ts'
import { SimFile } from './sim-file.ts'
import { fileSystemOf, isDeviceName, type FileSystemRules } from './sim-file-system.ts'
import { checkSentBytes, pagesOf } from './sim-pages.ts'
import type { ProcessLifetime } from './process-lifetime.ts'
import type { World } from './world.ts'

export type DiskOperation =
  | 'open'
  | 'list'
  | 'exists'
  | 'identityOf'
  | 'makeDir'
  | 'rename'
  | 'link'
  | 'remove'
  | 'syncDir'
  | 'space'
  | 'lock'
  | 'read'
  | 'write'
  | 'sync'
  | 'truncate'
  | 'close'

interface PendingOperation {
  readonly lifetime: ProcessLifetime
  readonly op: DiskOperation
  finish(): void
}

interface InjectedDiskError {
  readonly op: DiskOperation
  readonly path: RegExp
  readonly code: string
  readonly once: boolean
}

const DISK_BYTES = 2 ** 40
const THREAD_POOL_SIZE = 4
/** From this seed on, reads can miss the page cache. Lower seeds keep the schedules for which tests have chosen them. */
const FIRST_COLD_SEED = 1_000_000_000
/** A file is evicted this long after an asynchronous read has loaded it. */
const CACHED_MS = 50

export class SimDisk {
  readonly #world: World
  readonly #random: Random
  readonly #rules: FileSystemRules
  /** The open handles, if the file system locks open files. */
  readonly #handles = new Set<{ readonly lifetime: ProcessLifetime; readonly file: SimFile; readonly path: string }>()
  #root = new SimDirectory()
  readonly #locks = new Map<string, ProcessLifetime>()
  #faults: InjectedDiskError[] = []
  readonly #identities = new WeakMap<DirectoryEntry, string>()
  #lastIdentity = 0
  #stalledUntilMs = 0
  #hangs: Pick<InjectedDiskError, 'op' | 'path'>[] = []
  /** The functions that resume the calls that hang. */
  #hungCalls: (() => void)[] = []
  /** The free space on the volume. It is unlimited until `fill` is called. */
  #freeBytes = Infinity
  #totalBytes = DISK_BYTES
  openFilesMax: number
  /** The operations that are in progress. */
  readonly #pending = new Set<PendingOperation>()
  /** The typical duration of a sync. */
  syncMs = 0.8
  /** True if an injected fault may crash the running process. */
  isFaulty = false
  /** True if a fault was ever injected. The errors that it causes can be reported after the disk has been healed. */
  wasFaulty = false
  /** True if a fault may ever have corrupted a log. A consistent copy of a directory does not, however old it is. */
  mayBeCorrupt = false
  /** How often injected errors have ended. */
  healCount = 0
  /** True if the faults affect only the journal's files. They are then no excuse for a log that is not durable. */
  isOnlyJournalFaulty = false
  /** The files and directories that a fault has damaged since the broker's replicas were last known to be intact. */
  readonly damagedPaths = new Set<string>()
  wasDamaged = false
  /** The logs (see `keyOf`) that a remounted volume has brought back complete. `damagedPaths` does not apply to them. */
  intactLogs: ReadonlySet<string> = new Set()
  /** True if the controllers can tell that the data directory is not the one from which the broker last served. */
  isOutdated = false
  /** True if the only damage is the loss of batches before a recovery point, which recovery must detect. */
  hasLostWrites = false
  /** The machine's clock, which stamps the files. */
  machineMs = (): number => Infinity
  /** Called when an asynchronous operation starts. */
  onBegin: ((op: DiskOperation, path: string) => void) | undefined

  constructor(world: World, name: string, rules = fileSystemOf(world.seed)) {
    this.#world = world
    this.#rules = rules
    this.#random = world.random.fork(`disk ${name}`)
    this.syncMs = 0.2 + 4 * power(unit(this.#random), 3)
    // The low limit forces the broker to close and reopen segment files frequently.
    this.openFilesMax = this.#random.fork('files').below(4) === 0 ? 100 : Infinity
  }

  /** Returns the `Disk` port for one process. */
  port(lifetime: ProcessLifetime): Disk {
    const file = (entry: SimFile, path: string) => this.#handle(lifetime, entry, path)
    const open = (path: string, create: boolean) => {
      const { parent, name } = this.#locate(path)
      const entry = parent.live.get(name)
      if (entry instanceof SimDirectory) throw failure('EISDIR', path, 'open')
      if (entry !== undefined) return file(entry, path)
      if (!create) throw failure('ENOENT', path, 'open')
      return file(this.#create(parent, name, path), path)
    }
    return {
      mayBlock: this.#world.seed >= FIRST_COLD_SEED,
      open: (path, options) => this.#later(lifetime, 'open', path, () => open(path, options.create)),
      openNow: (path) => {
        if (!lifetime.alive) throw failure('EBADF', path, 'open: the process was killed')
        this.#mayFail('open', path)
        return open(path, false)
      },
      createNow: (path) => {
        if (!lifetime.alive) throw failure('EBADF', path, 'create: the process was killed')
        this.#mayFail('open', path)
        const { parent, name } = this.#locate(path)
        if (parent.live.has(name)) throw failure('EEXIST', path, 'create')
        return file(this.#create(parent, name, path), path)
      },
      list: (dir) => this.#later(lifetime, 'list', dir, () => [...this.#directory(dir, 'list').names]),
      exists: (path) => this.#later(lifetime, 'exists', path, () => this.#find(path) !== undefined),
      modifiedMs: (path) =>
        this.#later(lifetime, 'exists', path, () => this.#fileAt(path).modifiedMs ?? this.machineMs()),
      setModifiedMs: (path, ms) =>
        this.#later(lifetime, 'exists', path, () => {
          this.#fileAt(path).modifiedMs = ms
        }),
      namingRules: () => Promise.resolve(this.#rules),
      identityOf: (path) => this.#later(lifetime, 'identityOf', path, () => this.#identityOf(path)),
      makeDir: (dir) =>
        this.#later(lifetime, 'makeDir', dir, () => {
          this.#makeDirs(dir)
        }),
      rename: (from, to) =>
        this.#later(lifetime, 'rename', from, () => {
          this.#rename(from, to)
        }),
      link: (from, to) => this.#later(lifetime, 'link', from, () => this.#link(from, to)),
      remove: (path) =>
        this.#later(lifetime, 'remove', path, () => {
          if (this.#find(path) === undefined) return
          const { parent, name } = this.#locate(path)
          this.#rejectIfOpen(parent.live.get(name), path, 'remove')
          this.#freeBytes += bytesOf(parent.live.get(name))
          parent.set(name, undefined)
        }),
      syncDir: (dir) => {
        let covered: ReturnType<SimDirectory['beginSync']> = []
        const directory = this.#find(dir)
        if (directory instanceof SimDirectory) covered = directory.beginSync()
        return this.#later(lifetime, 'syncDir', dir, () => {
          this.#directory(dir, 'sync').endSync(covered)
        })
      },
      space: (dir) =>
        this.#later(lifetime, 'space', dir, () => ({
          totalBytes: this.#totalBytes,
          usableBytes: Math.min(this.#totalBytes, this.#freeBytes)
        })),
      openFilesMax: () => this.openFilesMax,
      lock: (path) => this.#later(lifetime, 'lock', path, () => this.#lock(lifetime, path))
    }
  }

  // ---- fault injection and inspection ---------------------------------------------------------------------

  /** Handles a process kill. The kernel still completes some of the process's pending operations. */
  killed(lifetime: ProcessLifetime): void {
    this.#hungCalls = []
    for (const operation of [...this.#pending]) {
      if (operation.lifetime !== lifetime) continue
      this.#pending.delete(operation)
      if (operation.op !== 'sync' && operation.op !== 'syncDir' && this.#random.below(2) === 0) operation.finish()
    }
  }

  losePower(): void {
    this.#hungCalls = []
    this.#locks.clear()
    this.#pending.clear()
    this.#root.losePower(this.#random)
  }

  markDamaged(path: string): void {
    this.wasDamaged = this.wasFaulty = true
    this.damagedPaths.add(path)
  }

  /** Durably puts `volume` at `path`, and returns the directory that was there. No process may be using either. */
  mount(path: string, volume: SimDirectory): SimDirectory {
    this.#makeDirs(path)
    const previous = this.#directory(path, 'mount')
    const { parent, name } = this.#locate(path)
    parent.setDurably(name, volume)
    this.#root.endSync(this.#root.beginSync())
    return previous
  }

  /** Replaces the disk with an empty one. No process may be using the disk. */
  wipe(): void {
    this.#locks.clear()
    this.#root = new SimDirectory()
  }

  /**
   * Makes the next `op` on a matching path fail with `code`. If `once` is false, every matching operation fails until
   * `heal` is called.
   */
  failNext(op: DiskOperation, path: RegExp, code: string, once = true): void {
    this.isFaulty = this.wasFaulty = this.mayBeCorrupt = true
    this.#faults.push({ op, path, code, once })
  }

  /** Simulates another program filling the volume, which leaves `freeBytes` free until `heal` is called. */
  fill(freeBytes: number, totalBytes = DISK_BYTES): void {
    this.#totalBytes = totalBytes
    this.#freeBytes = freeBytes
    this.isFaulty = this.wasFaulty = this.mayBeCorrupt = true
  }

  /** Stalls the disk for `ms`. Asynchronous operations that start during the stall do not complete until it ends. */
  stall(ms: number): void {
    this.#stalledUntilMs = Math.max(this.#stalledUntilMs, this.#world.nowMs + ms)
  }

  /**
   * Makes every asynchronous `op` on a matching path hang until `heal` is called. Once such calls occupy the whole thread
   * pool, all other asynchronous operations wait too.
   */
  hang(op: DiskOperation, path: RegExp): void {
    this.#hangs.push({ op, path })
  }

  heal(): void {
    this.healCount++
    this.#hangs = []
    for (const resume of this.#hungCalls.splice(0)) resume()
    this.#faults = []
    this.#freeBytes = Infinity
    this.#stalledUntilMs = 0
    this.isFaulty = false
    this.isOnlyJournalFaulty = false
  }

  /** Returns the file at `path`, including unsynced data, for use by checkers. */
  peek(path: string): SimFile | undefined {
    const entry = this.#inspect(path)
    return entry instanceof SimFile ? entry : undefined
  }

  peekDirectory(path: string): SimDirectory | undefined {
    const entry = this.#inspect(path)
    return entry instanceof SimDirectory ? entry : undefined
  }

  /** Returns the file that is at `path` if a power loss drops all unsynced changes to directories. */
  peekDurable(path: string): SimFile | undefined {
    let entry: DirectoryEntry | undefined = this.#root
    for (const name of this.#escaped(path)) entry = entry instanceof SimDirectory ? entry.durableEntry(name) : undefined
    return entry instanceof SimFile ? entry : undefined
  }

  /** Returns true if every directory entry on `path` would survive a power loss. */
  isNameDurable(path: string): boolean {
    let directory = this.#root
    for (const name of this.#escaped(path)) {
      if (!directory.isDurable(name)) return false
      const entry = directory.live.get(name)
      if (entry instanceof SimDirectory) directory = entry
    }
    return true
  }

  /** Returns the path by which the broker knows a checker's file. */
  escapedPath(path: string): string {
    return this.#rules.ignoresCase ? `/${this.#escaped(path).join('/')}` : path
  }

  names(dir: string): readonly string[] {
    const entry = this.#inspect(dir)
    return entry instanceof SimDirectory ? entry.names : []
  }

  // ---- internals ------------------------------------------------------------------------------------------

  #handle(lifetime: ProcessLifetime, file: SimFile, path: string): DiskFile {
    let closed = false
    let isUnsure = false
    let loadedMs = -Infinity
    let hasUnsyncedWrites = false
    const { writebackErrors } = file
    const handle = { lifetime, file, path }
    if (this.#rules.locksOpenFiles) this.#handles.add(handle)
    const enter = (op: DiskOperation) => {
      if (closed || !lifetime.alive) throw failure('EBADF', path, `${op}: the handle is closed`)
      this.#mayFail(op, path)
    }
    const read = (into: Uint8Array, position: number) => {
      if (!file.isReadable(position, position + into.length)) throw failure('EIO', path, `read at ${position}`)
      return file.readRotten(into, position)
    }
    return {
      size: () => file.size,
      read: (into, position) =>
        this.#later(lifetime, 'read', path, () => {
          if (closed) throw failure('EBADF', path, 'read: the handle is closed')
          loadedMs = this.#world.nowMs
          return read(into, position)
        }),
      isCached: (from, to) => from >= to || this.#world.nowMs < loadedMs + CACHED_MS,
      readNow: (into, position) => {
        enter('read')
        return read(into, position)
      },
      writeNow: (parts, position) => {
        enter('write')
        hasUnsyncedWrites = true
        this.#write(file, path, parts, position)
      },
      sync: () => {
        if (closed) return Promise.reject(failure('EBADF', path, 'sync: the handle is closed'))
        if (isUnsure) {
          this.#world.fail('disk', `${lifetime.node} retried a failed sync of ${path}, which does not make it durable`)
        }
        const covered = file.beginSync()
        hasUnsyncedWrites = false
        return this.#later(
          lifetime,
          'sync',
          path,
          () => {
            if (file.writebackErrors > writebackErrors) throw failure('EIO', path, 'sync: writeback failed')
            file.endSync(covered)
          },
          () => {
            file.failSync(covered)
            isUnsure = true
          }
        )
      },
      watchPages: () => pagesOf(file),
      truncate: (size, keepsSentBytes) =>
        this.#later(lifetime, 'truncate', path, () => {
          if (closed) throw failure('EBADF', path, 'truncate: the handle is closed')
          this.#freeBytes += file.size - size
          file.truncate(size)
          file.modifiedMs = this.machineMs()
          checkSentBytes(file, size, Infinity, keepsSentBytes)
        }),
      close: () => {
        this.#handles.delete(handle)
        // An error that is injected into the next sync strikes the writeback instead, when no descriptor can report it.
        if (hasUnsyncedWrites && lifetime.alive && this.#takeFault('sync', path) !== undefined) file.failWriteback()
        return this.#later(lifetime, 'close', path, () => {
          closed = true
        })
      }
    }
  }

  #write(file: SimFile, path: string, parts: readonly Uint8Array[], position: number): void {
    file.modifiedMs = this.machineMs()
    let at = position
    for (const part of parts) {
      const grows = Math.max(0, at + part.length - file.size)
      if (grows > this.#freeBytes) {
        file.write(part.subarray(0, part.length - grows + this.#freeBytes), at)
        this.#freeBytes = 0
        throw failure('ENOSPC', path, `write ${part.length} bytes at ${at}`)
      }
      this.#freeBytes -= grows
      file.write(part, at)
      checkSentBytes(file, at, at + part.length)
      at += part.length
    }
  }

  /** Runs `effect` after the simulated latency of the operation. */
  #later<T>(
    lifetime: ProcessLifetime,
    op: DiskOperation,
    path: string,
    effect: () => T,
    failed?: () => void
  ): Promise<T> {
    if (!lifetime.alive)
      return new Promise(() => {
        /* Never settles, because the process has exited. */
      })
    return new Promise((resolve, reject) => {
      const operation: PendingOperation = {
        lifetime,
        op,
        finish: () => {
          try {
            this.#mayFail(op, path)
            const value = effect()
            if (lifetime.alive) resolve(value)
          } catch (error) {
            failed?.()
            if (lifetime.alive) reject(error)
          }
        }
      }
      this.#pending.add(operation)
      this.onBegin?.(op, path)
      const start = () =>
        this.#world.after(
          this.#time(op),
          lifetime,
          op,
          () => {
            if (this.#pending.delete(operation)) operation.finish()
          },
          path
        )
      const isHung = this.#hangs.some((hang) => hang.op === op && hang.path.test(path))
      if (isHung || this.#hungCalls.length >= THREAD_POOL_SIZE) this.#hungCalls.push(start)
      else start()
    })
  }

  #time(op: DiskOperation): number {
    const slow = op === 'sync' || op === 'syncDir' ? this.syncMs * (0.5 + unit(this.#random)) : 0
    const tail = slow > 0 && this.#random.below(200) === 0 ? 60 * unit(this.#random) : 0
    const ms = slow + tail + 0.01 + 0.1 * unit(this.#random)
    return Math.max(ms, this.#stalledUntilMs - this.#world.nowMs)
  }

  #create(parent: SimDirectory, name: string, path: string): SimFile {
    if (this.#freeBytes === 0) throw failure('ENOSPC', path, 'create')
    const file = new SimFile()
    parent.set(name, file)
    return file
  }

  #fileAt(path: string): SimFile {
    const file = this.peek(path)
    if (file === undefined) throw failure('ENOENT', path, 'look up')
    return file
  }

  #lock(lifetime: ProcessLifetime, path: string): DiskLock {
    const { parent, name } = this.#locate(path)
    if (this.#locks.get(path)?.alive === true) throw failure('EBUSY', path, 'lock: already held')
    if (!parent.live.has(name)) parent.set(name, new SimFile())
    this.#locks.set(path, lifetime)
    return {
      release: () => {
        if (this.#locks.get(path) === lifetime) this.#locks.delete(path)
        return Promise.resolve()
      }
    }
  }

  #link(from: string, to: string): void {
    const file = this.peek(from)
    const { parent, name } = this.#locate(to)
    if (file === undefined) throw failure('ENOENT', from, `link to ${to}`)
    if (parent.live.has(name)) throw failure('EEXIST', to, 'link')
    parent.set(name, file)
  }

  #rename(from: string, to: string): void {
    const source = this.#locate(from)
    const target = this.#locate(to)
    const entry = source.parent.live.get(source.name)
    const replaced = target.parent.live.get(target.name)
    if (entry === undefined) throw failure('ENOENT', from, `rename to ${to}`)
    if (entry === replaced) return
    if (replaced instanceof SimDirectory && replaced.live.size > 0) throw failure('ENOTEMPTY', from, `rename to ${to}`)
    for (const one of [entry, replaced]) this.#rejectIfOpen(one, from, `rename to ${to}`)
    this.#freeBytes += bytesOf(replaced)
    SimDirectory.change([
      { directory: source.parent, name: source.name, entry: undefined },
      { directory: target.parent, name: target.name, entry }
    ])
  }

  #rejectIfOpen(entry: DirectoryEntry | undefined, path: string, tried: string): void {
    for (const handle of this.#handles) {
      if (!handle.lifetime.alive) this.#handles.delete(handle)
      else if (contains(entry, handle.file)) throw failure('EBUSY', path, `${tried} while ${handle.path} is open`)
    }
  }

  #mayFail(op: DiskOperation, path: string): void {
    const injected = this.#takeFault(op, path)
    if (injected !== undefined) throw failure(injected.code, path, `${op}: injected fault`)
  }

  #takeFault(op: DiskOperation, path: string): InjectedDiskError | undefined {
    if (this.#faults.length === 0) return undefined
    const index = this.#faults.findIndex((injected) => injected.op === op && injected.path.test(path))
    const injected = this.#faults[index]
    if (injected?.once === true) this.#faults.splice(index, 1)
    return injected
  }

  #find(path: string): DirectoryEntry | undefined {
    const names = this.#spelled(path)
    return this.#walk(names, names.length)
  }

  #inspect(path: string): DirectoryEntry | undefined {
    const names = this.#escaped(path)
    return this.#walk(names, names.length)
  }

  /** Returns the entries to which the file system resolves the components of a process's path. */
  #spelled(path: string): readonly string[] {
    if (this.#rules.reservesDeviceNames && steps(path).some(isDeviceName)) throw failure('EINVAL', path, 'use a device')
    return this.#resolve(path, (name) => name.toLowerCase())
  }

  /** Resolves the path of a checker, which names a partition's directory after the partition even if it is escaped. */
  #escaped(path: string): readonly string[] {
    return this.#resolve(path, partitionNameOf)
  }

  #resolve(path: string, keyOf: (name: string) => string): readonly string[] {
    if (!this.#rules.ignoresCase) return steps(path)
    let entry: DirectoryEntry | undefined = this.#root
    return steps(path).map((name) => {
      if (!(entry instanceof SimDirectory)) return name
      const found = entry.live.has(name) ? name : (entry.names.find((one) => keyOf(one) === keyOf(name)) ?? name)
      entry = entry.live.get(found)
      return found
    })
  }

  /** Resolves the first `count` components of a path, and returns the file or directory that they name. */
  #walk(names: readonly string[], count: number): DirectoryEntry | undefined {
    let entry: DirectoryEntry | undefined = this.#root
    for (let at = 0; at < count; at++) entry = entry instanceof SimDirectory ? entry.live.get(names[at]!) : undefined
    return entry
  }

  #identityOf(path: string): string | undefined {
    const entry = this.#find(path)
    if (entry === undefined) return undefined
    const known = this.#identities.get(entry) ?? String(++this.#lastIdentity)
    this.#identities.set(entry, known)
    return known
  }

  #directory(path: string, tried: string): SimDirectory {
    const entry = this.#find(path)
    if (entry instanceof SimDirectory) return entry
    throw failure(entry === undefined ? 'ENOENT' : 'ENOTDIR', path, tried)
  }

  #locate(path: string): { readonly parent: SimDirectory; readonly name: string } {
    const names = this.#spelled(path)
    const name = names.at(-1)
    if (name === undefined) throw failure('EINVAL', path, 'use the root as a file')
    const parent = this.#walk(names, names.length - 1)
    if (parent instanceof SimDirectory) return { parent, name }
    throw failure(parent === undefined ? 'ENOENT' : 'ENOTDIR', path.slice(0, path.lastIndexOf('/')), 'look up')
  }

  #makeDirs(path: string): void {
    let directory = this.#root
    for (const name of this.#spelled(path)) {
      let entry = directory.live.get(name)
      if (entry === undefined) {
        entry = new SimDirectory()
        directory.set(name, entry)
      }
      if (!(entry instanceof SimDirectory)) throw failure('ENOTDIR', path, 'create directory')
      directory = entry
    }
  }
}

function contains(entry: DirectoryEntry | undefined, file: SimFile): boolean {
  return entry instanceof SimDirectory ? [...entry.live.values()].some((one) => contains(one, file)) : entry === file
}

function bytesOf(entry: DirectoryEntry | undefined): number {
  if (entry instanceof SimDirectory) return [...entry.live.values()].reduce((sum, one) => sum + bytesOf(one), 0)
  return entry?.size ?? 0
}

/** Caches the components of each path, because the same few paths are resolved constantly. */
const STEPS = new Map<string, readonly string[]>()

function steps(path: string): readonly string[] {
  let names = STEPS.get(path)
  if (names === undefined) {
    names = path.split('/').filter((name) => name !== '' && name !== '.')
    if (STEPS.size > 10_000) STEPS.clear()
    STEPS.set(path, names)
  }
  return names
}

function failure(code: string, path: string, tried: string): DiskError {
  return new DiskError(code, path, `${path}: cannot ${tried}: ${code}`)
}
