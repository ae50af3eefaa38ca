// Wraps a Disk so that an observer sees each asynchronous call. Synchronous calls are not observed: one that hangs also
// stops the heartbeats, so the controller fences the broker.

import type { Disk, DiskFile, FilePages, WriteThroughFile } from '../../../src/lib/ports.ts'

/** Must return a promise with the same outcome as `call`. */
export type WatchCall = <T>(operation: string, path: string, call: Promise<T>) => Promise<T>

/** Until `isServing`, the result denies that it may block, because logs are recovered faster with synchronous calls. */
export function watchedDisk(disk: Disk, watch: WatchCall, isServing: () => boolean): Disk {
  const watchDirect = (file: WriteThroughFile, path: string): WriteThroughFile => ({
    write: (bytes, position) => watch('write', path, file.write(bytes, position)),
    close: () => file.close()
  })
  return {
    get mayBlock() {
      return isServing() && disk.mayBlock
    },
    open: async (path, options) => new WatchedFile(await watch('open', path, disk.open(path, options)), path, watch),
    createNow: (path) => new WatchedFile(disk.createNow(path), path, watch),
    openNow: (path) => new WatchedFile(disk.openNow(path), path, watch),
    list: (dir, hints) => watch('list', dir, disk.list(dir, hints)),
    exists: (path) => watch('stat', path, disk.exists(path)),
    namingRules: (path) => watch('stat', path, disk.namingRules(path)),
    identityOf: (path) => watch('stat', path, disk.identityOf(path)),
    makeDir: (dir) => watch('mkdir', dir, disk.makeDir(dir)),
    rename: (from, to) => watch('rename', from, disk.rename(from, to)),
    // A recursive removal can take any time on a healthy disk.
    remove: (path) => disk.remove(path),
    syncDir: (dir) => watch('sync', dir, disk.syncDir(dir)),
    space: (dir) => watch('statfs', dir, disk.space(dir)),
    openFilesMax: () => disk.openFilesMax(),
    lock: (path) => disk.lock(path),
    ...(disk.createDirect && {
      createDirect: async (path) => {
        const file = await watch('open', path, disk.createDirect!(path))
        return file && watchDirect(file, path)
      }
    }),
    ...(disk.link && { link: (from, to) => watch('link', from, disk.link!(from, to)) }),
    ...(disk.modifiedMs && { modifiedMs: (path) => watch('stat', path, disk.modifiedMs!(path)) }),
    ...(disk.setModifiedMs && { setModifiedMs: (path, ms) => watch('utimes', path, disk.setModifiedMs!(path, ms)) })
  }
}

class WatchedFile implements DiskFile {
  readonly #file: DiskFile
  readonly #path: string
  readonly #watch: WatchCall

  constructor(file: DiskFile, path: string, watch: WatchCall) {
    this.#file = file
    this.#path = path
    this.#watch = watch
  }

  size(): number {
    return this.#file.size()
  }
  read(into: Uint8Array, position: number): Promise<number> {
    return this.#watch('read', this.#path, this.#file.read(into, position))
  }
  readNow(into: Uint8Array, position: number): number {
    return this.#file.readNow(into, position)
  }
  isCached(from: number, to: number): boolean {
    return this.#file.isCached?.(from, to) !== false
  }
  writeNow(parts: readonly Uint8Array[], position: number): void {
    this.#file.writeNow(parts, position)
  }
  sync(): Promise<void> {
    return this.#watch('sync', this.#path, this.#file.sync())
  }
  watchPages(sizeBytes: number): FilePages | undefined {
    return this.#file.watchPages?.(sizeBytes)
  }
  zeroCopyObstacle(): string | undefined {
    return this.#file.zeroCopyObstacle?.()
  }
  truncate(size: number, keepsSentBytes?: boolean): Promise<void> {
    return this.#watch('truncate', this.#path, this.#file.truncate(size, keepsSentBytes))
  }
  close(): Promise<void> {
    return this.#file.close()
  }
}
