// Stages faults of consumer groups and transactions on a real cluster. `explain` must name the cause of each, and no
// other.

import { expect } from 'chai'
import { afterEach, describe, it } from 'mocha'
import { Kafka, logLevel } from 'kafkajs'

import { deferred, noop } from '../../../src/lib/base/async.ts'
import type { FindingCode, GroupConsumer } from '../../../src/client/types.ts'
import { joinGroup, offsetCommit, syncGroup } from '../../../src/lib/kafka/messages/group-messages.ts'
import { writeTxnMarkers } from '../../../src/lib/kafka/messages/transaction-messages.ts'
import { useCluster } from '../../support/cluster-fixture.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'
import { causesOf, diagnosed, finding, write } from './verdicts.ts'

/** Records of this age count as lag as soon as they are written. */
const OLD = { ageMs: 60_000 }

describe('explain names the cause of a fault in a group or transaction', () => {
  const fixture = useCluster({
    controllers: 1,
    brokers: 2,
    brokerConfig: { 'offsets.topic.replication.factor': '1', 'group.min.session.timeout.ms': '100' }
  })
  const cleanups: (() => Promise<unknown>)[] = []
  let topic = ''
  let group = ''
  let topics = 0
  const explained = (causes: readonly FindingCode[], notes?: readonly FindingCode[]) =>
    diagnosed(() => fixture.weir.admin.explain({ group }, { watchMs: 1_000 }), causes, notes)

  async function create(records: number): Promise<void> {
    topic = `t${++topics}`
    group = `group ${topics}`
    await fixture.weir.admin.createTopic({ name: topic, assignment: [[1]] })
    await write(fixture.weir, topic, records, OLD)
  }

  function join(): GroupConsumer {
    const consumer = fixture.weir.consumer({ group, topics: [topic], autoCommit: false })
    cleanups.push(() => consumer.close())
    return consumer
  }

  /** Consumes and commits until the given number of records, or a few more, have been read. */
  async function consume(consumer: GroupConsumer, records: number): Promise<void> {
    for (let read = 0; read < records;) read += (await consumer.poll(1_000)).length
    await consumer.commit()
  }

  /** Runs a member that commits one record at a time. `afterCommit` paces it, so that no clock decides the rates. */
  function crawl(afterCommit: () => Promise<unknown>): void {
    const consumer = fixture.weir.consumer({ group, topics: [topic], autoCommit: false })
    let isRunning = true
    const loop = async () => {
      for await (const record of consumer) {
        expect(record.topic).to.equal(topic)
        await consumer.commit()
        await afterCommit()
        if (!isRunning) break
      }
    }
    const running = loop()
    cleanups.push(async () => {
      isRunning = false
      await running
      await consumer.close()
    })
  }

  async function coordinatorAddress(): Promise<string> {
    await fixture.weir.admin.resetGroup(group, 'start', { partitions: [{ topic }], execute: true })
    return fixture.cluster.broker((await fixture.weir.admin.describeGroup(group)).coordinator).kafkaAddress
  }

  /** Joins with the classic protocol, and then sends nothing. */
  async function joinSilently(client: KafkaClient, timeoutMs: number, subscription?: Uint8Array): Promise<void> {
    const protocols = [{ name: 'range', metadata: subscription ?? new Uint8Array() }]
    const timeouts = { sessionTimeoutMs: timeoutMs, rebalanceTimeoutMs: 300_000 }
    const joined = await client.send(joinGroup, 2, {
      groupId: group,
      memberId: '',
      protocolType: subscription === undefined ? 'test' : 'consumer',
      protocols,
      ...timeouts
    })
    await client.send(syncGroup, 1, {
      groupId: group,
      generationId: joined.generationId,
      memberId: joined.memberId,
      assignments: []
    })
  }

  const exists = () =>
    until(async () => {
      const { partitions } = await fixture.weir.admin.describeGroup(group).catch(() => ({ partitions: [] }))
      return partitions.some(({ offset }) => offset >= 0) ? undefined : 'the group has not committed'
    })

  /** Leaves a transaction with one record open until the end of the test. */
  async function openTransaction(transactionalId: string): Promise<void> {
    const producer = fixture.weir.producer({ transactionalId, transactionTimeoutMs: 600_000 })
    const written = deferred<void>()
    const finished = deferred<void>()
    const transaction = producer.transaction(async (open) => {
      await open.send({ topic, value: 'open', timestamp: Date.now() - OLD.ageMs })
      written.resolve()
      await finished.promise
    })
    cleanups.push(async () => {
      finished.resolve()
      await transaction
      await producer.close()
    })
    await Promise.race([written.promise, transaction])
  }

  afterEach(async () => {
    for (const cleanup of cleanups.splice(0)) await cleanup()
  })

  it('no fault: nothing is reported', async () => {
    await create(5)
    await consume(join(), 5)
    const { findings, summary } = await explained([])
    expect(summary).to.contain('It is 0 records behind in 1 partition')
    expect(findings.map(({ code }) => code)).to.deep.equal(['last-rebalance'])
  })

  it('a consumer is stuck on a record', async () => {
    await create(3)
    await consume(join(), 3)
    await write(fixture.weir, topic, 4, OLD)
    const { message, nextStep } = finding(await explained(['consumer-stuck']), 'consumer-stuck')
    expect(message).to.contain('4 records').and.contain('still at offset 3')
    expect(nextStep).to.contain(`\`weir consume ${topic} --partition 0 --from 3 --max 1\``)
  })

  it('a consumer is slower than the producers @slow', async () => {
    await create(100)
    crawl(() => write(fixture.weir, topic, 5, OLD))
    await exists()
    expect(finding(await explained(['consumer-slow']), 'consumer-slow').message).to.contain('not stuck but too slow')
  })

  it('no fault: a consumer keeps up with a backfill of records with old timestamps @slow', async () => {
    await create(3)
    crawl(() => write(fixture.weir, topic, 1, OLD))
    await exists()
    const { findings } = await explained([])
    expect(findings.map(({ code }) => code)).to.deep.equal(['last-rebalance'])
  })

  it('a consumer has a backlog, but is catching up @slow', async () => {
    await create(20_000)
    crawl(() => new Promise((resolve) => setTimeout(resolve, 20)))
    await exists()
    await explained([], ['consumer-catching-up'])
  })

  it('all consumers have stopped', async () => {
    await create(3)
    const consumer = join()
    await consume(consumer, 3)
    await consumer.close()
    await write(fixture.weir, topic, 2, OLD)
    expect(finding(await explained(['no-members']), 'no-members').message).to.contain('2 records')
  })

  it('records were deleted before the group read them', async () => {
    await create(3)
    const consumer = join()
    await consume(consumer, 3)
    await consumer.close()
    await write(fixture.weir, topic, 4)
    await fixture.weir.admin.trimPartition({ topic, partition: 0 }, 'end')
    const { message, nextStep } = finding(await explained(['offset-out-of-range']), 'offset-out-of-range')
    expect(message).to.contain('lost 4 records')
    expect(nextStep).to.contain(`weir group reset '${group}' --topic=${topic}:0 --to start`)
  })

  it('an open transaction holds back the last stable offset and a consumer', async () => {
    await create(3)
    await consume(join(), 3)
    await openTransaction("it's $(open)")
    await write(fixture.weir, topic, 2, OLD)
    const blocked = finding(await explained(['consumer-blocked-by-transaction']), 'consumer-blocked-by-transaction')
    expect(blocked.nextStep).to.contain(String.raw`weir transaction abort 'it'\''s $(open)'`)
    const { message } = finding(await fixture.weir.admin.explain({ topic }), 'open-transaction')
    expect(message).to.contain(`${topic}:0 at 3`).and.contain('the last 3 records').and.contain("it's $(open)")
  })

  it('a transaction hangs in a partition after its coordinator has completed it @slow', async () => {
    await create(0)
    const { admin } = fixture.weir
    await using producer = fixture.weir.producer({ transactionalId: 'hanging' })
    const commit = async () => {
      await producer.transaction((open) => open.send({ topic, value: 'v', timestamp: Date.now() - OLD.ageMs }))
      await until(async () =>
        (await admin.describeTransaction('hanging')).state === 'CompleteCommit' ? undefined : 'open'
      )
    }
    await commit()
    const { producerEpoch, producerId } = await admin.describeTransaction('hanging')
    // After a marker with this coordinator epoch, the partition ignores the markers of the real coordinator.
    const client = await KafkaClient.connect(fixture.cluster.broker(1).kafkaAddress)
    const marker = { producerId, producerEpoch, transactionResult: false, coordinatorEpoch: 2 ** 30 }
    await client.send(writeTxnMarkers, 1, {
      markers: [{ ...marker, topics: [{ name: topic, partitionIndexes: [0] }] }]
    })
    client.close()
    await commit()
    const diagnosis = await diagnosed(() => admin.explain({ topic }), ['untracked-transaction'])
    expect(finding(diagnosis, 'untracked-transaction').nextStep).to.contain(
      `abort ${producerId} --partition=${topic}:0`
    )
    // The producer's next transaction, in another topic, is not the one to abort.
    await admin.createTopic({ name: `${topic}-other`, assignment: [[1]] })
    await producer.transaction(async (open) => {
      await open.send({ topic: `${topic}-other`, value: 'v' })
      expect(causesOf(await admin.explain({ topic }))).to.deep.equal(['untracked-transaction'])
    })
    await admin.abortHangingTransaction({ topic, partition: 0 }, producerId)
    await diagnosed(() => admin.explain({ topic }), [])
  })

  it('Kafka consumers keep missing their session timeout', async () => {
    await create(0)
    const client = await KafkaClient.connect(await coordinatorAddress())
    cleanups.push(() => Promise.resolve(client.close()))
    for (let members = 0; members < 3; members++) {
      await joinSilently(client, 100)
      await until(async () => ((await fixture.weir.admin.describeGroup(group)).state === 'Empty' ? undefined : 'alive'))
    }
    await explained(['members-timing-out'])
  })

  it('a rebalance waits for a Kafka consumer that does not rejoin @slow', async () => {
    await create(0)
    const address = await coordinatorAddress()
    const first = await KafkaClient.connect(address)
    const second = await KafkaClient.connect(address)
    cleanups.push(() => Promise.resolve([first.close(), second.close()]))
    await joinSilently(first, 300_000)
    joinSilently(second, 300_000).catch(noop)
    const { message } = finding(await explained(['rebalance-stuck']), 'rebalance-stuck')
    expect(message).to.contain('waiting for a member to rejoin')
  })

  it('a consumer keeps restarting', async () => {
    await create(0)
    for (let restarts = 0; restarts < 3; restarts++) {
      const consumer = join()
      while (consumer.assignment.length === 0) await consumer.poll(20)
      await consumer.close()
    }
    expect(finding(await explained(['frequent-rebalances']), 'frequent-rebalances').message).to.contain('"left" (3)')
  })

  /** Runs a kafkajs consumer that commits each record, and hangs on the one at offset 1. */
  async function runKafkaConsumer(fromBeginning: boolean): Promise<void> {
    const kafka = new Kafka({
      clientId: 'billing',
      brokers: [...fixture.cluster.kafkaBootstrap],
      logLevel: logLevel.NOTHING
    })
    const consumer = kafka.consumer({ groupId: group, sessionTimeout: 300_000, maxWaitTimeInMs: 100 })
    const released = deferred<void>()
    cleanups.push(() => {
      released.resolve()
      return consumer.disconnect()
    })
    await consumer.subscribe({ topic, fromBeginning })
    await consumer.run({
      autoCommitThreshold: 1,
      eachMessage: ({ message }) => (message.offset === '1' ? released.promise : Promise.resolve())
    })
  }

  it('a Kafka consumer is stuck on a record', async () => {
    await create(3)
    await runKafkaConsumer(true)
    const { message } = finding(await explained(['consumer-stuck']), 'consumer-stuck')
    expect(message).to.contain('member "billing"').and.contain('still at offset 1')
  })

  it('a Kafka consumer that started at the end has nothing to commit, and is not called stuck', async () => {
    await create(3)
    await runKafkaConsumer(false)
    const { message } = finding(await explained(['no-committed-offset']), 'no-committed-offset')
    expect(message).to.contain('member "billing"').and.contain('has never committed')
  })

  it('a Kafka consumer subscribes to a misspelled topic', async () => {
    await create(0)
    const client = await KafkaClient.connect(await coordinatorAddress())
    cleanups.push(() => Promise.resolve(client.close()))
    // A subscription in version 0: the topic "typo", and no user data.
    await joinSilently(client, 300_000, Buffer.from('00000000000100047479706fffffffff', 'hex'))
    const diagnosis = await explained(['topic-unassigned'])
    expect(finding(diagnosis, 'topic-unassigned').topic).to.equal('typo')
    expect(diagnosis.findings.map(({ code }) => code)).to.not.include('idle-members')
  })

  it('the committed offset is beyond the end of the log', async () => {
    await create(3)
    const client = await KafkaClient.connect(await coordinatorAddress())
    cleanups.push(() => Promise.resolve(client.close()))
    const partitions = [{ partitionIndex: 0, committedOffset: 9 }]
    await client.send(offsetCommit, 2, { groupId: group, memberId: '', topics: [{ name: topic, partitions }] })
    const { nextStep } = finding(await explained(['offset-out-of-range']), 'offset-out-of-range')
    expect(nextStep).to.contain(`--topic=${topic}:0 --to 3`)
  })

  it('the group does not exist', async () => {
    group = 'nobody'
    await explained(['not-found'])
  })
})
