// One trial of the `mirror` drill. It mirrors new topics under load and restarts a broker on each side. Then it kills the
// source during a transaction, forces the promotion, and moves the producers and a group to the standby.

import { deferred, noop, sleep } from '../../lib/base/async.ts'
import { WeirError } from '../../lib/base/error-code.ts'
import type { ConsumedRecord, Weir } from '../../client/types.ts'
import type { Clock, Timers } from '../../lib/ports.ts'
import type { DrillCluster, DrillNode } from '../drill-runner.ts'
import { Ledger } from '../ledger.ts'
import { RECOVERY_MAX_MS, until, untilOrTimeout } from '../polling.ts'
import { Workload } from '../workload.ts'
import { checkFailover, type FailoverViolations } from './failover-checks.ts'

export interface MirrorSide {
  readonly cluster: DrillCluster & { readonly kafkaBootstrap: readonly string[] }
  readonly weir: Weir
}

export interface MirrorTrialOptions {
  readonly source: MirrorSide
  readonly standby: MirrorSide
  /** The produce rate, in records per second. */
  readonly rate: number
  readonly clock: Clock
  readonly timers: Timers
}

export interface MirrorTrialResult extends FailoverViolations {
  readonly copied: number
  /** Records that the source had acknowledged, but that were still in transit. Mirroring is asynchronous. */
  readonly notCopied: number
  readonly wrongWrites: number
  readonly wrongTransactions: number
  /** The time from the loss of the source until every partition of the standby has acknowledged a write. */
  readonly unavailableMs: number
}

const PARTITIONS = [0, 1, 2, 3, 4, 5]
const PAYLOAD_BYTES = 100
const POLL_MS = 100
/** Several new producers make it likely that one gets an id that occurs in the copied batches. */
const NEW_VALUES = ['new-1', 'new-2', 'new-3', 'new-4', 'new-5', 'new-6']

export class MirrorTrial {
  readonly #options: MirrorTrialOptions
  /** The name of the mirror, the topic, the group and the transactional id. */
  readonly #name: string
  readonly #transactionTopic: string
  readonly #consumed = PARTITIONS.map(() => 0)
  /** True once the group has committed an offset in every partition. */
  #hasCommitted = false
  #isConsuming = true

  constructor(options: MirrorTrialOptions, name: string) {
    this.#options = options
    this.#name = name
    this.#transactionTopic = `${name}-transactions`
  }

