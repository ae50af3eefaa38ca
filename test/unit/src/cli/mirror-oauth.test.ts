// Follows OAuth extensions from a client's file, through the cluster's metadata, to the source's socket.

import { expect } from 'chai'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { join } from 'node:path'

import { noop } from '../../../../src/lib/base/async.ts'
import { allCommands } from '../../../../src/cli/command-list.ts'
import { connect } from '../../../../src/client/index.ts'
import { metadata } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import { saslAuthenticate, saslHandshake } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import { PortReservations } from '../../../../src/lib/os/port-reservations.ts'
import { startCluster } from '../../../../src/testing/cluster.ts'
import { FakeKafka } from '../../../support/fake-kafka.ts'
import { until } from '../../../support/ledger.ts'
import { scratch } from '../../../support/scratch.ts'
import { run } from './fake-process.ts'

function relay(kafka: FakeKafka, socket: Socket): void {
  const connection = kafka.tcp.connect(kafka.addressOf(1), {
    open: noop,
    nextBuffer: () => undefined,
    data: (chunk) => void socket.write(chunk),
    close: () => void socket.destroy()
  })
  let unread = Buffer.alloc(0)
  socket.on('error', noop).on('data', (chunk: Buffer) => {
    unread = Buffer.concat([unread, chunk])
    while (unread.length >= 4 && unread.length >= 4 + unread.readInt32BE()) {
      const end = 4 + unread.readInt32BE()
      connection.write([unread.subarray(0, end)])
      unread = unread.subarray(end)
    }
  })
}

describe('a mirror with OAuth extensions @slow', () => {
  const newDir = scratch('mirror-oauth')
  const cleanups: (() => unknown)[] = []
  after(async () => {
    for (const cleanUp of cleanups.toReversed()) await cleanUp()
  })

  it('sends them with every token, and never shows them', async () => {
    const ports = new PortReservations()
    const port = await ports.reserve()
    const kafka = new FakeKafka()
    kafka.on(metadata, () => ({ clusterId: 'source', brokers: [{ nodeId: 1, host: '127.0.0.1', port }], topics: [] }))
    kafka.on(saslHandshake, () => ({ errorCode: 0, mechanisms: [] }))
    kafka.on(saslAuthenticate, () => ({ errorCode: 0, authBytes: new Uint8Array(), sessionLifetimeMs: 0 }))
    const server = createServer((socket) => relay(kafka, socket))
    cleanups.push(
      () => ports.release(),
      () => server.close(),
      () => kafka.disconnect()
    )
    await once(server.listen(port, '127.0.0.1'), 'listening')
    const cluster = await startCluster({ controllers: 1, brokers: 1 })
    cleanups.push(() => cluster.close())
    const mirror = async (...args: string[]) =>
      run(await allCommands(), ['--bootstrap', cluster.bootstrap.join(), 'mirror', ...args], { io: { connect } })
    const file = join(newDir(), 'client.properties')
    writeFileSync(
      file,
      `bootstrap.servers=127.0.0.1:${port}\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n` +
        'sasl.jaas.config=a.Module required oauth.access.token=t extension_cluster=lkc-1 extension_pool=hunter2;'
    )

    const created = await mirror('create', 'm', '--source-config', file)
    const listed = await mirror('list', '--format', 'json')
    expect(listed.out, created.err).to.include('OAUTHBEARER').and.not.include('hunter2')
    const logins = () => kafka.requestsOf(saslAuthenticate).map(({ authBytes }) => Buffer.from(authBytes).toString())
    const before = logins().length
    kafka.disconnect()
    await until(() => (logins().length > before ? undefined : 'the mirror has not reconnected'))
    expect([...new Set(logins())]).to.deep.equal([
      'n,,\u0001auth=Bearer t\u0001cluster=lkc-1\u0001pool=hunter2\u0001\u0001'
    ])
  })
})
