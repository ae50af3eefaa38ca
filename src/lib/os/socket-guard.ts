// Protects sockets that change their read buffer (a function as `onread.buffer`) from uncaught exceptions.
//
// Node.js passes the next buffer to its native code as the result of the read callback. That result is lost if the
// callback throws, or any `process.nextTick` callback that runs right after it. In an application that survives
// uncaught exceptions, the socket would then read into the previous buffer, which may already be delivered or freed.

import type { Socket } from 'node:net'

const guarded = new Set<Socket>()

/** Destroys `socket` if an uncaught exception occurs in this event loop iteration. The exception is not handled. */
export function destroyOnUncaughtException(socket: Socket): void {
  if (guarded.size === 0) {
    process.on('uncaughtExceptionMonitor', destroyAll)
    setImmediate(() => {
      process.off('uncaughtExceptionMonitor', destroyAll)
      guarded.clear()
    })
  }
  guarded.add(socket)
}

function destroyAll(): void {
  for (const socket of guarded) socket.destroy(new Error('an uncaught exception interrupted a read'))
}
