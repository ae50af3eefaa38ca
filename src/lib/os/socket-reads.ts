// Reads accepted sockets into one shared buffer. By default, Node.js allocates 64 KiB for each read, copies the result to
// a buffer of the right size, and passes it through a stream. Its `onread` option avoids all that, but exists only for
// outgoing connections. This module sets the fields behind that option, and uses the stream if it cannot find them.

import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'

import { free } from '../base/free.ts'

const READ_BYTES = 64 * 1024

let shared: ArrayBuffer | undefined

/**
 * Like `socket.on('data', receive)`, but the bytes are valid only during the call. `receive` must not throw, and must
 * not make an empty write to a TLS socket, which reads again at once.
 */
export function onBorrowedData(socket: Socket, receive: (bytes: Uint8Array) => void): void {
  socket.on('data', (bytes: Buffer) => {
    receive(bytes)
    free(bytes)
  })
  // The caller may be running inside a read of this socket, which must finish with the buffer that it started with.
  setImmediate(shareBuffer, socket, receive)
}

function shareBuffer(socket: Socket, receive: (bytes: Uint8Array) => void): void {
  const handle = Reflect.get(socket, '_handle') as { useUserBuffer?(buffer: Uint8Array): void } | null | undefined
  const fields = Object.getOwnPropertySymbols(socket)
  const bufferField = fields.find(({ description }) => description === 'kBuffer')
  const callbackField = fields.find(({ description }) => description === 'kBufferCb')
  if (handle?.useUserBuffer === undefined || bufferField === undefined || callbackField === undefined) return
  // On Windows, a pending read may own its buffer.
  if (socket.destroyed || process.platform === 'win32') return
  const memory = (shared ??= new ArrayBuffer(READ_BYTES))
  const buffer = new Uint8Array(memory)
  Reflect.set(socket, bufferField, buffer)
  Reflect.set(socket, callbackField, (count: number) => {
    const bytes = new Uint8Array(memory, 0, count)
    if (socket.readableFlowing !== true || socket.readableLength > 0) return socket.push(bytes.slice())
    receive(bytes)
    return true
  })
  // With `onread`, a paused socket would stop reading at once, and so would not notice that its peer has disconnected.
  for (const method of ['pause', 'resume', 'read']) Reflect.set(socket, method, Reflect.get(Duplex.prototype, method))
  handle.useUserBuffer(buffer)
}
