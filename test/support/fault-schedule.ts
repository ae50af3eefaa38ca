// Injects seeded random faults (kills, restarts, stops, network isolation and power loss) into one or more nodes. At
// the same time a `Ledger` produces records, a consumer reads them, and admin requests change leaders and topics.
//
// With flush.mode=sync the cluster must survive all of these faults, so every reported violation is a bug.

import { noop } from '../../src/lib/base/async.ts'
import { seededRandom } from '../../src/lib/base/seeded-random.ts'
import type { Weir } from '../../src/client/types.ts'
import { systemClock } from '../../src/lib/os/system.ts'
import type { Random } from '../../src/lib/ports.ts'
import { startCluster, type Cluster, type ClusterOptions, type TestNode } from '../../src/testing/cluster.ts'
import { restoreAll } from './cluster-fixture.ts'
import { Ledger, pause, until, type LedgerReport } from './ledger.ts'
import { expectSameReplicas } from './replicas.ts'

const TOPIC = 'ledger'
const PARTITIONS = 6
/** The topic used by the short-lived producers that start during the faults. */
const SECOND_TOPIC = 'besides'

export interface ScheduleOptions {
  readonly seed: number
  /** The length of the fault injection phase, in ms. */
  readonly durationMs: number
  readonly logLevel?: NonNullable<ClusterOptions['logLevel']>
}

export interface ScheduleReport extends LedgerReport {
  /** Inconsistencies between the records consumed during the faults and the final content of the log. */
  readonly misread: readonly string[]
  /** The send errors of producers that started during the faults. */
  readonly producerErrors: readonly string[]
  /** The injected faults and admin requests in order, followed by a summary of the failed sends. */
  readonly steps: readonly string[]
}

export async function runSchedule(options: ScheduleOptions): Promise<ScheduleReport> {
  const random = seededRandom(options.seed)
  const cluster = await startCluster({
    logLevel: options.logLevel ?? 'silent',
    brokerConfig: {
      'log.checkpoint.interval.ms': '200',
      'drain.timeout.ms': '1500',
      'replica.lag.time.max.ms': '1000'
    },
    controllerConfig: { 'raft.snapshot.entries': '40', 'leader.rebalance.delay.ms': '700' }
  })
  try {
    const weir = await cluster.connect()
    await weir.admin.createTopic({
      name: TOPIC,
      partitions: PARTITIONS,
      replicationFactor: 3,
      configs: {
        'segment.bytes': '30000',
        'max.message.bytes': '16000',
        'min.insync.replicas': String(1 + random.below(2))
      }
    })
    await weir.admin.createTopic({ name: SECOND_TOPIC, partitions: 2, replicationFactor: 3 })
    const ledger = new Ledger(weir, {
      topic: TOPIC,
      partitions: PARTITIONS,
      perSecond: 600,
      producer: { batchBytes: 8_000 }
    }).start()
    await ledger.progress()
    const endReading = startConcurrentReader(weir, ledger)
    const faults = new FaultInjector(cluster, weir, random)
    try {
      return await runAndVerify(cluster, { weir, ledger, endReading, faults, durationMs: options.durationMs })
    } catch (error) {
      ledger.stop().catch(noop)
      throw new Error(`${String(error)}\n${faults.steps.join('\n')}\n${await describeLayout(weir)}`, { cause: error })
    }
  } finally {
    await cluster.close()
  }
}

/** Injects the faults, waits for the cluster to recover, and checks the log. */
async function runAndVerify(
  cluster: Cluster,
  run: {
    readonly weir: Weir
    readonly ledger: Ledger
    readonly endReading: () => Promise<void>
    readonly faults: FaultInjector
    readonly durationMs: number
  }
): Promise<ScheduleReport> {
  const { weir, ledger, endReading, faults, durationMs } = run
  await faults.run(durationMs)
  await restoreAll(cluster)
  faults.note('all nodes are running')
  await faults.adminCallsCompleted()
  await Promise.all([1, 2, 3].map((id) => weir.admin.resumeBroker(id)))
  faults.note('all admin requests have completed')
  await ledger.progress()
  faults.note('all partitions acknowledge writes')
  const report = await ledger.check()
  await endReading()
  faults.note('all records have been read')
  await expectSameReplicas(cluster, weir, TOPIC)
  faults.note('all replicas are equal')
  return {
    ...report,
    misread: ledger.misread,
    producerErrors: faults.producerErrors,
    steps: [...faults.steps, ...summarizeFailures(ledger)]
  }
}

