// A disk that simulates a crash at a chosen modifying operation. That operation fails either before or after it takes
// effect, and every later operation fails too.

import { DiskError, type Disk, type DiskFile, type DiskLock, type DiskSpace } from '../../src/lib/ports.ts'

export interface CrashPoint {
  readonly at: number
  readonly when: 'before' | 'after'
}

export const NEVER: CrashPoint = { at: -1, when: 'before' }

export class CrashingDisk implements Disk {
  readonly #disk: Disk
  readonly #crashPoint: CrashPoint
  readonly #locks: DiskLock[] = []
  readonly #onCrash: () => void
  /**
   * The number of modifying operations so far. Reads are not counted, because a crash during a read leaves the same
   * data on disk as a crash just before the read.
   */
  effects = 0
  hasCrashed = false

  /** `onCrash` is called before the failure is reported to the caller. */
  constructor(disk: Disk, crashPoint: CrashPoint, onCrash: () => void = () => {}) {
    this.#disk = disk
    this.#crashPoint = crashPoint
    this.#onCrash = onCrash
  }

  /** Releases the file locks, as the operating system does when a process exits. */
  async releaseLocks(): Promise<void> {
    for (const lock of this.#locks.splice(0)) await lock.release()
  }

  async open(path: string, options: { readonly create: boolean }): Promise<DiskFile> {
    return this.#file(await this.#modifyAsync(() => this.#disk.open(path, options)))
  }

  openNow(path: string): DiskFile {
    return this.#file(this.#modifySync(() => this.#disk.openNow(path)))
  }
  createNow(path: string): DiskFile {
    return this.#file(this.#modifySync(() => this.#disk.createNow(path)))
  }
  list(dir: string): Promise<readonly string[]> {
    return this.#read(() => this.#disk.list(dir))
  }
  exists(path: string): Promise<boolean> {
    return this.#read(() => this.#disk.exists(path))
  }
  namingRules(path: string): ReturnType<Disk['namingRules']> {
    return this.#read(() => this.#disk.namingRules(path))
  }
  identityOf(path: string): Promise<string | undefined> {
    return this.#read(() => this.#disk.identityOf(path))
  }
  makeDir(dir: string): Promise<void> {
    return this.#modifyAsync(() => this.#disk.makeDir(dir))
  }
  rename(from: string, to: string): Promise<void> {
    return this.#modifyAsync(() => this.#disk.rename(from, to))
  }
  link(from: string, to: string): Promise<void> {
    return this.#modifyAsync(
      () => this.#disk.link?.(from, to) ?? Promise.reject(new DiskError('ENOTSUP', from, 'no hard links'))
    )
  }
  remove(path: string): Promise<void> {
    return this.#modifyAsync(() => this.#disk.remove(path))
  }
  syncDir(dir: string): Promise<void> {
    return this.#modifyAsync(() => this.#disk.syncDir(dir))
  }
  openFilesMax(): number {
    return this.#disk.openFilesMax()
  }
  space(dir: string): Promise<DiskSpace> {
    return this.#read(() => this.#disk.space(dir))
  }

  lock(path: string): Promise<DiskLock> {
    return this.#read(async () => {
      const lock = await this.#disk.lock(path)
      this.#locks.push(lock)
      return lock
    })
  }

  #file(file: DiskFile): DiskFile {
    return {
      size: () => file.size(),
      read: (into, position) => this.#read(() => file.read(into, position)),
      readNow: (into, position) => {
        this.#assertRunning()
        return file.readNow(into, position)
      },
      writeNow: (pieces, position) => {
        this.#modifySync(() => {
          file.writeNow(pieces, position)
        })
      },
      sync: () => this.#modifyAsync(() => file.sync()),
      truncate: (size) => this.#modifyAsync(() => file.truncate(size)),
      close: () => file.close()
    }
  }

  #assertRunning(): void {
    if (this.hasCrashed) throw new DiskError('EIO', '', 'the node has crashed')
  }

  #crashIfDue(when: CrashPoint['when']): void {
    if (!this.hasCrashed && this.effects === this.#crashPoint.at && when === this.#crashPoint.when) {
      this.hasCrashed = true
      this.#onCrash()
    }
    this.#assertRunning()
  }

  #modifySync<T>(effect: () => T): T {
    if (!this.hasCrashed) this.effects++
    this.#crashIfDue('before')
    const result = effect()
    this.#crashIfDue('after')
    return result
  }

  async #modifyAsync<T>(effect: () => Promise<T>): Promise<T> {
    if (!this.hasCrashed) this.effects++
    this.#crashIfDue('before')
    const number = this.effects
    const result = await effect()
    // Use this operation's own number, because other operations may have advanced the counter during the await.
    if (number === this.#crashPoint.at) this.#crashIfDue('after')
    this.#assertRunning()
    return result
  }

  async #read<T>(operation: () => Promise<T>): Promise<T> {
    this.#assertRunning()
    const result = await operation()
    this.#assertRunning()
    return result
  }
}
