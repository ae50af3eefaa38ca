// Gives an in-memory disk a page cache that a test can empty, and records the synchronous calls that would have to wait
// for a real disk.

import { deferred } from '../../../../src/lib/base/async.ts'
import type { DiskFile } from '../../../../src/lib/ports.ts'
import type { MemoryDisk } from '../../../../src/testing/memory-disk.ts'
import { promised } from '../../../../src/testing/promised.ts'

const PAGE_BYTES = 4096

function pagesOf(from: number, to: number): number[] {
  const first = Math.floor(from / PAGE_BYTES)
  return from >= to ? [] : Array.from({ length: Math.ceil(to / PAGE_BYTES) - first }, (_, index) => first + index)
}

export class PageCache {
  /** The calls that blocked, each as an operation and a path. */
  readonly blocking: string[] = []
  readonly #pages = new Map<string, Set<number>>()
  readonly #inodes = new Set<string>()
  #resumed: Promise<void> | undefined

  /** Replaces methods of `disk`, so it must not have open files. */
  constructor(disk: MemoryDisk) {
    const openNow = disk.openNow.bind(disk)
    const createNow = disk.createNow.bind(disk)
    const rename = disk.rename.bind(disk)
    const open = (path: string, openFile: () => DiskFile) => {
      this.#inodes.add(path)
      return this.#track(openFile(), path)
    }
    Object.assign(disk, {
      mayBlock: true,
      open: (path: string, { create }: { readonly create: boolean }) =>
        promised(() => open(path, () => openNow(path, create))),
      openNow: (path: string) => {
        if (!this.#inodes.has(path)) this.#block('open', path)
        return open(path, () => openNow(path))
      },
      createNow: (path: string) => open(path, () => createNow(path)),
      rename: async (from: string, to: string) => {
        await rename(from, to)
        this.#pages.set(to, this.#pages.get(from) ?? new Set())
        this.#pages.delete(from)
        this.#inodes.add(to)
      }
    })
  }

  evict(): void {
    this.#inodes.clear()
    for (const pages of this.#pages.values()) pages.clear()
  }

  /** Holds back the asynchronous reads of uncached pages until the returned function is called. */
  pause(): () => void {
    const { promise, resolve } = deferred<void>()
    this.#resumed = promise
    return resolve
  }

  #block(operation: string, path: string): void {
    this.blocking.push(`${operation} ${path}`)
  }

  #track(file: DiskFile, path: string): DiskFile {
    const pages = this.#pages.get(path) ?? new Set()
    this.#pages.set(path, pages)
    const isCached = (from: number, to: number) =>
      pagesOf(from, Math.min(to, file.size())).every((one) => pages.has(one))
    const load = (from: number, to: number) => {
      for (const page of pagesOf(from, Math.min(to, file.size()))) pages.add(page)
    }
    return {
      ...file,
      isCached,
      read: async (into, position) => {
        if (!isCached(position, position + into.length)) await this.#resumed
        load(position, position + into.length)
        return file.read(into, position)
      },
      readNow: (into, position) => {
        if (!isCached(position, position + into.length)) this.#block('read', path)
        load(position, position + into.length)
        return file.readNow(into, position)
      },
      writeNow: (parts, position) => {
        const end = parts.reduce((sum, { length }) => sum + length, position)
        const keepsBefore = position % PAGE_BYTES > 0 && !isCached(position - 1, position)
        const keepsAfter = end % PAGE_BYTES > 0 && !isCached(end, end + 1)
        if (keepsBefore || keepsAfter) this.#block('write', path)
        file.writeNow(parts, position)
        load(position, end)
      }
    }
  }
}
