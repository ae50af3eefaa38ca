// Tests the gRPC calls that a mirror sends through the Kafka listener. permissions.test.ts covers each method's ACL.

import { readFileSync } from 'node:fs'

import { expect } from 'chai'

import { TUNNELED_METHODS } from '../../../../broker/wiring/tunneled-methods.ts'
import { errorName } from '../../../../src/lib/base/error-code.ts'
import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile, type Weir } from '../../../../src/client/index.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { openKafkaSource } from '../../../../src/lib/kafka-client/source-client.ts'
import { apiVersions, metadata } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import { tunnel, TUNNEL_REQUEST_BYTES_MAX } from '../../../../src/lib/kafka/messages/tunnel-messages.ts'
import { systemClock, systemRandom, systemTimers } from '../../../../src/lib/os/system.ts'
import { systemTcp } from '../../../../src/lib/os/tcp.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { failureOf } from '../../../support/failures.ts'
import { PLAIN_SOURCE } from '../../../support/fake-kafka.ts'
import type { KafkaClient } from '../../../support/kafka-client.ts'
import { until } from '../../../support/ledger.ts'
import { scratch } from '../../../support/scratch.ts'
import { METHODS, PASSWORD, RequestSender, SETTINGS } from '../../../unit/src/lib/access/callers.ts'

const NO_BYTES = new Uint8Array(0)
const { describeAcls } = methods.admin
const { listSubjects } = methods.schemas
const ALL_SUBJECTS = listSubjects.decodeRequest(NO_BYTES)

describe('gRPC calls through the Kafka listener @slow', () => {
  const newDir = scratch('tunnel')
  const sources: KafkaSource[] = []
  let cluster: LocalCluster
  let weir: Weir
  let client: KafkaClient

  before(async () => {
    cluster = await LocalCluster.start({
      controllers: 1,
      brokers: 2,
      port: 'free',
      data: newDir(),
      secure: true,
      schemaRegistry: true,
      logLevel: 'error',
      brokerConfig: SETTINGS,
      controllerConfig: SETTINGS
    })
    weir = await connect(readClientFile(cluster.clientFile!))
    for (const subject of ['orders-value', 'secret-value']) await weir.schemas.register(subject, { schema: '"string"' })
    const onCluster = { operation: 'ALL', resourceType: 'CLUSTER', resourceName: 'kafka-cluster' }
    const onOrders = { operation: 'READ', resourceType: 'SUBJECT', resourceName: 'orders-value' }
    await weir.admin.addAcls(
      [onCluster, onOrders].flatMap((acl) => [
        { ...acl, principal: 'User:local', host: '127.0.0.1' },
        { ...acl, principal: 'User:remote', host: '127.0.0.2' }
      ])
    )
    for (const user of ['local', 'remote']) await weir.admin.setUser(user, PASSWORD)
    client = await new RequestSender(cluster).connectKafka('local')
  })
  after(async () => {
    for (const source of sources) source.close()
    client.close()
    await weir.close()
    await cluster.close()
  })

  function open(username: string): KafkaSource {
    const ca = readFileSync(readClientFile(cluster.clientFile!).tls!.ca!, 'utf8')
    const source = openKafkaSource(
      { clock: systemClock(), timers: systemTimers(), random: systemRandom(), tcp: systemTcp() },
      {
        name: 'test',
        source: { ...PLAIN_SOURCE, addresses: cluster.kafkaBootstrap, tls: true, ca, mechanism: 'PLAIN', username },
        secrets: { password: PASSWORD, token: '', key: '' }
      }
    )
    sources.push(source)
    return source
  }

  const errorOf = async (method: string, message: Uint8Array = NO_BYTES) =>
    errorName((await client.send(tunnel, 0, { method, timeoutMs: 10_000, message })).errorCode)

  it('runs a call with the user and the host of the connection, on any broker', async () => {
    const local = open('local')
    const remote = open('remote')
    await until(async () => ((await local.isWeir()) ? undefined : 'the feature level is not finalized'))
    for (const id of ['any' as const, ...(await local.metadata([])).brokers.keys()]) {
      expect((await local.call(id, listSubjects, ALL_SUBJECTS)).subjects).to.deep.equal(['orders-value'])
      expect((await remote.call(id, listSubjects, ALL_SUBJECTS)).subjects).to.deep.equal([])
      expect((await local.call(id, describeAcls, { filter: null })).acls).to.have.length(4)
      const denial = await failureOf(remote.call(id, describeAcls, { filter: null }))
      expect(denial).to.include({ name: 'CLUSTER_AUTHORIZATION_FAILED' })
    }
  })

  it('serves no method outside its list, whatever the user may do', async () => {
    const others = [...METHODS.values()].filter((method) => !TUNNELED_METHODS.includes(method))
    for (const path of [...others.map((method) => method.path), '', 'x'.repeat(30_000)]) {
      expect(await errorOf(path), path.slice(0, 100)).to.equal('UNSUPPORTED_VERSION')
    }
  })

  it('rejects a malformed or oversized message, and keeps the connection', async () => {
    expect(await errorOf(describeAcls.path, Uint8Array.of(0x0a, 0x7f))).to.equal('INVALID_REQUEST')
    expect(await errorOf(describeAcls.path, Buffer.alloc(100_000, 0xff))).to.equal('INVALID_REQUEST')
    expect(await errorOf(describeAcls.path, Buffer.alloc(TUNNEL_REQUEST_BYTES_MAX + 1))).to.equal('MESSAGE_TOO_LARGE')
    expect(await errorOf(describeAcls.path)).to.equal('NONE')
  })

  it('is invisible to Kafka clients', async () => {
    const { apiKeys } = await client.send(apiVersions, 0, {})
    expect(apiKeys.map(({ apiKey }) => apiKey)).to.not.include(tunnel.key)
    expect((await client.send(metadata, 12, { topics: [] })).hasTunnel).to.equal(undefined)
  })
})
