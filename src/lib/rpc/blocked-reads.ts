// Reads from an HTTP/2 connection whose write is blocked, which only recent releases of Node.js do by themselves.
//
// A Node.js client does not read in that state either, so the two would deadlock if both sent more than the kernel
// buffers. A proxy that has stopped reading responses may also still forward the client's heartbeats. Node.js delivers
// one DATA frame of each such read, and keeps the rest until the write completes.

import type { ClientMemory } from '../base/memory/client-memory.ts'
import type { Lease } from '../base/memory/memory-pool.ts'
import type { SocketInternals } from './call-internals.ts'
import { TIMERS } from './time.ts'

export class BlockedReads {
  readonly #socket: SocketInternals
  readonly #memory: ClientMemory | undefined
  readonly #bytesMax: number
  /** The socket's counters when the current write was first found blocked. */
  #start: { readonly writtenBytes: number; readonly readBytes: number } | undefined
  #lease: Lease | undefined
  #isReading = false
  /** True once Node.js was seen to stop reading. A release that does not would also never resume after `stopReading`. */
  #isNeeded = false

  /** Reading stops after `bytesMax` during one write, or while `memory` is short. */
  constructor(socket: SocketInternals, memory: ClientMemory | undefined, bytesMax: number) {
    this.#socket = socket
    this.#memory = memory
    this.#bytesMax = bytesMax
  }

  /** Reads what has arrived, if a write is blocked. */
  poll(): void {
    if (this.#isReading || !this.#canRead()) return
    const before = this.#socket.readBytes
    if (!this.#socket.startReading()) return
    this.#isNeeded = true
    this.#isReading = true
    // The event loop polls once in between, and reads at most 2 MiB.
    TIMERS.soon(() => {
      this.#isReading = false
      // If the write has completed, Node.js has resumed reading by itself.
      if (this.#socket.unsentBytes > 0) this.#socket.stopReading()
      if (this.#socket.readBytes > before) this.poll()
    })
  }

  release(): void {
    this.#lease?.release()
    this.#lease = undefined
    this.#start = undefined
  }

  /** Leases memory for what has been read so far, and returns true if more may follow. */
  #canRead(): boolean {
    const socket = this.#socket
    if (socket.unsentBytes === 0) {
      this.release()
      return false
    }
    // A write over TLS can block again after it seemed complete, and reading is then still on.
    if (this.#isNeeded) socket.stopReading()
    const { readBytes, writtenBytes } = socket
    if (!this.#isNeeded || this.#start?.writtenBytes !== writtenBytes) {
      this.release()
      this.#start = { readBytes, writtenBytes }
    }
    const bytes = readBytes - this.#start.readBytes
    if (bytes > (this.#lease?.bytes ?? 0)) {
      this.#lease?.release()
      this.#lease = this.#memory?.holdRequest(bytes)
    }
    const account = this.#lease?.account
    return bytes < this.#bytesMax && (account === undefined || account.pool.hasRoom(account, 0))
  }
}
