// Forwards loopback ports to a container, as a container engine does for published ports. Each argument has the form
// PORT:HOST:TARGET_PORT.

import { connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'

import { noop } from '../../../../src/lib/base/async.ts'

for (const mapping of process.argv.slice(2)) {
  const [port, host, targetPort] = mapping.split(':')
  createServer((client) => {
    pipeline(client, connect(Number(targetPort), host), client, noop)
  }).listen(Number(port), '127.0.0.1')
}
