// Runs an application as a host process, which never outlives its broker.

import type { Socket } from '../../os/sockets.ts'
import type { HostMessage } from '../messages.ts'

interface HostedServer<In> {
  receive(message: In, socket: Socket | undefined): void
}

/** `start` is called with the settings in the broker's first message. */
export function runHost<Settings, In>(
  title: string,
  start: (settings: Settings, send: (message: object) => void) => HostedServer<In>
): void {
  let server: HostedServer<In> | undefined
  process.title = title
  process.on('message', (message, socket) => {
    if (server === undefined) server = start((message as { readonly settings: Settings }).settings, sendToBroker)
    else server.receive(message as In, socket as Socket | undefined)
  })
  process.on('disconnect', () => {
    process.exit()
  })
  process.on('unhandledRejection', (error) => {
    sendToBroker(internalErrorMessage(error, ''))
  })
  // A signal to the whole process group must not end this process while the broker is still draining.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {})
}

export function internalErrorMessage(error: unknown, route: string): HostMessage {
  const stack = error instanceof Error ? (error.stack ?? error.message) : String(error)
  return { kind: 'internal error', stack, route }
}

function sendToBroker(message: object): void {
  if (process.connected) process.send?.(message)
}
