// The entry point of the console process, which a broker starts at the first request for /console/.

import { lowerProcessPriority } from '../../os/child-program.ts'
import type { GatewayMessage, ServerMessage } from '../messages.ts'
import { createApp } from './app.ts'
import { ConsoleServer } from './console-server.ts'

function send(message: ServerMessage): void {
  if (process.connected) process.send?.(message)
}

let server: ConsoleServer | undefined
lowerProcessPriority()
process.title = 'weir console'
process.on('message', (message: GatewayMessage) => {
  if (message.kind === 'start') server = new ConsoleServer(createApp(), message.settings, send)
  else server?.receive(message)
})
process.on('disconnect', () => {
  process.exit()
})
process.on('unhandledRejection', (error) => {
  server?.reportInternalError(error, '')
})
// A signal to the whole process group must not end the console while the broker is still draining.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {})
