// The Tcp port over Node's sockets.

import { ANONYMOUS, userPrincipal } from '../base/principal.ts'
import type { Connection, ConnectionHandlers, Protection, Tcp } from '../ports.ts'
import { listenForSockets, type Socket } from './sockets.ts'
import { verifiedName, type TlsAcceptance } from './tls-server.ts'

/** Size of the unsent data above which `write` returns false, bytes. */
const HIGH_WATER_BYTES = 256 * 1024

export function systemTcp(tls?: TlsAcceptance): Tcp {
  return {
    listen: async (address, accept, protection) => {
      const listener = await listenForSockets(address, (socket) => { connect(socket, accept) },
        { highWaterMark: HIGH_WATER_BYTES, tls: tlsFor(protection, tls) })
      return { address: listener.address, close: () => listener.close(0) }
    }
  }
}

function tlsFor(protection: Protection | undefined, tls: TlsAcceptance | undefined): TlsAcceptance | undefined {
  if (protection === undefined || tls === undefined) return tls
  return protection === 'plain' ? undefined
    : { ...tls, allowsPlain: false, needsCertificate: protection === 'certified' }
}

function connect(socket: Socket, accept: (connection: Connection) => ConnectionHandlers): void {
  const certificate = verifiedName(socket)
  const peer = socket.remoteAddress ?? ''
  const uncork = () => { socket.uncork() }
  const handlers = accept({
    principal: userPrincipal(certificate === undefined || certificate === '' ? ANONYMOUS.name : certificate, peer),
    isCertified: certificate !== undefined, peer,
    dialled: socket.localAddress ?? '',
    write: (parts, whenSent) => {
      const last = parts.length - 1
      socket.cork()
      for (const [index, part] of parts.entries()) {
        socket.write(part, index < last || whenSent === undefined ? undefined : (error) => { if (!error) whenSent() })
      }
      // The responses that one flush sets free leave with one write.
      process.nextTick(uncork)
      // 'drain' follows: sockets with TLS ask for it at a smaller size.
      return socket.writableLength < HIGH_WATER_BYTES
    },
    pause: () => { socket.pause() },
    resume: () => { socket.resume() },
    end: () => { socket.end() },
    destroy: () => {
      while (socket.writableCorked > 0) socket.uncork()
      socket.destroy()
    }
  })
  socket.on('data', (bytes: Buffer) => { handlers.data(bytes) })
  socket.on('drain', () => { handlers.drain() })
  // 'close' always follows, and is handled there.
  socket.on('error', () => { socket.destroy() })
  socket.once('close', () => { handlers.close() })
}
