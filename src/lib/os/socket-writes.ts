// Writes small messages straight to a socket's descriptor. Passing them through the stream costs about as much CPU time
// as the system call.

import { writeSync } from 'node:fs'
import type { Socket } from 'node:net'

/** Other runtimes emulate Node.js sockets, and their descriptors may not be those of the operating system. */
const HAS_DESCRIPTORS = !('bun' in process.versions || 'deno' in process.versions)

/** Like `socket.write`. `whenSent` is called later, once the operating system has accepted all bytes, or never. */
export function writeSmall(socket: Socket, bytes: Uint8Array, whenSent?: () => void): void {
  const count = tryWrite(socket, bytes)
  if (count < bytes.length) {
    socket.write(count === 0 ? bytes : bytes.subarray(count), (error) => {
      if (!error) whenSent?.()
    })
  } else if (whenSent !== undefined) process.nextTick(whenSent)
}

/** Returns the number of bytes that were written. It never blocks, and never overtakes bytes in the stream. */
function tryWrite(socket: Socket, bytes: Uint8Array): number {
  if (!HAS_DESCRIPTORS || 'encrypted' in socket || socket.connecting || !socket.writable) return 0
  const { _handle: handle } = socket as { _handle?: { fd?: number } | null }
  const fd = handle?.fd ?? -1
  if (fd < 0 || socket.writableLength > 0) return 0
  try {
    return writeSync(fd, bytes)
  } catch (error) {
    // The send buffer is full or the connection is broken. The stream handles both.
    if ((error as NodeJS.ErrnoException).syscall !== 'write') throw error
    return 0
  }
}
