// Tests that a deleted topic returns whole, or says that it cannot: beside successors, across crashes, and on full disks.

import { expect } from 'chai'

import { coordinatorPartition } from '../../../../../broker/coordinator/coordinator-location.ts'
import { decodeBackup } from '../../../../../controller/quorum/quorum-restore.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { connect } from '../../../../../src/client/index.ts'
import { initProducerId as initKafkaProducer, produce } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { addPartitionsToTxn, endTxn } from '../../../../../src/lib/kafka/messages/transaction-messages.ts'
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import type { CommitOffsetsRequest } from '../../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { BUCKET_URL, bucketScenario, type BucketClusterOptions, type BucketScenario } from './bucket-scenario.ts'
import type { SimNode } from '../../sim-node.ts'
import { replaceQuorum } from '../../swarm/restore.ts'

async function actionsOf(fixture: BucketScenario) {
  const { cluster, until } = fixture
  // This client also works while all brokers are down.
  const { admin } = await connect({ bootstrap: [cluster.node('c1').address], ports: cluster.clientPorts('admin') })
  const peer = () => cluster.clientPorts('raw').network.dial(cluster.brokers[0]!.address)
  const send = async (...values: string[]) => {
    const producer = (await cluster.connect()).producer()
    for (const value of values) await producer.send({ topic: 't', partition: 0, value })
    await producer.close()
  }
  return {
    ...fixture,
    admin,
    peer,
    send,
    /** Creates the topic `t` with these records, and resolves with its id. */
    create: async (values: string[], replicas = [1, 2, 3]) => {
      const { topicId } = await admin.createTopic({ name: 't', assignment: [replicas] })
      await send(...values)
      return topicId
    },
    /** Appends a last record, and resolves with the committed values before it. */
    read: async () => {
      await send('end')
      const consumer = (await cluster.connect()).consumer({ topics: ['t'], from: 'start', isolation: 'read_committed' })
      const values: string[] = []
      await until(async () => {
        for (const { value } of await consumer.poll(500)) values.push(Buffer.from(value!).toString())
        return values.includes('end')
      })
      await consumer.close()
      return values.slice(0, -1)
    },
    commit: (offset: number, transaction: CommitOffsetsRequest['transaction'] = null, topicId = '') => {
      const partitions = [{ topic: 't', topicId, partition: 0, offset, metadata: '' }]
      return peer().call(methods.groups.commitOffsets, { group: 'g', memberId: '', partitions, transaction }, 20_000)
    },
    committed: async () => {
      const { partitions } = await peer().call(methods.groups.fetchOffsets, { group: 'g', partitions: [] }, 20_000)
      return partitions.map(({ offset, topic }) => `${topic}@${offset}`)
    },
    crash: async (nodes: readonly SimNode[], whileDown: () => unknown = noop) => {
      for (const node of nodes) node.losePower()
      await until(() => nodes.every(({ id }) => cluster.image!.brokers.get(id)!.fenced))
      await whileDown()
      for (const node of nodes) node.start()
      await until(() => cluster.isFullyUp)
    },
    directories: () =>
      cluster.brokers.flatMap((node) => node.disk.names(`/${node.name}/data`).filter((name) => name.startsWith('t-')))
  }
}

function test(
  title: string,
  act: (actions: Awaited<ReturnType<typeof actionsOf>>) => Promise<void>,
  options: BucketClusterOptions = {}
): void {
  const brokerConfig = { 'remote.storage.url': '', ...options.brokerConfig }
  it(title, () => bucketScenario({ ...options, brokerConfig }, (fixture) => actionsOf(fixture).then(act)))
}

const errorOf = (promise: Promise<unknown>) => promise.then(noop, (error: Error) => error.name)

function transactionRunner({ until, weir }: BucketScenario) {
  const producer = weir.producer({ transactionalId: 'p' })
  return async (value: string, commits: boolean, meanwhile: () => unknown = noop) => {
    const done = producer.transaction(async (transaction) => {
      await transaction.send({ topic: 't', value })
      await meanwhile()
      if (!commits) throw new RangeError('abort')
    })
    expect(await errorOf(done)).to.equal(commits ? undefined : 'RangeError')
    await until(async () => /Complete|Empty/.test((await weir.admin.describeTransaction('p')).state))
  }
}

