// Runs an application as a host process, which never outlives its broker.

import { isError } from '../../../lib/base/realms.ts'
import { sendToParent, serveParent } from '../../../lib/os/child-program.ts'
import type { Socket } from '../../../lib/os/sockets.ts'
import type { HostMessage } from '../messages.ts'

/** Messages from the broker are trusted, so an application may declare any types for them and for its settings. */
interface HostedServer {
  receive(message: never, socket: Socket | undefined): void
}

/** `start` is called with the settings in the broker's first message. */
export function runHost(
  title: string,
  start: (settings: never, send: (message: object) => void) => HostedServer
): void {
  let server: HostedServer | undefined
  serveParent(title, {
    message: (message, socket) => {
      if (server === undefined) server = start((message as { readonly settings: never }).settings, sendToParent)
      else server.receive(message as never, socket)
    },
    unhandledRejection: (error) => {
      sendToParent(internalErrorMessage(error, ''))
    }
  })
}

export function internalErrorMessage(error: unknown, route: string): HostMessage {
  const stack = isError(error) ? (error.stack ?? error.message) : String(error)
  return { kind: 'internal error', stack, route }
}
