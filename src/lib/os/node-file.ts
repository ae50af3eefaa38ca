// Implements DiskFile with node:fs. Writes and small cached reads are synchronous, because they touch only the page
// cache. Syncs, truncations and other reads run in the thread pool.

import * as fs from 'node:fs'
import { promisify } from 'node:util'

import { assert } from '../base/assert.ts'
import type { DiskFile, FilePages } from '../ports.ts'
import { asDiskError, diskError } from './disk-error.ts'
import { RecentRanges } from './recent-ranges.ts'
import { detachPage } from './zero-copy/detach-page.ts'
import { watchPages, type NodePages } from './zero-copy/node-pages.ts'
import { isResidencyInUse, PageResidency } from './zero-copy/page-residency.ts'

const read = promisify(fs.read)
const fdatasync = promisify(fs.fdatasync)
const ftruncate = promisify(fs.ftruncate)

/** Copying this much from the page cache takes less time than handing the read to the thread pool. */
const SMALL_READ_BYTES = 16 * 1024
/** Smaller files do not cause the native library to be loaded, so that a nearly idle broker does without it. */
const WATCHED_BYTES_MIN = 8 * 1024

export class NodeFile implements DiskFile {
  readonly #fd: number
  readonly #path: string
  readonly #residency: PageResidency
  readonly #recent = new RecentRanges()
  #size: number
  /**
   * The number of calls on this file that are running in the thread pool. `close` must wait for them, because the
   * operating system can reuse the number of a closed descriptor immediately.
   */
  #running = 0
  #onIdle: (() => void) | undefined
  #closed: Promise<void> | undefined
  /** A string is the reason why the pages cannot be watched. */
  #pages: NodePages | string | undefined

  /** Takes ownership of `fd`. `size` is the file's current length in bytes. */
  constructor(fd: number, path: string, size: number) {
    this.#fd = fd
    this.#path = path
    this.#residency = new PageResidency(fd)
    this.#size = size
  }

  size(): number {
    return this.#size
  }

  async read(into: Uint8Array, position: number): Promise<number> {
    const isSmall = into.length <= SMALL_READ_BYTES
    if (isSmall && this.#isCached(position, position + into.length, false)) return this.readNow(into, position)
    let done = 0
    while (done < into.length) {
      const from = done
      const { bytesRead } = await this.#run('read', () =>
        read(this.#fd, into, from, into.length - from, position + from)
      )
      if (bytesRead === 0) break
      done += bytesRead
    }
    this.#recent.add(position, position + done, performance.now())
    return done
  }

  readNow(into: Uint8Array, position: number): number {
    this.#checkOpen('read')
    let done = 0
    try {
      while (done < into.length) {
        const bytesRead = fs.readSync(this.#fd, into, done, into.length - done, position + done)
        if (bytesRead === 0) break
        done += bytesRead
      }
    } catch (error) {
      throw asDiskError(error, this.#path, `read ${into.length} bytes at ${position}`)
    }
    return done
  }

  isCached(from: number, to: number): boolean {
    return this.#isCached(from, to, this.#size >= WATCHED_BYTES_MIN)
  }

  #isCached(from: number, to: number, mayLoadLibrary: boolean): boolean {
    const end = Math.min(to, this.#size)
    if (from >= end || this.#closed !== undefined) return true
    const isResident = mayLoadLibrary || isResidencyInUse() ? this.#residency.isCached(from, end) : undefined
    return isResident ?? this.#recent.has(from, end, performance.now())
  }

  writeNow(parts: readonly Uint8Array[], position: number): void {
    this.#checkOpen('write')
    assert(position >= 0, () => `position must not be negative, got ${position}`)
    let length = 0
    for (const part of parts) length += part.length
    try {
      if (parts.length === 1) writeRest(this.#fd, parts[0]!, 0, position)
      else if (length > 0) writeAll(this.#fd, parts, position)
    } catch (error) {
      throw asDiskError(error, this.#path, `write ${length} bytes at ${position}`)
    }
    if (length === 0) return
    this.#size = Math.max(this.#size, position + length)
    if (!isResidencyInUse()) this.#recent.add(position, position + length, performance.now())
  }

  async sync(): Promise<void> {
    await this.#run('sync', () => fdatasync(this.#fd))
  }

  watchPages(sizeBytes: number): FilePages | undefined {
    if (sizeBytes < WATCHED_BYTES_MIN || this.#closed !== undefined) return undefined
    try {
      this.#pages ??= watchPages(this.#fd, this.#path, this.#residency)
      return typeof this.#pages === 'string' ? undefined : this.#pages
    } catch (error) {
      throw asDiskError(error, this.#path, 'look up')
    }
  }

  zeroCopyObstacle(): string | undefined {
    return typeof this.#pages === 'object' ? this.#pages.obstacle : this.#pages
  }

  async truncate(size: number, keepsSentBytes = false): Promise<void> {
    await this.#run(`truncate to ${size} bytes`, async () => {
      if (keepsSentBytes) await detachPage(this.#fd, size)
      await ftruncate(this.#fd, size)
    })
    this.#size = size
  }

  /** Closes the descriptor as soon as no calls are in progress. Calling it again has no effect. */
  close(): Promise<void> {
    this.#closed ??= this.#close()
    return this.#closed
  }

  async #close(): Promise<void> {
    if (typeof this.#pages === 'object') this.#pages.close()
    this.#residency.unmap()
    if (this.#running > 0)
      await new Promise<void>((resolve) => {
        this.#onIdle = resolve
      })
    try {
      fs.closeSync(this.#fd)
    } catch (error) {
      throw asDiskError(error, this.#path, 'close')
    }
  }

  async #run<T>(operation: string, call: () => Promise<T>): Promise<T> {
    this.#checkOpen(operation)
    this.#running++
    try {
      return await call()
    } catch (error) {
      throw asDiskError(error, this.#path, operation)
    } finally {
      if (--this.#running === 0) this.#onIdle?.()
    }
  }

  #checkOpen(operation: string): void {
    if (this.#closed !== undefined) throw diskError('EBADF', this.#path, `${operation}: this handle is closed`)
  }
}

function writeAll(fd: number, parts: readonly Uint8Array[], position: number): void {
  let written = fs.writevSync(fd, parts, position)
  let at = position
  for (const part of parts) {
    const done = Math.min(part.length, written)
    written -= done
    if (done < part.length) writeRest(fd, part, done, at + done)
    at += part.length
  }
}

function writeRest(fd: number, part: Uint8Array, from: number, position: number): void {
  let done = from
  let at = position
  while (done < part.length) {
    const written = fs.writeSync(fd, part, done, part.length - done, at)
    done += written
    at += written
  }
}