/** A Kafka producer from before KIP-890, which keeps its epoch across transactions. */
async function kafkaProducer({ cluster, kafka, until, weir }: BucketScenario) {
  const transactionalId = 'p'
  await weir.producer({ transactionalId }).transaction((one) => one.send({ topic: 't', value: 'a' }))
  const coordinator = () => cluster.node(`b${coordinatorPartition(cluster.image!, TRANSACTIONS_TOPIC, 'p')!.leader}`)
  const connectCoordinator = async () => {
    await until(async () => !(await weir.admin.describeTransaction('p')).state.startsWith('Prepare'))
    return kafka(coordinator())
  }
  const request = { transactionalId, transactionTimeoutMs: 600_000 }
  const { producerEpoch, producerId } = await (await connectCoordinator()).send(initKafkaProducer, request, 5_000, 4)
  let baseSequence = 0
  return {
    producerId,
    coordinator,
    begin: async () => {
      const added = {
        v3AndBelowTransactionalId: transactionalId,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name: 't', partitions: [0] }]
      }
      await (await connectCoordinator()).send(addPartitionsToTxn, added, 5_000, 3)
      expect((await weir.admin.describeTransaction('p')).state).to.equal('Ongoing')
    },
    /** Resolves with the error code. */
    send: async (value: string) => {
      const record = { key: null, value: Buffer.from(value), headers: [], timestamp: -1 }
      const records = buildBatch([record], { producerId, producerEpoch, baseSequence, transactional: true })
      const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }]
      const leader = await kafka(cluster.leaderOf('t'))
      const sent = await leader.send(produce, { transactionalId, acks: -1, timeoutMs: 5_000, topicData }, 9_000, 9)
      const { errorCode } = sent.responses[0]!.partitionResponses[0]!
      if (errorCode === 0) baseSequence++
      return errorCode
    },
    end: async (committed: boolean) => {
      const ended = { transactionalId, producerId, producerEpoch, committed }
      expect((await (await connectCoordinator()).send(endTxn, ended, 5_000, 3)).errorCode).to.equal(0)
      await connectCoordinator()
    }
  }
}

/** Ends a transaction while its topic is deleted and b1 is down. b1 leads after a recovery that has missed both. */
async function loseOutcome(s: Awaited<ReturnType<typeof actionsOf>>, replicas: number[], isCommitted: boolean) {
  await s.create([], replicas)
  const run = transactionRunner(s)
  await run('a', true)
  const backup = decodeBackup((await s.admin.backupQuorum()).data, 'the backup')
  await run('first', isCommitted, async () => {
    s.cluster.node('b1').losePower()
    await s.admin.deleteTopic('t')
  })
  await s.world.sleep(3_000)
  await replaceQuorum(s.cluster, backup)
  await s.until(() => s.cluster.isFullyUp)
  expect(s.cluster.leaderOf('t').name).to.equal('b1')
  return run
}

