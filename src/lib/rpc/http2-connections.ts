// Adds what grpc-js lacks to each HTTP/2 connection of a listener: flow control, keepalive and limits.

import type { Http2Server, ServerHttp2Session } from 'node:http2'

import type { MemoryBudget } from '../base/memory/memory-budget.ts'
import { WindowBudget } from '../base/memory/window-budget.ts'
import type { ErrorBoundary } from '../error-boundary.ts'
import type { Socket } from '../os/sockets.ts'
import { BlockedReads } from './blocked-reads.ts'
import { onArrival, SocketInternals } from './call-internals.ts'
import { memoryOf } from './call-memory.ts'
import { peerOf, type ConnectionLimits } from './connection-limits.ts'
import { isHealthMethod } from './health-service.ts'
import { Keepalive } from './keepalive.ts'
import { ReceiveWindows } from './receive-windows.ts'
import { afterInBackground } from './time.ts'

/** Time is counted in ticks, so a client is not blamed for the time in which this process did not run. */
const TICK_MS = 250
/** A connection with more calls in progress is not a health checker, which limits the memory that one can hold. */
const HEALTH_CHECKS_MAX = 4

export interface Http2Dependencies {
  readonly server: Http2Server
  readonly limits: ConnectionLimits
  readonly memory: MemoryBudget | undefined
}

export class Http2Connections {
  readonly #deps: Http2Dependencies
  readonly #windows: WindowBudget
  readonly #ticks = new Set<() => void>()
  #isTickScheduled = false

  constructor(deps: Http2Dependencies) {
    this.#deps = deps
    this.#windows = deps.memory?.windows ?? new WindowBudget()
  }

  accept(socket: Socket, boundary: ErrorBoundary): void {
    const { server } = this.#deps
    const serve = (session: ServerHttp2Session) => {
      this.#serve(session, socket, boundary)
    }
    server.on('session', serve)
    try {
      server.emit('connection', socket)
    } finally {
      server.off('session', serve)
    }
  }

  #serve(session: ServerHttp2Session, socket: Socket, boundary: ErrorBoundary): void {
    const { limits, memory } = this.#deps
    const peer = peerOf(socket)
    const limited = limits.find(peer)
    const internals = new SocketInternals(socket)
    const keepalive = new Keepalive(session, internals)
    const windows = new ReceiveWindows(session, this.#windows, (reason) => {
      limits.close(socket, reason)
    })
    let unauthenticatedCalls = 0
    /** Set once the client is authenticated. */
    let reads: BlockedReads | undefined
    const trust = () => {
      if (session.destroyed) return
      windows.enable()
      reads = new BlockedReads(internals, memory && memoryOf(memory, session, peer), this.#windows.reservationBytes)
    }
    if (limited === undefined) trust()
    else limited.whenAuthenticated(trust)
    session.prependListener('stream', (stream, headers) => {
      const count = windows.track(stream)
      onArrival(stream, (chunk) => {
        if (chunk !== null) count(chunk.length)
        // After a reset without an error code, Node.js would keep the stream until it has been read to its end.
        else if (stream.closed) queueMicrotask(() => stream.destroy())
      })
      if (reads !== undefined) return
      stream.once('close', () => {
        unauthenticatedCalls--
      })
      limited?.called(++unauthenticatedCalls <= HEALTH_CHECKS_MAX && isHealthMethod(headers[':path']))
    })
    const tick = boundary.guard(() => {
      // Destroying the session would close the socket only after the last write, which a frozen client blocks.
      if (!keepalive.tick(TICK_MS)) socket.destroy()
      if (session.destroyed || socket.destroyed) return
      windows.tick(TICK_MS)
      reads?.poll()
    })
    this.#ticks.add(tick)
    socket.once('close', () => {
      this.#ticks.delete(tick)
      reads?.release()
    })
    this.#scheduleTick()
  }

  #scheduleTick(): void {
    if (this.#isTickScheduled || this.#ticks.size === 0) return
    this.#isTickScheduled = true
    afterInBackground(TICK_MS, () => {
      this.#isTickScheduled = false
      for (const tick of this.#ticks) tick()
      this.#scheduleTick()
    })
  }
}
