// Implements the Tcp port with Node.js sockets.

import { ANONYMOUS, userPrincipal } from '../base/principal.ts'
import { isInMemory } from '../base/file-range.ts'
import type { Connection, ConnectionHandlers, TlsMode, Tcp } from '../ports.ts'
import type { Certificates } from './certificates.ts'
import { setReceiveBufferSize } from './receive-buffer.ts'
import { onBorrowedData } from './socket-reads.ts'
import { writeSmall } from './socket-writes.ts'
import { listenForSockets, type Socket } from './sockets.ts'
import { connectTcp } from './tcp-client.ts'
import { verifiedName, type TlsAcceptance } from './tls-server.ts'
import { RangeSender } from './zero-copy/range-sender.ts'
import { IS_SUPPORTED_PLATFORM } from './zero-copy/system-calls.ts'

/** The number of buffered bytes above which `write` returns false. */
const HIGH_WATER_BYTES = 256 * 1024
/** A paused socket keeps reading until it has buffered this much, which the memory budget does not cover. */
const SOCKET_BUFFER_BYTES = 16 * 1024
/** Closing 10,000 sockets at once, as when a load balancer restarts, would make the broker miss its heartbeats. */
const CLOSES_PER_TICK = 200
const FILE_RANGE_BYTES_MIN = 64 * 1024

/** The functions that end the sockets whose peer has closed its side. */
const ended: (() => void)[] = []

function closeEnded(): void {
  for (const end of ended.splice(0, CLOSES_PER_TICK)) end()
  if (ended.length > 0) setImmediate(closeEnded)
}

/** `listeners` has the certificates that replace those of `tls`, by listener name. */
export function systemTcp(tls?: TlsAcceptance, listeners?: ReadonlyMap<string, Certificates>): Tcp {
  return {
    connect: connectTcp,
    listen: async (address, accept, tlsMode, name = '') => {
      const own = tlsFor(tlsMode, tls && { ...tls, certificates: listeners?.get(name) ?? tls.certificates })
      const listener = await listenForSockets(
        address,
        (socket) => {
          const user = verifiedName(socket, own)
          // The TLS handshake succeeds for any trusted certificate, so a certificate without a user name is rejected
          // here.
          if (user === undefined && own?.needsCertificate === true) socket.destroy()
          else connect(socket, user, accept)
        },
        { highWaterMark: SOCKET_BUFFER_BYTES, tls: own }
      )
      return { address: listener.address, close: () => listener.close(0) }
    }
  }
}

function tlsFor(tlsMode: TlsMode | undefined, tls: TlsAcceptance | undefined): TlsAcceptance | undefined {
  if (tlsMode === undefined || tls === undefined) return tls
  return tlsMode === 'plain' ? undefined : { ...tls, allowsPlain: false, needsCertificate: tlsMode === 'mtls' }
}

/** Wraps a socket in a `Connection`. `user` is the user name in the client's certificate, if any. */
function connect(
  socket: Socket,
  user: string | undefined,
  accept: (connection: Connection) => ConnectionHandlers
): void {
  const peer = socket.remoteAddress ?? ''
  const uncork = () => {
    socket.uncork()
  }
  let ranges: RangeSender | undefined
  let isEnding = false
  const end = () => {
    isEnding = true
    if (ranges?.isBusy !== true) socket.end()
  }
  const onRangesSent = (): void => (isEnding ? end() : handlers.drain())
  const handlers = accept({
    principal: userPrincipal(user ?? ANONYMOUS.name, peer),
    hasClientCertificate: user !== undefined,
    peer,
    dialled: socket.localAddress ?? '',
    fileRangeBytesMin: IS_SUPPORTED_PLATFORM && !('encrypted' in socket) ? FILE_RANGE_BYTES_MIN : undefined,
    write: (parts, whenSent, isLast) => {
      if (ranges?.isBusy === true || !parts.every(isInMemory)) {
        ranges ??= new RangeSender(socket, onRangesSent)
        ranges.send(parts, whenSent)
        return false
      }
      const last = parts.length - 1
      if (isLast === true && last === 0) {
        writeSmall(socket, parts[0]!, whenSent)
        return socket.writableLength < HIGH_WATER_BYTES
      }
      socket.cork()
      for (const [index, part] of parts.entries()) {
        socket.write(
          part,
          index < last || whenSent === undefined
            ? undefined
            : (error) => {
                if (!error) whenSent()
              }
        )
      }
      // Uncork on the next tick, so that all responses that were waiting for the same fsync are sent in a single write.
      process.nextTick(uncork)
      // If this returns false, the socket always emits 'drain' later, because its own high-water mark is lower.
      return socket.writableLength < HIGH_WATER_BYTES
    },
    setReceiveBufferSize: (bytes) => setReceiveBufferSize(socket, bytes),
    pause: () => {
      socket.pause()
    },
    resume: () => {
      socket.resume()
    },
    end,
    destroy: () => {
      while (socket.writableCorked > 0) socket.uncork()
      socket.destroy()
    }
  })
  onBorrowedData(socket, (bytes) => {
    handlers.data(bytes)
  })
  socket.allowHalfOpen = true
  socket.once('end', () => {
    if (ended.push(end) === 1) setImmediate(closeEnded)
  })
  socket.on('drain', () => {
    if (ranges?.isBusy !== true) handlers.drain()
  })
  // An error is always followed by 'close', which handles it.
  socket.on('error', () => {
    socket.destroy()
  })
  socket.once('close', () => {
    handlers.close()
  })
}
