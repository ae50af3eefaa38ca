// Reserves TCP ports on 127.0.0.1 for nodes that start later, or that restart on the same port.
//
// A port is reserved by binding the UDP port with the same number. The node can still listen on the TCP port, but all
// other reservations on this machine skip it, so clusters in parallel processes can start and restart safely.

import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'

import { weirError } from '../base/error-code.ts'
import { retry } from '../base/retry.ts'

const HOST = '127.0.0.1'
/**
 * Ports are reserved from a range below the ephemeral ports, which start at 32768 on Linux and at 49152 elsewhere.
 * Otherwise an outgoing connection could take a reserved port while its node is not listening.
 */
const PORT_MIN = 12_000
const PORT_MAX = 32_000
const ATTEMPTS_MAX = 1_000

/** A set of reservations, which last until `release` or process exit. They do not keep the process alive. */
export class PortReservations {
  readonly #sockets: Socket[] = []
  readonly #pick: () => number

  constructor(pick = () => PORT_MIN + Math.floor(Math.random() * (PORT_MAX - PORT_MIN))) {
    this.#pick = pick
  }

  /** Reserves a port and returns its number. Rejects with WeirError if no free port is found. */
  reserve(): Promise<number> {
    return retry({ run: () => this.#reservePort(this.#pick()), attemptsMax: ATTEMPTS_MAX }).catch((error: unknown) => {
      throw weirError(
        'NETWORK_EXCEPTION',
        `found no free port from ${PORT_MIN} to ${PORT_MAX} in ${ATTEMPTS_MAX} attempts: ${String(error)}`
      )
    })
  }

  async #reservePort(port: number): Promise<number> {
    // Without `exclusive`, node:cluster workers would share the socket.
    const socket = createSocket('udp4').unref().bind({ address: HOST, port, exclusive: true })
    try {
      await once(socket, 'listening')
      await probe(port)
      this.#sockets.push(socket)
      return port
    } catch (error) {
      socket.close()
      throw error
    }
  }

  async release(): Promise<void> {
    await Promise.all(this.#sockets.splice(0).map((socket) => once(socket.close(), 'close')))
  }
}

export function isPortFree(port: number, host = HOST): Promise<boolean> {
  return probe(port, host).then(
    () => true,
    () => false
  )
}

/** Rejects unless a TCP server can listen on the port. */
async function probe(port: number, host = HOST): Promise<void> {
  // Destroy connections, so that a client of the port's previous owner cannot prevent the server from closing.
  const server = createServer((connection) => {
    connection.destroy()
  })
  await once(server.listen({ host, port, exclusive: true }), 'listening')
  await once(server.close(), 'close')
}