  /** `choose` returns a random integer below its argument. */
  async run(choose: (count: number) => number): Promise<MirrorTrialResult> {
    const { source, standby, timers } = this.#options
    const name = this.#name
    await this.#create()
    const ledger = new Ledger(PAYLOAD_BYTES)
    const producer = source.weir.producer({ acks: 'all', lingerMs: 1 })
    const workload = new Workload({ ...this.#options, topic: name, producer, ledger })
    const consuming = this.#consume()
    // A failure is reported when the promise is awaited below.
    consuming.catch(noop)
    try {
      await until(this.#options, 'the group to commit', () => this.#hasCommitted)
      await this.#catchUp()
      for (const side of [source, standby]) {
        const victims = [side.cluster.brokers[choose(side.cluster.brokers.length)]!]
        await kill(victims)
        await this.#restart(side, victims)
      }
      const endTransaction = await this.#openTransaction()
      const confirmed = await this.#catchUp()
      const { differences } = await standby.weir.admin.verifyMirror(name)
      await sleep(timers, choose(500))
      await kill(source.cluster.brokers)
      const acked = ledger.acked
      const consumed = [...this.#consumed]
      const stopping = workload.stop()
      this.#isConsuming = false
      const { copies, resumed, ...outcome } = await this.#failOver()
      await this.#restart(source, source.cluster.brokers)
      await Promise.all([stopping, consuming, endTransaction()])
      await producer.close()
      const originals = await this.#read(source)
      await standby.weir.admin.deleteMirror(name)
      for (const { weir } of [source, standby]) {
        for (const topic of [name, this.#transactionTopic]) await weir.admin.deleteTopic(topic, { purge: true })
      }
      const found = checkFailover(
        PARTITIONS.map((at) => ({
          ...confirmed[at]!,
          source: originals[at]!,
          copy: copies[at]!,
          consumed: consumed[at]!,
          resumed: resumed[at]!
        }))
      )
      const copied = copies.flat().length
      const different = found.different + differences.length
      return { ...found, ...outcome, different, copied, notCopied: Math.max(acked - copied, 0) }
    } finally {
      this.#isConsuming = false
      workload.stop().catch(noop)
    }
  }

  async #create(): Promise<void> {
    const { source, standby } = this.#options
    const name = this.#name
    const durable = { replicationFactor: 3, configs: { 'min.insync.replicas': '2' } }
    await source.weir.admin.createTopic({ name, partitions: PARTITIONS.length, ...durable })
    await source.weir.admin.createTopic({ name: this.#transactionTopic, partitions: 1, ...durable })
    await standby.weir.admin.createMirror({
      name,
      source: { bootstrap: source.cluster.kafkaBootstrap },
      topics: { include: [name, this.#transactionTopic] }
    })
  }

  async #consume(): Promise<void> {
    const { source, timers } = this.#options
    const consumer = source.weir.consumer({ group: this.#name, topics: [this.#name], from: 'start', autoCommit: false })
    while (this.#isConsuming) {
      try {
        for (const { offset, partition } of await consumer.poll(POLL_MS)) {
          this.#consumed[partition] = Math.max(this.#consumed[partition]!, offset + 1)
        }
        await consumer.commit()
        this.#hasCommitted = this.#consumed.every((offset) => offset > 0)
      } catch (error) {
        ignoreFault(error)
      }
      await sleep(timers, POLL_MS)
    }
    await consumer.close().catch(ignoreFault)
  }

  /** Resolves with what the mirror has promised to have in each partition. */
  async #catchUp() {
    const { source, standby } = this.#options
    const { partitions } = await source.weir.admin.describeGroup(this.#name)
    const ends = await this.#ends(source)
    await standby.weir.admin.waitForMirror(this.#name, { timeoutMs: RECOVERY_MAX_MS })
    return PARTITIONS.map((at) => ({
      confirmedEnd: ends[at]!,
      confirmedCommit: partitions.find(({ partition }) => partition === at)!.offset
    }))
  }

  /** Commits one transaction and leaves another open. The returned function ends it. */
  async #openTransaction(): Promise<() => Promise<void>> {
    const topic = this.#transactionTopic
    const producer = this.#options.source.weir.producer({ transactionalId: this.#name })
    await producer.transaction((transaction) => transaction.send({ topic, value: 'committed' }))
    const sent = deferred<undefined>()
    const released = deferred<undefined>()
    const open = producer.transaction(async (transaction) => {
      await transaction.send({ topic, value: 'open' })
      sent.resolve(undefined)
      await released.promise
    })
    await Promise.race([sent.promise, open])
    return async () => {
      released.resolve(undefined)
      await open.catch(ignoreFault)
      await producer.close()
    }
  }

  async #failOver() {
    const { clock, standby } = this.#options
    const topic = this.#name
    const startMs = clock.monotonicMs()
    await standby.weir.admin.promoteMirror(this.#name, { force: true })
    const timesMs: number[] = []
    for (const value of NEW_VALUES) {
      const producer = standby.weir.producer({ acks: 'all' })
      await Promise.all(PARTITIONS.map((partition) => producer.send({ topic, partition, value }).catch(ignoreFault)))
      timesMs.push(clock.monotonicMs() - startMs)
      await producer.close()
    }
    const logs = await this.#read(standby)
    const copies = logs.map((log) => {
      const end = log.findIndex((value) => NEW_VALUES.includes(value))
      return end < 0 ? log : log.slice(0, end)
    })
    const wrongWrites = logs.flatMap((log) =>
      NEW_VALUES.filter((value) => log.filter((one) => one === value).length !== 1)
    ).length
    const wrongTransactions = (await this.#readTransactions()).join() === 'committed,new' ? 0 : 1
    return { copies, wrongWrites, wrongTransactions, resumed: await this.#resume(), unavailableMs: timesMs[0]! }
  }

  /** The new transaction is visible only if the promotion has aborted the open one. */
  async #readTransactions(): Promise<readonly string[]> {
    const { weir } = this.#options.standby
    const topic = this.#transactionTopic
    const producer = weir.producer({ transactionalId: this.#name })
    await producer.transaction((transaction) => transaction.send({ topic, value: 'new' }))
    await producer.close()
    const consumer = weir.consumer({ topics: [topic], from: 'start', isolation: 'read_committed' })
    const values: string[] = []
    await untilOrTimeout(this.#options, async () => {
      values.push(...(await consumer.poll(POLL_MS)).map(textOf))
      return values.includes('new')
    })
    await consumer.close()
    return values
  }

  /** Resolves with the first offset that the group receives from each partition of the standby. */
  async #resume(): Promise<readonly number[]> {
    const { standby } = this.#options
    const consumer = standby.weir.consumer({ group: this.#name, topics: [this.#name], from: 'start' })
    const first = new Map<number, number>()
    await untilOrTimeout(this.#options, async () => {
      for (const { offset, partition } of await consumer.poll(POLL_MS))
        if (!first.has(partition)) first.set(partition, offset)
      return first.size === PARTITIONS.length
    })
    await consumer.close()
    return (await this.#ends(standby)).map((end, partition) => first.get(partition) ?? end)
  }

  async #ends({ weir }: MirrorSide): Promise<readonly number[]> {
    const ends = await weir.admin.offsets(this.#name, 'end')
    return PARTITIONS.map((at) => ends.find(({ partition }) => partition === at)!.offset)
  }

  /** Resolves with the values by partition and offset. */
  async #read({ weir }: MirrorSide): Promise<readonly (readonly string[])[]> {
    const logs = PARTITIONS.map((): string[] => [])
    for await (const record of weir.consumer({ topics: [this.#name], from: 'start', until: 'end' })) {
      logs[record.partition]![record.offset] = textOf(record)
    }
    return logs
  }

  async #restart({ weir }: MirrorSide, nodes: readonly DrillNode[]): Promise<void> {
    await Promise.all(nodes.map((node) => node.start().then(() => node.ready())))
    await until(this.#options, 'all replicas to be in sync', async () => {
      const unhealthy = await weir.admin.listPartitions(undefined, true).catch(ignoreFault)
      return unhealthy?.length === 0
    })
  }
}

async function kill(nodes: readonly DrillNode[]): Promise<void> {
  for (const node of nodes) node.kill('SIGKILL')
  await Promise.all(nodes.map(({ exited }) => exited))
}

function textOf({ value }: ConsumedRecord): string {
  return value === null ? '' : Buffer.from(value).toString()
}

function ignoreFault(error: unknown): undefined {
  if (!(error instanceof WeirError)) throw error
}
