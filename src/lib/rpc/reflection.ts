// The standard reflection service, for tools such as grpcurl. reflection-thread.ts computes the responses.

import { status, type Server, type ServerDuplexStream } from '@grpc/grpc-js'

import { noop, SerialQueue } from '../base/async.ts'
import { asBuffer } from './call-stream.ts'
import type { ErrorResponses } from './call-errors.ts'
import { reflect } from './reflection-thread.ts'

/** Both versions are served, because tools differ in which one they use. */
const METHODS = [
  '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo',
  '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo'
]

type ByteStream = ServerDuplexStream<Buffer, Buffer>

/** Registers the reflection service for `services` (fully qualified names) and the types that they use. */
export function addReflection(
  server: Pick<Server, 'register'>,
  services: readonly string[],
  errors: ErrorResponses
): void {
  for (const path of METHODS) {
    server.register(
      path,
      (stream: ByteStream) => {
        serve(stream, path, services, errors)
      },
      passThrough,
      passThrough,
      'bidi'
    )
  }
}

function passThrough(bytes: Buffer): Buffer {
  return bytes
}

function serve(stream: ByteStream, path: string, services: readonly string[], errors: ErrorResponses): void {
  const boundary = errors.boundary(path, (failure) => {
    stream.emit('error', failure)
  })
  const order = new SerialQueue()
  const respond = async (bytes: Buffer) => {
    const result = await reflect({ services, path, bytes })
    if ('response' in result)
      stream.write(asBuffer(result.response), () => {
        stream.resume()
      })
    else stream.emit('error', malformed(result.malformed))
  }
  // Ignore stream errors, because a client that has disconnected needs no response.
  stream.on('error', noop)
  stream.on('data', (bytes: Buffer) => {
    // A response can be thousands of times larger than its request, so buffer only one at a time.
    stream.pause()
    boundary.spawn(order.run(() => respond(bytes)))
  })
  stream.on('end', () => {
    boundary.spawn(
      order.idle().then(() => {
        stream.end()
      })
    )
  })
}

function malformed(reason: string) {
  return { code: status.INVALID_ARGUMENT, details: `invalid reflection request: ${reason}` }
}
