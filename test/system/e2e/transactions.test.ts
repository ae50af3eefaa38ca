// Tests transactions with the SDK and with a minimal gRPC client. In the last test, workers copy records between topics
// while nodes are killed with SIGKILL, and each record must be copied exactly once. Set KILLS=20 for more kills.

import { expect } from 'chai'

import { seededRandom } from '../../../src/lib/base/seeded-random.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, type ConsumedRecord, type Weir, type WeirError } from '../../../src/client/index.ts'
import { waitForMarkers } from '../../../src/drill/copiers.ts'
import { systemClock, systemTimers } from '../../../src/lib/os/system.ts'
import { grpcNetwork } from '../../../src/lib/rpc/grpc-network.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { pause, until } from '../../support/ledger.ts'

const KILLS = Number(process.env['KILLS'] ?? 3)
const PARTITIONS = 3
const CALL_MS = 10_000
const READ_COMMITTED = 1

describe('transactions', function () {
  this.timeout(120_000 + KILLS * 20_000)
  let cluster: LocalCluster
  let weir: Weir

  before(async () => {
    cluster = await LocalCluster.start({ controllers: 3, brokers: 3, port: 'free', restart: true, logLevel: 'error' })
    weir = await connect({ bootstrap: cluster.brokers.map(({ grpc }) => grpc) })
  })
  after(async () => {
    await weir.close()
    await cluster.close()
  })

  async function readAll(topic: string): Promise<readonly ConsumedRecord[]> {
    const consumer = weir.consumer({ topics: [topic], from: 'start', until: 'end', isolation: 'read_committed' })
    const records: ConsumedRecord[] = []
    for await (const record of consumer) records.push(record)
    return records
  }
  const numbers = (records: readonly ConsumedRecord[]) =>
    records.map(({ value }) => Number(Buffer.from(value!).toString())).sort((a, b) => a - b)

  it('commit when the SDK callback returns, and abort when it throws', async () => {
    await weir.admin.createTopic({ name: 'mails', partitions: 2 })
    const producer = weir.producer({ transactionalId: 'postman' })
    const sent = await producer.transaction(async (transaction) => {
      void transaction.send({ topic: 'mails', partition: 0, value: '1' })
      return transaction.send({ topic: 'mails', partition: 1, value: '2' })
    })
    expect(sent).to.include({ partition: 1, offset: 0 })
    const failed = await producer
      .transaction(async (transaction) => {
        await transaction.send({ topic: 'mails', partition: 0, value: '3' })
        throw new TypeError('application error')
      })
      .catch((error: unknown) => error)
    expect(failed).to.be.instanceOf(TypeError)
    const large = await producer
      .transaction((transaction) => {
        void transaction.send({ topic: 'mails', partition: 0, value: '4' })
        void transaction.send({ topic: 'mails', partition: 0, value: '.'.repeat(2_000_000) })
      })
      .catch((error: unknown) => error as WeirError)
    expect(large).to.include({ name: 'MESSAGE_TOO_LARGE' })
    await producer.transaction((transaction) => {
      void transaction.send({ topic: 'mails', partition: 0, value: '5' })
    })
    await until(async () => (numbers(await readAll('mails')).join() === '1,2,5' ? undefined : 'not committed yet'))
    await producer.close()
  })

  it('may be empty', async () => {
    const producer = weir.producer({ transactionalId: 'idler' })
    const consumer = weir.consumer({ group: 'idlers', topics: ['mails'], autoCommit: false, from: 'end' })
    while (consumer.assignment.length === 0) await consumer.poll(100)
    for (let round = 0; round < 3; round++) {
      await producer.transaction((transaction) => {
        transaction.commitOffsets(consumer)
      })
    }
    expect(await producer.transaction(() => 'nothing')).to.equal('nothing')
    await consumer.close()
    await producer.close()
  })

  it('do not skip the input of a transaction that failed before it called commitOffsets', async () => {
    await weir.admin.createTopic({ name: 'inputs', partitions: 1 })
    await weir.producer().send({ topic: 'inputs', value: '7' })
    const producer = weir.producer({ transactionalId: 'hasty' })
    const consumer = weir.consumer({ group: 'hasty', topics: ['inputs'], autoCommit: false })
    const commit = () =>
      producer
        .transaction((transaction) => {
          transaction.commitOffsets(consumer)
        })
        .then(
          () => 'committed',
          (error: WeirError) => error.name
        )
    expect(numbers(await consumer.poll(30_000))).to.deep.equal([7])
    await producer
      .transaction(() => {
        throw new TypeError('too early')
      })
      .catch(() => {})
    await consumer.poll(0)
    expect(await commit()).to.equal('TRANSACTION_ABORTABLE')
    expect(numbers(await consumer.poll(30_000))).to.deep.equal([7])
    expect(await commit()).to.equal('committed')
    await consumer.close()
    await producer.close()
  })

  it('are fenced when a new producer starts with the same transactional id', async () => {
    const old = weir.producer({ transactionalId: 'twin' })
    const young = weir.producer({ transactionalId: 'twin' })
    const send = (value: string) => (transaction: { send(record: object): unknown }) => {
      void transaction.send({ topic: 'mails', partition: 0, value })
    }
    await old.transaction(send('6'))
    await young.transaction(send('7'))
    const fenced = await old.transaction(send('8')).catch((error: unknown) => error as WeirError)
    expect(fenced).to.include({ name: 'PRODUCER_FENCED' })
    await until(async () => (numbers(await readAll('mails')).join() === '1,2,5,6,7' ? undefined : 'unexpected records'))
  })

  it('work with a minimal gRPC client, for which the broker filters out aborted records', async () => {
    await weir.admin.createTopic({ name: 'small', partitions: 1 })
    const [found] = (await weir.admin.describeTopic('small')).partitions
    const leader = grpcNetwork().dial(cluster.brokers[found!.leader - 1]!.grpc)
    const transactionalId = 'script'
    const tooLong = await leader
      .call(methods.transactions.initProducerId, { transactionalId: 'x'.repeat(40_000), timeoutMs: 0 }, CALL_MS)
      .catch((error: unknown) => error as WeirError)
    expect(tooLong).to.include({ name: 'INVALID_REQUEST' })
    let producer = await leader.call(methods.transactions.initProducerId, { transactionalId, timeoutMs: 0 }, CALL_MS)
    for (const [value, commit] of [
      ['dropped', false],
      ['kept', true]
    ] as const) {
      const transaction = { transactionalId, ...producer }
      const record = { value: Buffer.from(value), headers: [], timestamp: 0, offset: 0 }
      const {
        partitions: [written]
      } = await leader.call(
        methods.data.produce,
        {
          acks: -1,
          timeoutMs: 0,
          transaction,
          partitions: [
            { topic: 'small', partition: 0, baseSequence: 0, records: { records: [record], compression: '' } }
          ]
        },
        CALL_MS
      )
      expect(written!.status!.code).to.equal(0)
      producer = await leader.call(methods.transactions.endTransaction, { transaction, commit }, CALL_MS)
    }
    const read = async (isolation: 0 | 1) =>
      (
        await leader.call(
          methods.data.fetch,
          {
            maxWaitMs: 0,
            minBytes: 0,
            maxBytes: 0,
            form: 0,
            isolation,
            partitions: [{ topic: 'small', partition: 0, offset: 0, maxBytes: 0 }]
          },
          CALL_MS
        )
      ).partitions[0]!.records.map(({ value }) => Buffer.from(value!).toString()).join()
    await until(async () => ((await read(READ_COMMITTED)) === 'kept' ? undefined : await read(READ_COMMITTED)))
    expect(await read(0)).to.equal('dropped,kept')
    leader.close()
  })

  it(`copy each record exactly once while nodes are killed (${KILLS} kills) @slow`, async () => {
    for (const name of ['orders', 'bills']) await weir.admin.createTopic({ name, partitions: PARTITIONS })
    const progress = { written: 0, copied: 0, isFinished: false }
    const write = async () => {
      const source = weir.producer()
      for (; !progress.isFinished; progress.written++) {
        void source.send({
          topic: 'orders',
          partition: progress.written % PARTITIONS,
          value: String(progress.written)
        })
        await pause(5)
      }
      await source.close()
    }
    const errors = new Set<string>()
    const work = async (name: string) => {
      const producer = weir.producer({ transactionalId: name })
      const consumer = weir.consumer({ group: 'copiers', topics: ['orders'], autoCommit: false })
      while (!progress.isFinished || progress.copied < progress.written) {
        const records = await consumer.poll(100)
        if (records.length === 0) continue
        await producer
          .transaction((transaction) => {
            for (const { partition, value } of records) void transaction.send({ topic: 'bills', partition, value })
            transaction.commitOffsets(consumer)
          })
          .then(
            () => {
              progress.copied += records.length
            },
            (error: unknown) => {
              errors.add((error as WeirError).name)
            }
          )
      }
      await consumer.close()
      await producer.close()
    }
    const workers = [write(), work('copier-1'), work('copier-2')]
    const random = seededRandom(KILLS)
    for (let kill = 0; kill < KILLS; kill++) {
      await pause(500 + random.below(1_500))
      const nodes = [...cluster.brokers, cluster.controllers[random.below(3)]!]
      nodes[kill % nodes.length]!.kill('SIGKILL')
      await pause(3_000)
    }
    progress.isFinished = true
    await Promise.all(workers)
    await waitForMarkers({ clock: systemClock(), timers: systemTimers() }, weir)
    const bills = await readAll('bills')
    expect(numbers(bills), [...errors].join()).to.deep.equal(
      Array.from({ length: progress.written }, (_, number) => number)
    )
  })
})
