// Injects an internal error at each kind of error boundary in a running cluster. The error must be counted once and
// must fail only the affected operation. The nodes must keep serving other clients.

import type { Metadata } from '@grpc/grpc-js'
import { expect } from 'chai'

import { CoordinatorRuntime } from '../../../broker/coordinator/runtime.ts'
import { GroupShard } from '../../../broker/group/group-shard.ts'
import { MemberSessions } from '../../../broker/group/member-sessions.ts'
import { PartitionHandover } from '../../../broker/group/stream/partition-handover.ts'
import { FrameReader } from '../../../broker/listener/kafka/frame-reader.ts'
import { Segment } from '../../../broker/log/segment/segment.ts'
import { BatchRecompression } from '../../../broker/replica/produce/batch-recompression.ts'
import { PartitionLeader } from '../../../broker/replica/partition-leader.ts'
import { RecordDecoder } from '../../../broker/replica/fetch/record-decoder.ts'
import { TransactionShard } from '../../../broker/transaction/transaction-shard.ts'
import { ActiveController } from '../../../controller/active-controller.ts'
import { BrokerSessions } from '../../../controller/failover/broker-sessions.ts'
import { AssertionError } from '../../../src/lib/base/assert.ts'
import { deferred } from '../../../src/lib/base/async.ts'
import { errorName } from '../../../src/lib/base/error-code.ts'
import type { Weir } from '../../../src/client/index.ts'
import { apiVersions } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { describeGroups, joinGroup } from '../../../src/lib/kafka/messages/group-messages.ts'
import { FAIL_FAST_VARIABLE } from '../../../src/lib/observe/internal-errors.ts'
import { createMetrics } from '../../../src/lib/observe/metrics.ts'
import type { Method, Metrics, Peer } from '../../../src/lib/ports.ts'
import { isControl } from '../../../src/lib/records/batch.ts'
import { DirectConnection } from '../../../src/lib/rpc/direct-connection.ts'
import { grpcNetwork } from '../../../src/lib/rpc/grpc-network.ts'
import { IncomingCall } from '../../../src/lib/rpc/incoming-call.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { failureOf } from '../../support/failures.ts'
import { injectBug, replaceMethod, restoreMethods } from '../../support/injected-bugs.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'

const TIMEOUT_MS = 10_000