/** Describes the state of each broker and the leader and ISR of each partition, for failure messages. */
async function describeLayout(weir: Weir): Promise<string> {
  const { brokers } = await weir.admin.describeCluster()
  const { partitions } = await weir.admin.describeTopic(TOPIC)
  return [
    ...brokers.map(({ id, state, brokerEpoch }) => `broker ${id} is ${state}, epoch ${brokerEpoch}`),
    ...partitions.map(
      ({ partition, leader, leaderEpoch, isr }) =>
        `partition ${partition}: leader ${leader}, epoch ${leaderEpoch}, ISR ${isr.join(',')}`
    )
  ].join('\n')
}

/** Summarizes the failed sends with one line per error name, including a sample message. */
function summarizeFailures({ failures }: Ledger): string[] {
  return [...new Set(failures.map(({ name }) => name))].map((name) => {
    const matching = failures.filter((failure) => failure.name === name)
    return `${matching.length} sends failed with ${name}, such as: ${matching[0]!.message}`
  })
}

/**
 * Starts a consumer at offset 0 that reports problems in `ledger.misread`. Returns a function that stops the consumer.
 */
function startConcurrentReader(weir: Weir, ledger: Ledger): () => Promise<void> {
  const consumer = weir.consumer({ topics: [TOPIC], from: 'start' })
  const see = ledger.reader('the concurrent reader')
  const reading = (async () => {
    for await (const record of consumer) see(record)
  })()
  return async () => {
    await consumer.close()
    await reading
  }
}

class FaultInjector {
  readonly #cluster: Cluster
  readonly #weir: Weir
  readonly #random: Random
  readonly #nodes: readonly TestNode[]
  /** The operation in progress on each node. A node runs only one operation at a time. */
  readonly #busy = new Map<TestNode, Promise<void>>()
  readonly #adminCalls = new Set<Promise<void>>()
  readonly #isolated = new Set<TestNode>()
  readonly steps: string[] = []
  readonly producerErrors: string[] = []
  readonly #startMs = systemClock().monotonicMs()
  #topics = 0

  constructor(cluster: Cluster, weir: Weir, random: Random) {
    this.#cluster = cluster
    this.#weir = weir
    this.#random = random
    this.#nodes = [...cluster.brokers, ...cluster.controllers]
  }

