// Clients that send prepared bytes and read only what the test asks for.

import { once } from 'node:events'
import { connect as connectHttp2, type ClientHttp2Stream } from 'node:http2'
import { connect, type Socket } from 'node:net'

import { parseAddress } from '../../../src/lib/base/address.ts'
import { noop } from '../../../src/lib/base/async.ts'
import { frameHead, frameKind } from '../../../src/lib/rpc/direct-frames.ts'

/** Frames a message for a direct connection, or with kind 0 for HTTP/2. */
export function framed(kind: number, payload: Uint8Array): Buffer {
  return Buffer.concat([frameHead(kind, payload.length), payload])
}

export class RawClients {
  readonly #open: { destroy(): void }[] = []

  async tcp(address: string, parts: readonly Uint8Array[] = []): Promise<Socket> {
    const socket = connect(parseAddress(address)!).on('error', noop)
    this.#open.push(socket)
    await once(socket, 'connect')
    for (const part of parts) socket.write(part)
    return socket
  }

  direct(address: string, path: string): Promise<Socket> {
    return this.tcp(address, [framed(frameKind.open, Buffer.from(`${path} ${address}`))])
  }

  http2(address: string, path: string): ClientHttp2Stream {
    const session = connectHttp2(`http://${address}`).on('error', noop)
    this.#open.push(session)
    const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' }
    return session.request(headers).on('error', noop)
  }

  close(): void {
    for (const connection of this.#open.splice(0)) connection.destroy()
  }
}

/** Resolves with the next Kafka frame, or with undefined if the connection closes first. */
export function nextFrame(socket: Socket): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    let bytes = Buffer.alloc(0)
    socket.once('close', () => resolve(undefined))
    socket.on('data', (chunk: Buffer) => {
      bytes = Buffer.concat([bytes, chunk])
      if (bytes.length >= 4 && bytes.length >= 4 + bytes.readInt32BE()) resolve(bytes.subarray(4))
    })
  })
}
