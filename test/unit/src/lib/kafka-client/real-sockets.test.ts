// Tests the client of a mirror's source against a Weir broker, over real sockets with and without TLS.

import { expect } from 'chai'
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'

import { free } from '../../../../../src/lib/base/free.ts'
import { openKafkaSource } from '../../../../../src/lib/kafka-client/source-client.ts'
import type { MirrorSource } from '../../../../../src/lib/metadata/mirror.ts'
import { systemClock, systemRandom, systemTimers } from '../../../../../src/lib/os/system.ts'
import { systemTcp } from '../../../../../src/lib/os/tcp.ts'
import { recordsOf } from '../../../../../src/lib/records/record.ts'
import { failureOf } from '../../../../support/failures.ts'
import { PLAIN_SOURCE } from '../../../../support/fake-kafka.ts'
import { until } from '../../../../support/ledger.ts'
import { scratch } from '../../../../support/scratch.ts'
import { secureCluster, type SecureCluster } from '../../../../support/secure-cluster.ts'

const PASSWORD = 'correct horse battery'
const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512']
const VALUE = randomBytes(900_000)

describe('source client over real sockets @slow', () => {
  const newDir = scratch('source-client')
  const ports = { clock: systemClock(), timers: systemTimers(), random: systemRandom(), tcp: systemTcp() }
  let secure: SecureCluster

  /** Fetches twice, to show that freeing a frame does not disturb the next read. */
  async function read(settings: Partial<MirrorSource>, host = '127.0.0.1'): Promise<undefined> {
    const secrets = { password: PASSWORD, token: '', key: settings.cert ?? '' }
    const source = openKafkaSource(ports, { name: 'test', source: { ...PLAIN_SOURCE, ...settings }, secrets })
    try {
      const connection = await source.connect(secure.cluster.kafkaBootstrap[0]!.replace('127.0.0.1', host))
      const topics = [{ topic: 'large', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }] }]
      for (let count = 0; count < 2; count++) {
        const { frame, response } = await connection.fetch({ maxWaitMs: 500, minBytes: 1, topics }, { maxVersion: 12 })
        const records = response.responses[0]!.partitions[0]!.records!
        expect(records.buffer === frame.buffer).to.equal(true)
        expect(VALUE.equals([...recordsOf(records, 0)][0]!.value!)).to.equal(true)
        free(frame)
      }
    } finally {
      source.close()
    }
  }
  const errorOf = async (...args: Parameters<typeof read>) => String(await failureOf(read(...args)))

  before(async () => {
    secure = await secureCluster(newDir())
    const weir = await secure.cluster.connect()
    await weir.admin.createTopics([{ name: 'large', partitions: 1, replicationFactor: 1 }])
    await weir.producer().send({ topic: 'large', value: VALUE })
    await weir.admin.setUser('admin', PASSWORD)
    await weir.close()
  })
  after(() => secure.cluster.close())

  it('reads a large response into one frame', () => read({}))

  it('authenticates with a certificate or a password, and verifies the server', async () => {
    await secure.restart({}, { 'tls.client.auth': 'none', 'sasl.enabled.mechanisms': MECHANISMS.join() })
    const tls = { tls: true, ca: readFileSync(secure.ca, 'utf8') }
    const mutual = { ...tls, cert: readFileSync(secure.adminCert, 'utf8') }
    await until(() => read(mutual).catch(String))
    for (const mechanism of MECHANISMS) {
      await read({ ...tls, mechanism, username: 'admin' })
    }
    expect(await errorOf({ ...tls, mechanism: 'SCRAM-SHA-256', username: 'nobody' })).to.include('were rejected')
    expect(await errorOf(mutual, 'localhost')).to.include('localhost. is not')
    await read({ ...mutual, skipHostnameCheck: true }, 'localhost')
    expect(await errorOf({ ...mutual, ca: '', skipHostnameCheck: true })).to.match(/NETWORK_EXCEPTION.*certificate/)
    expect(await errorOf({ ...tls, cert: 'not PEM' })).to.include('TLS error')
  })
})
