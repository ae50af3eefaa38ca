// The broker's end of one schema registry process, to which it hands over the connections that it accepts.

import { ErrorBoundary } from '../../../lib/error-boundary.ts'
import { HostProcess, type HostDependencies } from '../../http/gateway/host-process.ts'
import type { Socket } from '../../../lib/os/sockets.ts'
import type { Timer } from '../../../lib/ports.ts'
import type { GatewayMessage, RegistrySettings, ServerMessage } from '../messages.ts'

/** A process that takes longer than this to accept a connection is stuck. */
export const HANDOVER_MS = 30_000

interface RegistryProcessDependencies extends HostDependencies {
  readonly settings: RegistrySettings
  onRejected(peer: string, reason: string): void
}

interface Connection {
  /** The broker's own descriptor, which is closed once the process has its duplicate. */
  readonly socket: Socket
  readonly watchdog: Timer
  readonly onClose: () => void
}

export class RegistryProcess {
  readonly #deps: RegistryProcessDependencies
  readonly #boundary: ErrorBoundary
  readonly #child: HostProcess<GatewayMessage, ServerMessage>
  readonly #connections = new Map<number, Connection>()
  #lastId = 0
  /** A socket that arrived while the process loads its code would have no error handler. */
  #isReady = false

  constructor(deps: RegistryProcessDependencies) {
    this.#deps = deps
    this.#boundary = new ErrorBoundary(deps, { task: 'schema registry' })
    this.#child = new HostProcess(deps, {
      name: 'schema registry',
      program: 'src/web/registry/server/main.js',
      receive: (message) => {
        this.#receive(message)
      }
    })
    this.#child.send({ kind: 'start', settings: deps.settings })
    deps.logger.info('schema registry process started', { registryPid: this.#child.pid ?? -1 })
  }

  /** `socket` must not have started to read. */
  handOver(socket: Socket, onClose: () => void): void {
    const id = ++this.#lastId
    const watchdog = this.#boundary.after(HANDOVER_MS, () => {
      this.#child.fail(`killed after ${HANDOVER_MS} ms without accepting a connection`)
    })
    this.#connections.set(id, { socket, watchdog, onClose })
    if (this.#isReady) this.#child.send({ kind: 'connection', id }, socket)
  }

  drain(): void {
    this.#child.send({ kind: 'drain' })
  }

  /** Kills the process, which closes all connections. */
  stop(): void {
    this.#child.stop()
    for (const id of this.#connections.keys()) this.#close(id)
  }

  #receive(message: ServerMessage): void {
    switch (message.kind) {
      case 'ready':
        this.#isReady = true
        for (const [id, { socket }] of this.#connections) this.#child.send({ kind: 'connection', id }, socket)
        return
      case 'accepted':
        return this.#endHandover(message.id)
      case 'closed':
        return this.#close(message.id)
      case 'rejected':
        this.#deps.onRejected(message.peer, message.reason)
    }
  }

  #endHandover(id: number): void {
    const connection = this.#connections.get(id)
    if (connection === undefined) return
    this.#boundary.cancel(connection.watchdog)
    connection.socket.destroy()
  }

  #close(id: number): void {
    this.#endHandover(id)
    this.#connections.get(id)?.onClose()
    this.#connections.delete(id)
  }
}
