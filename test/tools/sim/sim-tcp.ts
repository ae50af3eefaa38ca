// Simulates plain TCP between hosts, for the Kafka listener and its clients.

import { noop } from '../../../src/lib/base/async.ts'
import { ANONYMOUS, userPrincipal, type Principal } from '../../../src/lib/base/principal.ts'
import { isInMemory, type ResponsePart } from '../../../src/lib/base/file-range.ts'
import {
  NetworkError,
  type Connection as Socket,
  type ConnectionHandlers,
  type Tcp,
  type TcpListener
} from '../../../src/lib/ports.ts'
import { crc32c } from '../../../src/lib/records/crc32c.ts'
import { type Connection, ConnectionEnd } from './connection.ts'
import type { ProcessLifetime } from './process-lifetime.ts'
import { findListener } from './tcp-handshake.ts'
import type { SimNetwork } from './sim-network.ts'
import type { SimFile } from './sim-file.ts'
import { beginSend, endSend, type SentBytes } from './sim-pages.ts'

/** Returns the `Tcp` port for one process. */
export function tcpPort(network: SimNetwork, host: string, lifetime: ProcessLifetime): Tcp {
  return {
    listen: (address, accept): Promise<TcpListener> => network.listen(host, lifetime, { address, accept }),
    connect: (address, handlers) => {
      let socket: Socket | undefined
      let isAbandoned = false
      const onConnected = (connected: Socket) => {
        socket = connected
        if (isAbandoned) connected.destroy()
        else handlers.open()
      }
      dialTcp(network, { host, lifetime }, address, {
        data: (bytes) => handlers.data(bytes),
        drain: noop,
        close: () => handlers.close('the connection was closed')
      }).then(onConnected, (error: unknown) => handlers.close((error as Error).message))
      return {
        write: (parts) => void socket!.write(parts),
        destroy: () => {
          isAbandoned = true
          socket?.destroy()
        }
      }
    }
  }
}

/** Connects to a listener. Rejects with NetworkError. */
export function dialTcp(
  network: SimNetwork,
  from: { readonly host: string; readonly lifetime: ProcessLifetime },
  address: string,
  handlers: ConnectionHandlers
): Promise<Socket> {
  const { host, lifetime } = from
  return new Promise((resolve, reject) => {
    findListener(network, { host, lifetime, address, isWaiting: () => true }, (found) => {
      if (typeof found === 'string' || found.accept === undefined) {
        return reject(
          new NetworkError('UNAVAILABLE', typeof found === 'string' ? found : `${address} is not a TCP port`)
        )
      }
      const { accept } = found
      const connection = network.connect(new ConnectionEnd(host, lifetime), found)
      const client = new SimSocket(network, connection, connection.client)
      const server = new SimSocket(network, connection, connection.server)
      client.join(server, handlers)
      connection.send(connection.client, 'accept', address, () => {
        server.join(client, accept(server))
      })
      resolve(client)
    })
  })
}

class SimSocket implements Socket {
  readonly principal: Principal
  readonly peer: string
  readonly dialled: string
  /** It is low because the simulator's batches are small. */
  readonly fileRangeBytesMin = 100
  readonly #network: SimNetwork
  readonly #connection: Connection
  readonly #end: ConnectionEnd
  #handlers: ConnectionHandlers | undefined
  /** Delivers bytes to the peer socket. */
  #deliver: ((bytes: Uint8Array) => void) | undefined
  /** The number of bytes that were written but not yet delivered. */
  #bytesInFlight = 0
  #isBlocked = false
  #isPaused = false
  readonly #held: Uint8Array[] = []

  constructor(network: SimNetwork, connection: Connection, end: ConnectionEnd) {
    this.#network = network
    this.#connection = connection
    this.#end = end
    this.peer = connection.other(end).host
    this.principal = userPrincipal(ANONYMOUS.name, this.peer)
    this.dialled = connection.server.host
  }

  join(other: SimSocket, handlers: ConnectionHandlers): void {
    this.#handlers = handlers
    this.#deliver = (bytes) => {
      other.#receive(bytes)
    }
    this.#end.onClosed = () => {
      handlers.close()
    }
  }

  write(parts: readonly ResponsePart[], whenSent?: () => void): boolean {
    const shared = new Map<SentBytes, SimFile>()
    const pieces = parts.map((part) => {
      if (isInMemory(part)) return part
      const place = part.locate(0, part.length)
      if (place === undefined) return part.read()
      const sent = beginSend(place.handle as SimFile, place.position, part.length)
      shared.set(sent, place.handle as SimFile)
      part.countSent(part.length)
      return sent.bytes
    })
    if (pieces.every((piece) => piece instanceof Uint8Array)) return this.#send(Buffer.concat(pieces), shared, whenSent)
    // The simulated clients wait for each response, so no other write can overtake this one.
    void Promise.all(pieces.map((piece) => Promise.resolve(piece))).then((read) => {
      if (!read.every((piece) => piece !== undefined)) this.destroy()
      else if (this.#send(Buffer.concat(read), shared, whenSent)) this.#handlers!.drain()
    })
    return false
  }

  #send(bytes: Uint8Array, shared: ReadonlyMap<SentBytes, SimFile>, whenSent?: () => void): boolean {
    this.#bytesInFlight += bytes.length
    this.#isBlocked = this.#bytesInFlight > this.#network.highWaterBytes
    this.#connection.send(
      this.#end,
      'tcp',
      '',
      () => {
        this.#soon('sent', () => {
          this.#sent(bytes.length, whenSent)
        })
        for (const [sent, file] of shared) {
          endSend(file, sent)
          if (sent.wasChanged)
            this.#network.world.fail('disk', `${this.#end.host} changed file bytes that were in flight`)
        }
        this.#deliver!(bytes)
      },
      crc32c(bytes)
    )
    return !this.#isBlocked
  }

  #sent(length: number, whenSent?: () => void): void {
    this.#bytesInFlight -= length
    whenSent?.()
    if (!this.#isBlocked || this.#bytesInFlight > this.#network.highWaterBytes) return
    this.#isBlocked = false
    this.#handlers!.drain()
  }

  #receive(bytes: Uint8Array): void {
    if (this.#isPaused) this.#held.push(bytes)
    else this.#handlers!.data(bytes)
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    this.#soon('resume', () => {
      while (!this.#isPaused && this.#held.length > 0) this.#handlers!.data(this.#held.shift()!)
    })
  }

  end(): void {
    this.destroy()
  }

  /** Closes the socket. Data that was already written is still delivered. */
  destroy(): void {
    this.#soon('close', () => {
      this.#connection.close(this.#end, 'connection closed locally')
    })
  }

  #soon(kind: string, run: () => void): void {
    this.#network.world.after(0, this.#end.lifetime, kind, run)
  }
}
