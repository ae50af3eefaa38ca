// Detects with inotify that a file is opened a second time. Whoever opens it may change it, or read evicted pages back
// from the disk. A modification time would reveal only changes, and only until the next append.

import { openSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'

import { errnoOf } from '../disk-error.ts'
import { IS_SUPPORTED_PLATFORM, O_CLOEXEC, O_NONBLOCK, pathOfDescriptor, type SystemCalls } from './system-calls.ts'

const IN_OPEN = 0x20
const IN_CLOSE = 0x18
const IN_Q_OVERFLOW = 0x4000
/** An event of a watched file has no name, so it consists of four integers: watch, mask, cookie and name length. */
const EVENT_INTEGERS = 4
/** All programs of a user share fs.inotify.max_user_watches, which is 8,192 on older kernels. */
const WATCHES_MAX = 2048

let reservedFd: number | undefined

/**
 * Reserves a low descriptor for inotify. Call it before opening connections. Linux closes the descriptors of a killed
 * process in descending order, and closing inotify takes up to 20 ms, which would otherwise delay failover.
 */
export function reserveWatcherDescriptor(): void {
  try {
    if (IS_SUPPORTED_PLATFORM && isMainThread) reservedFd ??= openSync('/dev/null', 'r')
  } catch (error) {
    if (errnoOf(error) === undefined) throw error
  }
}

export interface OpenWatch {
  readonly id: number
  events: number
  /**
   * The number of other descriptors. inotify merges consecutive identical events, so it can be too low until the last
   * one is closed, or too high (which only causes copies) until the watch is removed.
   */
  opens: number
}

export class OpenWatcher {
  readonly #calls: SystemCalls
  /** It is -1 if inotify is unavailable, in which case `add` fails. */
  readonly #fd: number
  readonly #watches = new Map<number, OpenWatch>()
  readonly #events = new Int32Array(256 * EVENT_INTEGERS)

  constructor(calls: SystemCalls) {
    this.#calls = calls
    this.#fd = calls.inotifyInit(O_CLOEXEC | O_NONBLOCK)
    if (reservedFd === undefined || calls.dup3(this.#fd, reservedFd, O_CLOEXEC) < 0) return
    calls.close(this.#fd)
    this.#fd = reservedFd
  }

  /** Returns the reason if the file cannot be watched. */
  add(fd: number): OpenWatch | string {
    if (this.#fd < 0) return 'inotify is unavailable; check fs.inotify.max_user_instances'
    if (this.#watches.size >= WATCHES_MAX) return `more than ${WATCHES_MAX} segments are in use`
    const id = this.#calls.inotifyAdd(this.#fd, pathOfDescriptor(fd), IN_OPEN | IN_CLOSE)
    if (id < 0) return 'inotify cannot watch the file; check fs.inotify.max_user_watches, and that /proc is mounted'
    if (this.#watches.has(id)) return 'the file is open twice'
    const watch = { id, events: 0, opens: 0 }
    this.#watches.set(id, watch)
    return watch
  }

  remove({ id }: OpenWatch): void {
    this.#watches.delete(id)
    this.#calls.inotifyRemove(this.#fd, id)
    this.poll()
  }

  /** Brings all watches up to date. */
  poll(): void {
    const events = this.#events
    for (let bytes = events.byteLength; bytes === events.byteLength;) {
      bytes = this.#calls.read(this.#fd, events, events.byteLength)
      for (let at = 0; at < bytes / events.BYTES_PER_ELEMENT; at += EVENT_INTEGERS) {
        const mask = events[at + 1]!
        if (mask === IN_Q_OVERFLOW) for (const each of this.#watches.values()) each.events++
        const watch = this.#watches.get(events[at]!)
        if (watch === undefined) continue
        watch.events++
        watch.opens = Math.max(watch.opens + ((mask & IN_CLOSE) === 0 ? 1 : -1), 0)
      }
    }
  }
}