  async run(durationMs: number): Promise<void> {
    while (systemClock().monotonicMs() - this.#startMs < durationMs) {
      if (this.#random.below(12) === 0) await this.#loseDisk()
      else this.#step()
      await pause(10 + this.#random.below(this.#random.below(3) === 0 ? 700 : 150))
    }
    for (const node of this.#nodes) node.heal()
    await Promise.all(this.#busy.values())
  }

  /** Resolves when all admin requests have completed. */
  async adminCallsCompleted(): Promise<void> {
    await Promise.all(this.#adminCalls)
  }

  #step(): void {
    const node = this.#nodes[this.#random.below(this.#nodes.length)]!
    const kind = this.#random.below(100)
    if (kind < 8) return this.#all('powerLoss', this.#cluster.brokers)
    if (kind < 10) return this.#all('kill', this.#nodes)
    if (kind < 12) return this.#all('powerLoss', this.#nodes)
    if (kind < 28) return this.#admin(kind)
    if (this.#busy.has(node)) return
    if (node.state !== 'running') return this.#do(node, 'start', () => node.start())
    if (this.#isolated.has(node)) {
      this.#isolated.delete(node)
      return this.#do(node, 'heal', () => {
        node.heal()
      })
    }
    if (kind < 40) return this.#do(node, 'kill', () => node.kill())
    if (kind < 52) return this.#do(node, 'restart', () => node.restart())
    if (kind < 64) return this.#do(node, 'powerLoss', () => node.powerLoss())
    if (kind < 74) {
      return this.#do(node, 'powerLoss and start', async () => {
        await node.powerLoss()
        await node.start()
      })
    }
    if (kind < 84) return this.#do(node, 'stop', () => node.stop())
    this.#isolated.add(node)
    return this.#do(node, 'isolate', () => {
      node.isolate()
    })
  }

  #all(what: 'kill' | 'powerLoss', nodes: readonly TestNode[]): void {
    if (this.#random.below(2) === 0) return
    this.note(`${what} of ${nodes.length} nodes at once`)
    for (const node of nodes.filter((one) => !this.#busy.has(one))) {
      this.#do(node, what, async () => {
        await node[what]()
        await node.start()
      })
    }
  }

  /** Deletes all data of one broker, but only if the other two brokers are fully in sync. */
  async #loseDisk(): Promise<void> {
    const broker = this.#cluster.brokers[this.#random.below(3)]!
    // The ISR is only reliable once the controllers have seen every earlier restart.
    const isStable =
      this.#busy.size === 0 &&
      this.#isolated.size === 0 &&
      this.#nodes.every(({ state, isActive }) => state === 'running' && isActive)
    if (!isStable || !(await this.#allInSync())) return
    this.note(`broker ${broker.id} loses its disk`)
    await broker.kill()
    await broker.disk.remove(broker.directory)
    await until(async () => {
      const { brokers } = await this.#weir.admin.describeCluster()
      return brokers.find(({ id }) => id === broker.id)?.state === 'fenced' ? undefined : 'the broker is not fenced'
    })
    await broker.start()
  }

  async #allInSync(): Promise<boolean> {
    const { partitions } = await this.#weir.admin.describeTopic(TOPIC)
    return partitions.every(({ isr }) => isr.length === 3)
  }

  #do(node: TestNode, what: string, act: () => Promise<void> | void): void {
    this.note(`${node.kind} ${node.id} ${what}`)
    if (what !== 'isolate' && what !== 'heal') this.#isolated.delete(node)
    const done = (async () => {
      await act()
    })().finally(() => {
      this.#busy.delete(node)
    })
    this.#busy.set(node, done)
  }

  /** Starts a random admin request or a new producer. The admin requests are allowed to fail. */
  #admin(kind: number): void {
    const { admin } = this.#weir
    const id = 1 + this.#random.below(3)
    const step = (what: string, call: () => Promise<unknown>) => {
      this.note(what)
      const pending = call()
        .then(noop, noop)
        .finally(() => {
          this.#adminCalls.delete(pending)
        })
      this.#adminCalls.add(pending)
    }
    if (kind < 13) return step('elect preferred leaders', () => admin.electLeaders([]))
    if (kind < 16) {
      return step('start a new producer', async () => {
        const producer = this.#weir.producer({ deliveryTimeoutMs: 60_000 })
        await producer.send({ topic: SECOND_TOPIC, value: 'x' }).catch((error: unknown) => {
          this.producerErrors.push(String(error))
        })
        await producer.close()
      })
    }
    if (kind < 18) return step(`transfer leadership to controller ${id}`, () => admin.transferLeadership(id))
    if (kind < 21) return step(`create topic ${++this.#topics}`, () => admin.createTopic({ name: `t${this.#topics}` }))
    if (kind < 23) return step(`delete topic ${this.#topics}`, () => admin.deleteTopic(`t${this.#topics}`))
    if (kind < 25) return step(`resume broker ${id}`, () => admin.resumeBroker(id))
    return step(`drain broker ${id}`, async () => {
      await admin.drainBroker(id, { persistent: true })
      await pause(200)
      await admin.resumeBroker(id)
    })
  }

  note(step: string): void {
    this.steps.push(`${Math.round(systemClock().monotonicMs() - this.#startMs)} ms: ${step}`)
  }
}
