// Tests transactional consume-transform-produce with Kafka's TransactionalMessageCopier. In one test, the copier takes
// turns with a Python gRPC client. Another test kills the brokers and the copier. Every record must arrive exactly once
// and in order.

import { expect } from 'chai'

import { partitionOfId } from '../../../src/lib/metadata/partition-of-id.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, type Weir } from '../../../src/client/index.ts'
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import { pause } from '../../support/ledger.ts'
import { repoPath } from '../../support/paths.ts'
import { Application } from './application.ts'
import { isSelected } from './clients.ts'
import { run, skip, tailOf } from './external-program.ts'
import { findKafka, toolCommand } from './kafka-tools.ts'
import { installPythonStubs } from './python-stubs.ts'
import { within } from './within.ts'

const KILLS = Number(process.env['KILLS'] ?? 8)
const STEP_MS = 90_000
const PER_TURN = 50
const RECORDS_PER_KILL = 10_000
const TURNS = 4

const numbered = (count: number) => Array.from({ length: count }, (_, number) => `record ${number}`)

describe('interop: transactional copiers', function () {
  if (!isSelected('copiers')) return
  this.timeout(600_000 + KILLS * 30_000)
  let classpath: string
  let cluster: LocalCluster
  let weir: Weir

  before(async function () {
    const found = await findKafka()
    if ('missing' in found) return skip(this, found.missing)
    classpath = found.classpath
    cluster = await LocalCluster.start({ controllers: 1, brokers: 3, port: 'free', logLevel: 'error' })
    weir = await connect({ bootstrap: cluster.bootstrap })
  })
  after(async () => {
    await weir?.close()
    await cluster?.close()
  })

  const create = (...names: readonly string[]) =>
    weir.admin.createTopics(names.map((name) => ({ name, partitions: 1, replicationFactor: 3 })))

  async function valuesOf(topic: string, isolation: 'read_committed' | 'read_uncommitted'): Promise<string[]> {
    const values: string[] = []
    for await (const { value } of weir.consumer({ topics: [topic], from: 'start', until: 'end', isolation })) {
      values.push(Buffer.from(value!).toString())
    }
    return values
  }

  const reaches = (topic: string, count: number, why = () => '') =>
    within(STEP_MS, async () => {
      await pause(200)
      const { length } = await valuesOf(topic, 'read_committed')
      return length >= count ? undefined : `${topic} has ${length} of ${count} records ${why()}`
    })

  /**
   * Returns the copier's arguments. The output topic name is also the group and transactional id. `size` is the number
   * of records per transaction.
   */
  const javaCopier = (from: string, to: string, size: number, ...more: readonly string[]) =>
    toolCommand(classpath, 'TransactionalMessageCopier', [
      '--broker-list',
      cluster.kafkaBootstrap.join(','),
      '--input-topic',
      from,
      '--input-partition',
      '0',
      '--output-topic',
      to,
      '--consumer-group',
      to,
      '--transactional-id',
      to,
      '--transaction-size',
      String(size),
      '--transaction-timeout',
      '15000',
      '--enable-random-aborts',
      ...more
    ])

  it('copies each record once when Python gRPC and Java copiers alternate in two stages', async function () {
    const installed = await installPythonStubs()
    if ('missing' in installed) return skip(this, installed.missing)
    const turns = {
      python: (from: string, to: string) =>
        run(
          installed.python,
          [
            '-B',
            repoPath('test/system/interop/clients/python/copier.py'),
            cluster.bootstrap.join(','),
            installed.stubs,
            to,
            from,
            to,
            String(PER_TURN)
          ],
          { timeoutMs: STEP_MS }
        ),
      java: (from: string, to: string) =>
        run('java', javaCopier(from, to, 10, '--max-messages', String(PER_TURN)), { timeoutMs: STEP_MS })
    }
    await create('first', 'second', 'third')
    const input = numbered(TURNS * PER_TURN)
    const producer = weir.producer()
    await Promise.all(input.map((value) => producer.send({ topic: 'first', value })))
    // A Java program and a Python program take turns copying records. They share a transactional id, and each resumes
    // from the other's offset. They copy the topic `first` to `second`, and then `second` to `third`. The topic
    // `second` includes aborted transactions.
    for (const [from, to, order] of [
      ['first', 'second', [turns.python, turns.java]],
      ['second', 'third', [turns.java, turns.python]]
    ] as const) {
      for (let turn = 0; turn < TURNS; turn++) {
        const result = await order[turn % 2]!(from, to)
        expect(result.code, tailOf(result)).to.equal(0)
        await reaches(to, (turn + 1) * PER_TURN)
      }
    }
    // The Python copier converts values to uppercase, and handles each record in exactly one of the two stages.
    expect(await valuesOf('second', 'read_committed')).to.deep.equal(
      input.map((value, index) => (Math.floor(index / PER_TURN) % 2 === 0 ? value.toUpperCase() : value))
    )
    expect(await valuesOf('third', 'read_committed')).to.deep.equal(input.map((value) => value.toUpperCase()))
    const aborted = (await valuesOf('third', 'read_uncommitted')).length - input.length
    expect(aborted).to.be.above(0)
    console.log(
      `    ${input.length} records copied exactly once in ${2 * TURNS} runs; ${aborted} aborted records skipped`
    )
  })

  /**
   * Kills the leader of the partition that `id` maps to, calls `meanwhile`, restarts the broker, and waits until it
   * rejoins the ISR.
   */
  async function killLeader(topic: string, id: string, meanwhile: () => Promise<void>): Promise<void> {
    const { partitions } = await weir.admin.describeTopic(topic)
    const { leader } = partitions[partitionOfId(id, partitions.length)]!
    const broker = cluster.brokers.find((one) => one.id === leader)!
    broker.expectExit()
    broker.kill('SIGKILL')
    await broker.exited
    await meanwhile()
    await broker.start()
    await broker.ready()
    await within(STEP_MS, async () =>
      (await weir.admin.describeTopic(topic)).partitions.every(({ isr }) => isr.length === 3)
        ? undefined
        : `${topic} is under-replicated`
    )
  }

  it(`copies each record once while coordinators, leaders and the copier are killed (${KILLS} kills)`, async () => {
    await create('orders', 'bills')
    // The copying program stops at the end offset that it saw at startup. Write enough records that it is still copying
    // when the last process is killed.
    const input = numbered(KILLS * RECORDS_PER_KILL)
    const producer = weir.producer()
    await Promise.all(input.map((value) => producer.send({ topic: 'orders', value })))
    const start = (size = 10) => new Application('java', javaCopier('orders', 'bills', size))
    let copier = start()
    const awaitProgress = async () => {
      await reaches('bills', (await valuesOf('bills', 'read_committed')).length + PER_TURN, () => copier.state)
    }
    try {
      await awaitProgress()
      for (let kill = 0; kill < KILLS; kill++) {
        const topic = [TRANSACTIONS_TOPIC, 'bills', OFFSETS_TOPIC, undefined][kill % 4]
        if (topic === undefined) {
          await copier.kill()
          copier = start()
          await awaitProgress()
        } else await killLeader(topic, 'bills', awaitProgress)
      }
      await copier.kill()
      copier = start(RECORDS_PER_KILL)
      await reaches('bills', input.length, () => copier.state)
    } finally {
      await copier.kill()
    }
    const output = await valuesOf('bills', 'read_committed')
    expect(
      output.findIndex((value, index) => value !== input[index]),
      'index of the first wrong record'
    ).to.equal(-1)
    const aborted = (await valuesOf('bills', 'read_uncommitted')).length - input.length
    console.log(`    ${output.length} records copied exactly once and in order; ${aborted} aborted records skipped`)
  })
})
