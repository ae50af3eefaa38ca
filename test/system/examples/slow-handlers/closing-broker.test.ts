// Runs the examples against a server that stops listening while they connect, as a broker does when it shuts down.

import { once } from 'node:events'
import { createServer } from 'node:http2'
import { setTimeout as sleep } from 'node:timers/promises'

import { noop } from '../../../../src/lib/base/async.ts'
import { PortReservations } from '../../../../src/lib/os/port-reservations.ts'
import { scratch } from '../../../support/scratch.ts'
import { buildExamples, ExampleProcesses, LANGUAGES } from './example-programs.ts'

/** With retries enabled, Python's library hangs after about every second shutdown. */
const SHUTDOWNS = 8

/** Resolves after a client has connected, and has been sent GOAWAY before its call was accepted. */
async function shutDownOnConnection(port: number, signal: AbortSignal): Promise<void> {
  const server = createServer().listen({ port, host: '127.0.0.1', signal })
  server.on('session', (session) => {
    session.on('error', noop).on('stream', (stream) => stream.on('error', noop))
    session.once('remoteSettings', () => {
      server.close()
      session.goaway()
    })
    setTimeout(() => session.destroy(), 200)
  })
  await once(server, 'close')
}

for (const language of LANGUAGES) {
  describe(`the examples in ${language}, with a broker that is closing its listener`, function () {
    this.timeout(600_000)
    const newDir = scratch('closing-broker')

    it('keeps reconnecting when the transparent retry of a stream is refused', async () => {
      const processes = new ExampleProcesses(language, await buildExamples(language), newDir())
      const ports = new PortReservations()
      const finished = new AbortController()
      const port = await ports.reserve()
      let shutdowns = 0
      const serving = (async () => {
        for (; !finished.signal.aborted; shutdowns++) {
          await shutDownOnConnection(port, finished.signal)
          await sleep(200)
        }
      })()
      try {
        const subscriber = processes.start('subscribe', [`127.0.0.1:${port}`, 'group', 'orders'])
        await processes.waitFor(
          `${SHUTDOWNS} reconnections`,
          () => shutdowns >= SHUTDOWNS && subscriber.stderr.split('reconnecting').length > SHUTDOWNS
        )
      } finally {
        processes.killAll()
        finished.abort()
        await serving
        await ports.release()
      }
    })
  })
}
