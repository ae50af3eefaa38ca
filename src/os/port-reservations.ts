// Reserves TCP ports on 127.0.0.1 for nodes that start later, or that restart on the same port.
//
// A port is reserved by binding the UDP port of the same number. That does not keep the node from listening, but every
// other reservation on this machine skips the port, so clusters can start and restart in parallel processes.

import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'

import { weirError } from '../base/error-code.ts'

const HOST = '127.0.0.1'
/**
 * The range is below the system's ephemeral ports (from 32768 on Linux, from 49152 elsewhere). Otherwise an outgoing
 * connection could take a port before its node listens, or while it restarts.
 */
const PORT_MIN = 12_000
const PORT_MAX = 32_000
const ATTEMPTS_MAX = 1_000

/** Reservations last until `release` or the end of the process. They do not keep the process running. */
export class PortReservations {
  readonly #sockets: Socket[] = []
  readonly #pick: () => number

  constructor(pick = () => PORT_MIN + Math.floor(Math.random() * (PORT_MAX - PORT_MIN))) {
    this.#pick = pick
  }

  /** Rejects with WeirError if it finds no free port. */
  async reserve(): Promise<number> {
    let lastError: unknown
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const port = this.#pick()
      // `exclusive`, because the workers of node:cluster would share the socket.
      const socket = createSocket('udp4').unref().bind({ address: HOST, port, exclusive: true })
      try {
        await once(socket, 'listening')
        await probe(port)
        this.#sockets.push(socket)
        return port
      } catch (error) {
        socket.close()
        lastError = error
      }
    }
    throw weirError(
      'NETWORK_EXCEPTION',
      `found no free port from ${PORT_MIN} to ${PORT_MAX} in ${ATTEMPTS_MAX} attempts: ${String(lastError)}`
    )
  }

  async release(): Promise<void> {
    await Promise.all(this.#sockets.splice(0).map((socket) => once(socket.close(), 'close')))
  }
}

export function isPortFree(port: number): Promise<boolean> {
  return probe(port).then(
    () => true,
    () => false
  )
}

/** Rejects unless a TCP server can listen on the port. */
async function probe(port: number): Promise<void> {
  // A client that still tries to reach the port's last owner must not keep the server from closing.
  const server = createServer((connection) => {
    connection.destroy()
  })
  await once(server.listen({ host: HOST, port, exclusive: true }), 'listening')
  await once(server.close(), 'close')
}
