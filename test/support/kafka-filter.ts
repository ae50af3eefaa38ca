// A TcpProxy filter that splits a connection into Kafka requests and responses, so tests can inspect, modify or drop
// them.

import { parseAddress } from '../../src/lib/base/address.ts'
import { ByteReader } from '../../src/lib/base/bytes.ts'
import { readRequest, readRequestHeader, type Api, type RequestHeader } from '../../src/lib/kafka/api.ts'
import type { Received, Shape } from '../../src/lib/kafka/schema.ts'
import type { ConnectionFilter } from './tcp-proxy.ts'

const LENGTH_BYTES = 4

/**
 * Hooks receive each frame without its length prefix. A hook may modify the frame in place, or return false to drop it.
 */
export interface KafkaHooks {
  /** The name of the broker in error messages. */
  readonly broker?: string
  readonly onRequest?: (header: RequestHeader, frame: Buffer) => boolean
  readonly onResponse?: (request: RequestHeader, frame: Buffer) => boolean
}

export function kafkaFilter({ broker = 'the broker', onRequest, onResponse }: KafkaHooks): ConnectionFilter {
  // Responses arrive in request order, but correlation ids need not be unique: the Java consumer's heartbeat thread and
  // application thread increment the same counter without a lock.
  const unanswered: RequestHeader[] = []
  return {
    fromClient: frameFilter((frame) => {
      const header = readRequestHeader(new ByteReader(frame))
      const isForwarded = onRequest?.(header, frame) ?? true
      if (isForwarded) unanswered.push(header)
      return isForwarded
    }),
    fromServer: frameFilter((frame) => {
      const id = frame.readInt32BE()
      const index = unanswered.findIndex(({ correlationId }) => correlationId === id)
      if (index < 0) {
        const expected = unanswered.map(({ apiKey, correlationId }) => `${correlationId} (API key ${apiKey})`)
        throw new Error(
          `${broker} sent a response with the unknown correlation id ${id}; ` +
            `the client is waiting for [${expected.join(', ')}]`
        )
      }
      // Earlier requests, such as a Produce request with acks=0, get no response.
      const request = unanswered.splice(0, index + 1)[index]!
      return onResponse?.(request, frame) ?? true
    })
  }
}

export function decodeRequest<Req extends Shape>(api: Api<Req>, frame: Buffer): Received<Req> {
  const reader = new ByteReader(frame)
  return readRequest(api, readRequestHeader(reader).version, reader)
}

/**
 * Replaces a broker's address in a response, so that the client keeps connecting through the proxy. This works because
 * every response encodes an address as a host name and then an int32 port. The host names in `from` and `to` must have
 * the same length.
 */
export function replaceAddress(frame: Buffer, from: string, to: string): void {
  const old = encodeAddress(from)
  const replacement = encodeAddress(to)
  for (let at = frame.indexOf(old); at >= 0; at = frame.indexOf(old, at + old.length)) replacement.copy(frame, at)
}

function encodeAddress(address: string): Buffer {
  const { host, port } = parseAddress(address)!
  const bytes = Buffer.alloc(host.length + 4, host)
  bytes.writeInt32BE(port, host.length)
  return bytes
}

/**
 * Creates a filter for a byte stream. Each call to the filter takes the next chunk of the stream, and returns the
 * complete frames for which `keeps` is true.
 */
function frameFilter(keeps: (frame: Buffer) => boolean): (bytes: Buffer) => Buffer {
  let rest = Buffer.alloc(0)
  return (bytes) => {
    const kept: Buffer[] = []
    rest = Buffer.concat([rest, bytes])
    while (rest.length >= LENGTH_BYTES && rest.length >= LENGTH_BYTES + rest.readInt32BE()) {
      const frame = rest.subarray(0, LENGTH_BYTES + rest.readInt32BE())
      rest = rest.subarray(frame.length)
      if (keeps(frame.subarray(LENGTH_BYTES))) kept.push(frame)
    }
    return Buffer.concat(kept)
  }
}