describe('an internal error', () => {
  let cluster: Cluster
  let weir: Weir
  let peer: Peer
  let kafka: KafkaClient
  let counted = 0
  let bystanderTopics = 0

  before(async () => {
    const failFast = process.env[FAIL_FAST_VARIABLE]
    process.env[FAIL_FAST_VARIABLE] = '0'
    cluster = await startCluster({
      controllers: 1,
      brokers: 1,
      topics: [{ name: 't' }],
      brokerConfig: { 'offsets.topic.num.partitions': '2' }
    })
    process.env[FAIL_FAST_VARIABLE] = failFast
    weir = await cluster.connect()
    peer = grpcNetwork().dial(cluster.bootstrap[0]!)
    await expectService()
  })
  after(async () => {
    peer.close()
    await cluster.close()
  })

  beforeEach(async () => {
    counted = 0
    replaceMethod(Object.getPrototypeOf(createMetrics()) as Metrics, 'count', (count, name) => {
      if (name === 'weir_internal_errors_total') counted++
      return count()
    })
    kafka = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
  })
  afterEach(() => {
    restoreMethods()
    kafka.close()
  })

  /** Checks that an unrelated client can still create a topic, produce in a transaction and consume in a group. */
  async function expectService(): Promise<void> {
    const topic = `bystander-${++bystanderTopics}`
    await weir.admin.createTopic({ name: topic, partitions: 1 })
    const producer = weir.producer({ transactionalId: topic })
    await producer.transaction(async (transaction) => {
      await transaction.send({ topic, value: 'served' })
    })
    await producer.close()
    const consumer = weir.consumer({ topics: [topic], group: topic, isolation: 'read_committed' })
    for await (const { value } of consumer) {
      expect(Buffer.from(value!).toString()).to.equal('served')
      break
    }
    await consumer.close()
  }

  async function expectContained(errors = 1): Promise<void> {
    await until(() => Promise.resolve(counted >= errors ? undefined : `${counted} errors were counted`))
    await expectService()
    expect([...cluster.brokers, ...cluster.controllers].map(({ state }) => state)).to.deep.equal(['running', 'running'])
    expect(counted).to.equal(errors)
  }

  /** Resolves with the error that closes the stream. */
  function closed<Req>(method: Method<Req, unknown>, ...messages: readonly NoInfer<Req>[]): Promise<string> {
    const closeError = deferred<string>()
    const stream = peer.open(method)
    stream.handle({
      message: () => undefined,
      close: (error) => {
        closeError.resolve(String(error))
      }
    })
    for (const message of messages) stream.send(message)
    return closeError.promise
  }

  async function produce(topic: string, value = 'v'): Promise<string> {
    const { partitions } = await peer.call(
      methods.data.produce,
      {
        acks: -1,
        timeoutMs: TIMEOUT_MS,
        partitions: [
          { topic, partition: 0, records: { compression: '', records: [{ value: Buffer.from(value), headers: [] }] } }
        ]
      } as never,
      TIMEOUT_MS
    )
    return partitions[0]!.status!.name
  }

  it('in a request to the controller fails that request', async () => {
    injectBug(ActiveController.prototype, 'submit', { when: ({ kind }) => kind === 'createTopics' })
    expect(await failureOf(weir.admin.createTopic({ name: 'never' }))).to.include({ name: 'UNKNOWN_SERVER_ERROR' })
    await expectContained()
  })

  it("in a broker's status request appears as a problem in the health report", async () => {
    injectBug(CoordinatorRuntime.prototype, 'countUnavailable')
    const { problems } = await weir.admin.describeHealth()
    expect(problems.map(({ code }) => code)).to.deep.equal(['broker-unreachable'])
    expect(problems[0]!.message).to.contain('UNKNOWN_SERVER_ERROR')
    await expectContained()
  })

  it('in a controller timer skips only that run of the timer', async () => {
    injectBug(BrokerSessions.prototype, 'fullFor')
    await expectContained()
  })

  it('in a Kafka request fails that request, and the connection stays open', async () => {
    injectBug(GroupShard.prototype, 'describe')
    const { groups } = await kafka.send(describeGroups, 5, { groups: ['g'], includeAuthorizedOperations: false })
    expect(errorName(groups[0]!.errorCode)).to.equal('UNKNOWN_SERVER_ERROR')
    expect(await kafka.send(apiVersions, 0, {})).to.include({ errorCode: 0 })
    await expectContained()
  })

  it('in the transport of a gRPC call or a direct connection closes that call or connection', async () => {
    const isOurs = (metadata: Metadata) => metadata.get('authorization')[0] === 'injected'
    injectBug(IncomingCall.prototype, 'readAuthorization', { when: isOurs })
    const marked = grpcNetwork({ tls: { dial: undefined, authorization: () => 'injected' } }).dial(peer.address)
    expect(await failureOf(marked.call(methods.data.getMetadata, { topics: [] }, TIMEOUT_MS))).to.include({
      name: 'UNKNOWN_SERVER_ERROR'
    })
    marked.close()
    injectBug(DirectConnection.prototype, 'hold')
    expect(await closed(methods.data.produceStream)).to.be.a('string')
    await expectContained(2)
  })

  it('in a Kafka connection closes that connection', async () => {
    injectBug(FrameReader.prototype, 'push')
    kafka.write(new Uint8Array(4))
    await kafka.closed
    await expectContained()
  })

  it('in a promise that a produce request started fails that request', async () => {
    await weir.admin.createTopic({ name: 'gzip', configs: { 'compression.type': 'gzip' } })
    await cluster.leaderOf('gzip', 0)
    injectBug(BatchRecompression.prototype, 'run', { rejects: true })
    expect([await produce('gzip'), await produce('gzip')]).to.deep.equal(['UNKNOWN_SERVER_ERROR', 'NONE'])
    await expectContained()
  })

  it('in the middle of an append triggers log recovery and loses no record', async () => {
    await weir.admin.createTopic({ name: 'torn', partitions: 1 })
    await cluster.leaderOf('torn', 0)
    expect(await produce('torn')).to.equal('NONE')
    injectBug(Segment.prototype, 'recordWriteTime')
    // The batch is too large for the write-behind buffer, so it reaches the file before the error.
    expect(await produce('torn', 'v'.repeat(40 * 1024))).to.equal('UNKNOWN_SERVER_ERROR')
    await until(async () => ((await produce('torn')) === 'NONE' ? undefined : 'still offline'), 30_000)
    const offsets: number[] = []
    const consumer = weir.consumer({ topics: ['torn'], from: 'start', until: 'end' })
    for await (const { offset } of consumer) offsets.push(offset)
    expect(offsets).to.deep.equal([0, 1, 2])
    await expectContained()
  })

  it('in the timer of a fetch stream closes that stream', async () => {
    expect(await produce('t')).to.equal('NONE')
    injectBug(RecordDecoder.prototype, 'decode')
    expect(
      await closed(methods.data.fetchStream, { open: { creditBytes: 65_536, form: 0 } } as never, {
        subscribe: { subscription: 1, partition: { topic: 't', partition: 0, offset: 0, maxBytes: 0 } }
      })
    ).to.include('an internal error occurred')
    await expectContained()
  })

  it('in the loop of a group stream closes that stream', async () => {
    injectBug(PartitionHandover.prototype, 'next')
    expect(await closed(methods.groups.join, { join: { group: 'looping', topics: ['t'] } } as never)).to.include(
      'an internal error occurred'
    )
    await expectContained()
  })

  it('in a group timer reloads the coordinator, and the waiting member gets NOT_COORDINATOR', async () => {
    injectBug(MemberSessions.prototype, 'renew')
    const joined = await kafka.send(joinGroup, 3, {
      groupId: 'timed',
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 100,
      memberId: '',
      protocolType: 'test',
      protocols: [{ name: 'p', metadata: new Uint8Array(0) }]
    })
    expect(errorName(joined.errorCode)).to.equal('NOT_COORDINATOR')
    await expectContained()
  })

  it("during a coordinator's log replay causes a retry, and committed offsets survive", async () => {
    const partition = { topic: 't', partition: 0 }
    await peer.call(
      methods.groups.commitOffsets,
      {
        group: 'replayed',
        memberId: '',
        partitions: [{ ...partition, offset: 1, metadata: '' }]
      },
      TIMEOUT_MS
    )
    injectBug(GroupShard.prototype, 'fetch')
    injectBug(GroupShard.prototype, 'replay', { times: 2 })
    const fetchOffsets = () => peer.call(methods.groups.fetchOffsets, { group: 'replayed', partitions: [] }, TIMEOUT_MS)
    expect(await failureOf(fetchOffsets())).to.include({ name: 'UNKNOWN_SERVER_ERROR' })
    expect((await fetchOffsets()).partitions).to.deep.equal([{ ...partition, offset: 1, metadata: '' }])
    await expectContained(3)
  })

  it('after the decision to commit a transaction does not undo the commit', async () => {
    await weir.admin.createTopic({ name: 'decided', partitions: 1 })
    injectBug(TransactionShard.prototype, 'replay', { when: ({ value }) => value?.status === 'CompleteCommit' })
    const producer = weir.producer({ transactionalId: 'decided' })
    for (const value of ['a', 'b']) {
      await producer.transaction(async (transaction) => {
        await transaction.send({ topic: 'decided', value })
      })
      await until(() => Promise.resolve(counted > 0 ? undefined : 'not injected yet'))
    }
    await producer.close()
    const values: string[] = []
    for await (const { value } of weir.consumer({ topics: ['decided'], from: 'start', isolation: 'read_committed' })) {
      if (values.push(Buffer.from(value!).toString()) === 2) break
    }
    expect(values).to.deep.equal(['a', 'b'])
    await expectContained()
  })

  it('after the append of a marker does not leave the offsets of that transaction pending', async () => {
    let isInjected = false
    replaceMethod(PartitionLeader.prototype, 'append', (append, batch) => {
      const appended = append()
      if (isInjected || !isControl(batch, 0)) return appended
      isInjected = true
      throw new AssertionError('injected after the append')
    })
    await weir.admin.createTopic({ name: 'marked', partitions: 1 })
    await cluster.leaderOf('marked', 0)
    expect(await produce('marked')).to.equal('NONE')
    const producer = weir.producer({ transactionalId: 'marked' })
    const consumer = weir.consumer({ topics: ['marked'], group: 'marked', from: 'start', autoCommit: false })
    expect(await consumer.poll(TIMEOUT_MS)).to.have.length(1)
    await producer.transaction((transaction) => {
      transaction.commitOffsets(consumer)
    })
    await Promise.all([producer.close(), consumer.close()])
    await until(async () => {
      const { partitions } = await peer.call(
        methods.groups.fetchOffsets,
        { group: 'marked', partitions: [] },
        TIMEOUT_MS
      )
      return partitions[0]?.offset === 1 ? undefined : 'the offset is not committed'
    })
    await expectContained()
  })

  it('is not caused by a client id of 33,000 bytes, which is rejected as invalid', async () => {
    const consumer = weir.consumer({ topics: ['t'], group: 'long', clientId: 'x'.repeat(33_000) })
    const failure = await failureOf(consumer.poll(TIMEOUT_MS))
    await consumer.close()
    expect(failure).to.include({ name: 'INVALID_REQUEST' })
    expect(String(failure)).to.match(/client id.*33000.*32767/)
    await expectContained(0)
  })
})