describe('undelete scenarios', () => {
  test('records, settings and offsets return after a power loss', async (s) => {
    const topicId = await s.create(['a', 'b'])
    await s.admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { 'retention.ms': '-1' } })
    await s.commit(1)
    await s.admin.deleteTopic('t')
    expect(await errorOf(s.admin.describeTopic('t'))).to.equal('UNKNOWN_TOPIC_OR_PARTITION')
    expect(await s.committed()).to.deep.equal([])
    await s.crash(s.cluster.brokers)
    expect(await s.admin.undeleteTopic('t')).to.deep.include({ topicId, offlinePartitions: [] })
    expect((await s.admin.describeTopic('t')).configs).to.deep.equal({ 'retention.ms': '-1' })
    expect([await s.read(), await s.committed()]).to.deep.equal([['a', 'b'], ['t@1']])
    expect(s.directories()).to.deep.equal(['t-0', 't-0', 't-0'])
  })

  for (const restart of ['no restart', 'a restart after the deletion', 'a deletion during a restart']) {
    test(`the last in-sync replica leads at once, without a doubt about its log (${restart})`, async (s) => {
      const [b1, b2] = s.cluster.brokers as SimNode[]
      const stop = async () => {
        b1!.stop()
        await s.until(() => s.cluster.image!.brokers.get(1)!.fenced && !b1!.isUp)
      }
      const topicId = await s.create(['a', 'b'], [1, 2])
      if (restart === 'a deletion during a restart') {
        b2!.kill()
        await stop()
      }
      await s.admin.deleteTopic('t')
      await s.world.sleep(1_000)
      b2!.kill()
      if (restart === 'a restart after the deletion') await stop()
      if (restart !== 'no restart') b1!.start()
      await s.until(() => !s.cluster.image!.brokers.get(1)!.fenced && !s.directories().slice(0, 1).includes('t-0'))
      const startMs = s.world.nowMs
      await s.admin.undeleteTopic('t')
      const partition = () => s.cluster.image!.topics.get(topicId)!.partitions[0]!
      await s.until(() => partition().leader === 1)
      expect(partition().unverified).to.equal(undefined)
      expect(s.world.nowMs - startMs).to.be.below(1_000)
      b2!.start()
      expect(await s.read()).to.deep.equal(['a', 'b'])
    })
  }

  test(
    'below feature level 5, a log is reported as open only once no other eligible broker is running',
    async (s) => {
      const topicId = await s.create(['a', 'b'], [1, 2])
      await s.admin.deleteTopic('t')
      await s.world.sleep(1_000)
      const heal = s.cluster.split(['b2'], ['b1', ...s.cluster.controllers.map(({ name }) => name)])
      await s.admin.undeleteTopic('t')
      const partition = () => s.cluster.image!.topics.get(topicId)!.partitions[0]!
      await s.until(() => partition().leader === 1)
      expect([s.cluster.image!.brokers.get(2)!.fenced, partition().unverified]).to.deep.equal([true, undefined])
      heal()
      expect(await s.read()).to.deep.equal(['a', 'b'])
    },
    { controllerConfig: { 'initial.feature.level': '4' } }
  )

  for (const level of ['4', '5']) {
    test(
      `a write that was waiting for replicas at the deletion is not duplicated (feature level ${level})`,
      async (s) => {
        await s.create([], [1, 2])
        const producer = s.weir.producer({ deliveryTimeoutMs: 1_000 })
        await producer.send({ topic: 't', value: 'a' })
        const heal = s.cluster.split(['b1'], ['b2'])
        // After a batch expires, the producer takes a new id for those that it believes to be unwritten.
        const expired = errorOf(producer.send({ topic: 't', value: 'b' }))
        await s.world.sleep(700)
        const waiting = producer.send({ topic: 't', value: 'c' })
        await s.world.sleep(100)
        await s.admin.deleteTopic('t')
        await s.until(() => s.directories().every((name) => name !== 't-0'))
        heal()
        expect(await expired).to.equal('REQUEST_TIMED_OUT')
        await s.admin.undeleteTopic('t')
        await waiting
        expect(await s.read()).to.deep.equal(['a', 'b', 'c'])
      },
      { brokerConfig: { 'replica.lag.time.max.ms': '30000' }, controllerConfig: { 'initial.feature.level': level } }
    )
  }

  test('a topic and its successor each keep their records and offsets', async (s) => {
    const first = await s.create(['a'])
    await s.commit(1)
    await s.admin.deleteTopic('t')
    const second = await s.create(['x', 'y', 'z'])
    expect(await s.committed()).to.deep.equal([])
    await s.commit(3)
    expect(await errorOf(s.admin.undeleteTopic('t'))).to.equal('TOPIC_ALREADY_EXISTS')
    await s.admin.deleteTopic('t')
    expect(await errorOf(s.admin.undeleteTopic('t'))).to.equal('INVALID_REQUEST')
    await s.admin.undeleteTopic('t', { topicId: first })
    expect([await s.read(), await s.committed()]).to.deep.equal([['a'], ['t@1']])
    await s.crash(s.cluster.brokers, () => s.admin.deleteTopic('t'))
    await s.admin.undeleteTopic('t', { topicId: second })
    await s.admin.purgeDeletedTopic('t')
    expect([await s.read(), await s.committed()]).to.deep.equal([['x', 'y', 'z'], ['t@3']])
  })

  test(
    'a sole replica that was down keeps the epochs after its last checkpoint',
    async (s) => {
      const broker = s.cluster.node('b1')
      await s.create(['a'], [1])
      broker.stop()
      await s.until(() => !broker.isUp)
      broker.start()
      await s.send('b')
      await s.crash([broker], async () => {
        await s.admin.deleteTopic('t')
        await s.admin.createTopic({ name: 't', assignment: [[2, 3, 1]] })
      })
      await s.send('x')
      await s.crash([s.cluster.node('b2')])
      await s.send('y')
      await s.admin.deleteTopic('t', { purge: true })
      await s.admin.undeleteTopic('t')
      expect(await s.read()).to.deep.equal(['a', 'b'])
    },
    { brokerConfig: { 'log.checkpoint.interval.ms': '600000' } }
  )

  for (const action of ['deleteTopic', 'undeleteTopic'] as const) {
    for (const fault of ['power loss', 'disk error']) {
      test(`a sole replica survives a ${fault} at any step of ${action}`, async (s) => {
        const broker = s.cluster.node('b1')
        const values = ['a']
        await s.create(values, [1])
        for (let step = 1, steps = 1; steps >= step - 1; step++) {
          if (action === 'undeleteTopic') await s.admin.deleteTopic('t')
          steps = 0
          broker.disk.onBegin = (op) => {
            if ((op !== 'rename' && op !== 'syncDir') || ++steps !== step) return
            if (fault === 'disk error') broker.disk.failNext(op, /./, 'EIO')
            else void s.world.sleep(0).then(() => broker.losePower())
          }
          await s.admin[action]('t')
          broker.disk.onBegin = undefined
          if (action === 'deleteTopic') await s.admin.undeleteTopic('t')
          if (fault === 'power loss' && steps >= step) broker.start()
          values.push(String(step))
          await s.send(String(step))
        }
        expect(await s.read())
          .to.deep.equal(values)
          .and.to.have.length.above(4)
        expect(s.directories()).to.deep.equal(['t-0'])
      })
    }
  }

  test('an offset whose transaction commits beside a successor is kept', async (s) => {
    const { endTransaction, initProducerId } = methods.transactions
    await s.create(['a', 'b'])
    await s.commit(1)
    const producer = await s.peer().call(initProducerId, { transactionalId: 'p', timeoutMs: 30_000 }, 5_000)
    const transaction = { transactionalId: 'p', ...producer }
    await s.commit(2, transaction)
    await s.admin.deleteTopic('t')
    await s.create([])
    await s.commit(0)
    await s.peer().call(endTransaction, { transaction, commit: true }, 5_000)
    await s.until(async () => (await s.admin.describeTransaction('p')).state === 'CompleteCommit')
    expect(await s.committed()).to.deep.equal(['t@0'])
    await s.admin.deleteTopic('t', { purge: true })
    await s.admin.undeleteTopic('t')
    expect(await s.committed()).to.deep.equal(['t@2'])
  })

  test('a commit after the deletion is kept, and returned by a coordinator that has not seen the undelete', async (s) => {
    await s.commit(0)
    const coordinator = coordinatorPartition(s.cluster.image!, OFFSETS_TOPIC, 'g')!.leader
    const topicId = await s.create(
      ['a'],
      [1, 2, 3].filter((id) => id !== coordinator)
    )
    await s.admin.deleteTopic('t')
    await s.commit(1, null, topicId)
    s.cluster.node(`b${coordinator}`).disk.syncMs = 300
    await s.admin.createTopic({ name: 'large', assignment: Array.from({ length: 60 }, () => [coordinator]) })
    await s.admin.undeleteTopic('t')
    const request = { group: 'g', partitions: [{ topic: 't', partition: 0 }] }
    expect((await s.peer().call(methods.groups.fetchOffsets, request, 20_000)).partitions[0]!.offset).to.equal(1)
  })

  for (const isCommitted of [true, false]) {
    test(`a transaction that ${isCommitted ? 'committed' : 'aborted'} meanwhile keeps its outcome`, async (s) => {
      await s.create(['a'])
      const run = transactionRunner(s)
      await run('first', isCommitted, () => s.admin.deleteTopic('t').then(() => s.create([])))
      await run('successor', !isCommitted)
      await s.admin.deleteTopic('t', { purge: true })
      await s.admin.undeleteTopic('t')
      // The next leader must not apply the stored outcome to this transaction.
      await run('later', !isCommitted, () => s.crash([s.cluster.leaderOf('t')]))
      expect(await s.read()).to.deep.equal(['a', isCommitted ? 'first' : 'later'])
    })

    test(
      `${isCommitted ? 'a commit' : 'an abort'} survives a recovery that has missed the deletion`,
      async (s) => {
        await s.create([])
        const run = transactionRunner(s)
        await run('a', true)
        const backup = decodeBackup((await s.admin.backupQuorum()).data, 'the backup')
        await run('first', isCommitted, () => s.admin.deleteTopic('t'))
        await s.world.sleep(3_000)
        await replaceQuorum(s.cluster, backup)
        await s.until(() => s.cluster.isFullyUp)
        await run('later', !isCommitted, () => s.crash([s.cluster.leaderOf('t')]))
        expect(await s.read()).to.deep.equal(['a', isCommitted ? 'first' : 'later'])
      },
      { hasChangingQuorum: true }
    )

    test(
      `a leader that was down learns of ${isCommitted ? 'a commit' : 'an abort'} that a recovery has lost`,
      async (s) => {
        const run = await loseOutcome(s, [1, 2, 3], isCommitted)
        await run('later', !isCommitted)
        expect(await s.read()).to.deep.equal(['a', isCommitted ? 'first' : 'later'])
      },
      { hasChangingQuorum: true }
    )
  }

  test(
    'a later transaction does not decide one whose outcome no replica has',
    async (s) => {
      await loseOutcome(s, [1], false)
      const commit = () =>
        s.weir.producer({ transactionalId: 'p' }).transaction((one) => one.send({ topic: 't', value: 'later' }))
      expect(await commit().then(() => 'committed', String)).to.include('its outcome is unknown')
      await s.world.sleep(2_000)
      const { log } = s.cluster.node('b1').broker!.replicas.partition(s.cluster.image!.topicIdByName.get('t')!, 0)!
      const { producerId } = await s.admin.describeTransaction('p')
      expect(log.producers.transactions.has(producerId)).to.equal(true)
      await s.admin.abortHangingTransaction({ topic: 't', partition: 0 }, producerId)
      await commit()
      expect(await s.read()).to.deep.equal(['a', 'later'])
    },
    // The operator aborts a transaction that was committed, which the producer checker rejects.
    { isChecked: false, hasChangingQuorum: true }
  )

  for (const next of ['writes', 'changes its coordinator', 'began in a successor', 'ends during another deletion']) {
    test(
      `a producer that keeps its epoch does not decide such a transaction with one that ${next}`,
      async (s) => {
        await s.create([], [1])
        const producer = await kafkaProducer(s)
        const backup = decodeBackup((await s.admin.backupQuorum()).data, 'the backup')
        await producer.begin()
        expect(await producer.send('aborted')).to.equal(0)
        s.cluster.node('b1').losePower()
        await s.admin.deleteTopic('t')
        await s.world.sleep(10_000)
        await producer.end(false)
        if (next === 'began in a successor') await s.create(['successor'], [2]).then(producer.begin)
        await replaceQuorum(s.cluster, backup)
        await s.until(() => s.cluster.isFullyUp)
        await producer.begin()
        const code = next === 'writes' ? await producer.send('rejected') : undefined
        if (next === 'changes its coordinator') await s.crash([producer.coordinator()])
        if (next === 'ends during another deletion') await s.admin.deleteTopic('t')
        await producer.end(true)
        if (next === 'ends during another deletion') await s.admin.undeleteTopic('t')
        const error = await errorOf(s.admin.abortHangingTransaction({ topic: 't', partition: 0 }, producer.producerId))
        await producer.begin()
        await producer.send('later')
        await producer.end(true)
        expect(await s.read()).to.deep.equal(['a', 'later'])
        expect([error, code]).to.deep.equal([undefined, next === 'writes' ? ErrorCode.INVALID_TXN_STATE : undefined])
      },
      { hasChangingQuorum: true }
    )
  }

  test(
    'a producer that keeps its epoch continues and commits a transaction across a recovery',
    async (s) => {
      await s.create([])
      await s.crash([s.cluster.leaderOf('t')])
      const producer = await kafkaProducer(s)
      await producer.begin()
      await producer.send('before')
      await replaceQuorum(s.cluster, decodeBackup((await s.admin.backupQuorum()).data, 'the backup'))
      await s.until(() => s.cluster.isFullyUp)
      await producer.begin()
      await producer.send('after')
      await producer.end(true)
      expect(await s.read()).to.deep.equal(['a', 'before', 'after'])
    },
    { hasChangingQuorum: true }
  )

  test(
    'a coordinator that has not seen the topic yet still stores the outcome',
    async (s) => {
      await s.admin.createTopic({ name: 'other' })
      const producer = s.weir.producer({ transactionalId: 'p' })
      await producer.transaction((transaction) => transaction.send({ topic: 'other', value: 'x' }))
      const coordinator = coordinatorPartition(s.cluster.image!, TRANSACTIONS_TOPIC, 'p')!.leader
      const { disk } = s.cluster.node(`b${coordinator}`)
      disk.syncMs = 300
      await s.admin.createTopic({ name: 'large', assignment: Array.from({ length: 400 }, () => [coordinator]) })
      await s.create(
        [],
        [1, 2, 3].filter((id) => id !== coordinator)
      )
      await producer.transaction((transaction) => transaction.send({ topic: 't', value: 'a' }))
      await s.admin.deleteTopic('t')
      await s.until(async () => (await s.admin.describeTransaction('p')).state === 'CompleteCommit')
      disk.syncMs = 1
      await s.admin.undeleteTopic('t')
      expect(await s.read()).to.deep.equal(['a'])
    },
    { brokerConfig: { 'replica.lag.time.max.ms': '10000' } }
  )

  test('transactions in a re-created topic add no metadata', async (s) => {
    const producer = s.weir.producer({ transactionalId: 'p' })
    const run = async (value: string) => {
      await producer.transaction((transaction) => transaction.send({ topic: 't', value }))
      expect((await s.read()).at(-1)).to.equal(value)
    }
    for (const value of ['a', 'b', 'c']) {
      await s.create([])
      await run(value)
      await s.admin.deleteTopic('t')
    }
    const stored = [...s.cluster.image!.deletedTopics.values()].flatMap(({ topic }) => topic.missedMarkers ?? [])
    expect(stored).to.deep.equal([])
  })

  test(
    'a leader that has not seen the deletion starts no transaction',
    async (s) => {
      await s.admin.createTopic({ name: 'other' })
      const producer = s.weir.producer({ transactionalId: 'p' })
      await producer.transaction((transaction) => transaction.send({ topic: 'other', value: 'x' }))
      const leader = (coordinatorPartition(s.cluster.image!, TRANSACTIONS_TOPIC, 'p')!.leader % 3) + 1
      await s.create([], [leader])
      const run = (value: string) => producer.transaction((transaction) => transaction.send({ topic: 't', value }))
      await run('a')
      const heal = s.cluster.split(['c1'], [`b${leader}`])
      await s.admin.deleteTopic('t')
      const committed = ['a']
      const done = (async () => {
        for (const value of ['b', 'c']) if ((await errorOf(run(value))) === undefined) committed.push(value)
      })()
      await s.world.sleep(5_000)
      heal()
      await s.admin.undeleteTopic('t')
      await done
      expect(await s.read()).to.deep.equal(committed)
    },
    { brokerConfig: { 'auto.create.topics.enable': 'false' } }
  )

  test('a running worker keeps its finished, dead and delayed jobs', async (s) => {
    await s.create(['done', 'dead'])
    await s.weir.producer().send({ topic: 't', value: 'delayed', delayMs: 20_000 })
    const starts: string[] = []
    let settled = 0
    const worker = s.weir.worker(
      {
        group: 'q',
        topics: ['t'],
        attempts: 1,
        onWarning: noop,
        onSettled: () => {
          settled++
        }
      },
      ({ value }) => {
        starts.push(Buffer.from(value!).toString())
        if (starts.length === 2) throw new Error('failed')
      }
    )
    await s.until(() => settled === 2)
    await s.world.sleep(2_000)
    await s.admin.deleteTopic('t')
    await s.world.sleep(10_000)
    await s.admin.undeleteTopic('t')
    await s.until(() => settled === 3)
    await s.admin.redriveQueue('q')
    await s.until(() => settled === 4)
    expect(starts).to.deep.equal(['done', 'dead', 'delayed', 'dead'])
    await worker.close()
  })

  test(
    'the grace period ends, also for a broker that is down',
    async (s) => {
      await s.create(['a'])
      await s.admin.deleteTopic('t')
      expect(s.directories()).to.have.length(3)
      await s.crash([s.cluster.node('b1')], () => s.until(() => s.cluster.image!.deletedTopics.size === 0))
      await s.until(() => s.directories().length === 0)
      expect(await errorOf(s.admin.undeleteTopic('t'))).to.equal('RESOURCE_NOT_FOUND')
      const { entries } = await s.admin.listHistory({ topic: 't', types: ['topic-purged'] })
      expect(entries.map(({ cause }) => cause)).to.deep.equal(['grace-period'])
    },
    { controllerConfig: { 'delete.topic.grace.ms': '10000' } }
  )

  test(
    'a tiered topic returns with the records that only the bucket has',
    async (s) => {
      const configs = { 'remote.storage.enable': 'true', 'local.retention.ms': '1', 'segment.ms': '1000' }
      await s.admin.createTopic({ name: 't', partitions: 1, configs })
      await s.send('a', 'b')
      await s.until(() =>
        s.cluster.brokers.every(({ disk, name }) => !disk.peek(`/${name}/data/t-0/${'0'.repeat(20)}.log`))
      )
      await s.admin.deleteTopic('t')
      await s.world.sleep(20_000)
      await s.admin.undeleteTopic('t')
      expect(await s.read()).to.deep.equal(['a', 'b'])
    },
    {
      brokerConfig: {
        'remote.storage.url': BUCKET_URL,
        'remote.upload.interval.ms': '500',
        'remote.backup.retention.ms': '0'
      }
    }
  )

  test('an unfinished move continues, and a purge then leaves no files', async (s) => {
    await s.create(['a'], [1])
    await s.crash([s.cluster.node('b3')], async () => {
      await s.admin.movePartitions([{ topic: 't', partition: 0, replicas: [2, 3] }])
      await s.send('b')
      await s.admin.deleteTopic('t')
    })
    await s.admin.undeleteTopic('t')
    await s.until(async () => (await s.admin.describeTopic('t')).partitions[0]!.replicas.join() === '2,3')
    expect(await s.read()).to.deep.equal(['a', 'b'])
    await s.admin.deleteTopic('t')
    await s.admin.purgeDeletedTopic('t')
    await s.until(() => s.directories().length === 0)
  })

  test('the files count as room for moves', async (s) => {
    const { broker, disk } = s.cluster.node('b1')
    const spareBytes = () => s.world.sleep(3_000).then(() => broker!.logs.spareBytes)
    await s.create(['a'.repeat(500_000)])
    disk.fill(10 ** 11)
    const before = await spareBytes()
    await s.admin.deleteTopic('t')
    expect(await spareBytes()).to.be.closeTo(before + 500_000, 50_000)
    await s.admin.undeleteTopic('t')
    expect(await spareBytes()).to.be.closeTo(before, 50_000)
  })

  const lowOnSpace = { brokerConfig: { 'log.min.free.bytes': '10000000' } }

  test(
    'files give way before the disk is full, and the last copy suffices',
    async (s) => {
      await s.create(['a'])
      await s.admin.deleteTopic('t')
      for (const { disk } of s.cluster.brokers.slice(0, 2)) disk.fill(15_000_000)
      await s.until(() => s.directories().length === 1)
      await s.admin.undeleteTopic('t')
      expect(await s.read()).to.deep.equal(['a'])
      await s.admin.deleteTopic('t')
      s.cluster.node('b3').disk.fill(0)
      await s.until(async () => (await s.admin.listDeletedTopics())[0]!.lostPartitions.length === 1)
      expect(await errorOf(s.admin.undeleteTopic('t'))).to.equal('POLICY_VIOLATION')
      for (const { disk } of s.cluster.brokers) disk.heal()
      expect((await s.admin.undeleteTopic('t', { force: true })).offlinePartitions).to.deep.equal([0])
    },
    // The metadata checker rejects the forced undelete of a partition without an eligible replica.
    { ...lowOnSpace, isChecked: false }
  )

  test(
    'a deletion frees a completely full disk, and the other replicas suffice',
    async (s) => {
      await s.create(['a'])
      const { disk } = s.cluster.node('b1')
      disk.fill(0)
      await s.admin.deleteTopic('t')
      await s.until(() => s.directories().length === 2)
      disk.heal()
      await s.admin.undeleteTopic('t')
      expect(await s.read()).to.deep.equal(['a'])
    },
    lowOnSpace
  )

  test(
    'replicas that gave way without telling the controller do not lead',
    async (s) => {
      await s.create(['a'])
      await s.admin.deleteTopic('t')
      const heal = s.cluster.split(['c1'], ['b1', 'b2', 'b3'])
      for (const { disk } of s.cluster.brokers) disk.fill(15_000_000)
      await s.until(() => s.directories().length === 0)
      await s.crash(s.cluster.brokers, () => s.admin.undeleteTopic('t').then(heal))
      await s.world.sleep(40_000)
      expect((await s.admin.describeTopic('t')).partitions[0]!.leader).to.equal(-1)
    },
    lowOnSpace
  )
})
