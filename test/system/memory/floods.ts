// Floods broker processes with short-lived producers, then groups, then transactional ids, while a steady producer, a
// transactional producer and a group consumer run.
//
// Creating a cgroup needs privileges. The brokers instead get the budget and the heap limit that they and Node.js derive
// from a cgroup's limit, which is half of it each, and their peak RSS is compared with that limit.

import { setTimeout as sleep } from 'node:timers/promises'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, type Weir } from '../../../src/client/index.ts'
import { CLIENT_TABLES, type TableName } from '../../../src/lib/base/memory/table-budget.ts'
import { until } from '../../support/ledger.ts'
import { Flooder, range, type Tally } from './flooder.ts'
import { peakRssMib, scrape, type Finding } from './overload.ts'

export interface Floods {
  readonly budgetMib: number
  readonly heapMib: number
  readonly rssMibMax: number
  /** The number of producers that write to every partition. They come first. */
  readonly wideProducers: number
  readonly producers: number
  /** The number of groups, and of transactional ids. */
  readonly ids: number
  readonly deadlineMs: number
}

const MIB = 1024 * 1024
const BROKERS = 2
const FLOODED = 'requests'
const PARTITIONS = 200
const STEADY_INTERVAL_MS = 50

export async function floods(size: Floods): Promise<readonly Finding[]> {
  const cluster = await startCluster(size)
  const late: Finding[] = []
  const deadline = setTimeout(() => {
    late.push([`the nodes were killed after ${size.deadlineMs} ms`, false])
    cluster.killAll()
  }, size.deadlineMs)
  try {
    await using weir = await connect({ bootstrap: cluster.bootstrap })
    await weir.admin.createTopic({ name: FLOODED, partitions: PARTITIONS, replicationFactor: BROKERS })
    await weir.admin.createTopic({ name: 'steady', partitions: 2, replicationFactor: BROKERS })
    return [...(await measure(size, cluster, weir)), ...late]
  } finally {
    clearTimeout(deadline)
    cluster.killAll()
    await cluster.close()
  }
}

async function startCluster({ budgetMib, heapMib }: Floods): Promise<LocalCluster> {
  const options = process.env['NODE_OPTIONS'] ?? ''
  process.env['NODE_OPTIONS'] = `${options} --max-old-space-size=${heapMib}`
  try {
    return await LocalCluster.start({
      controllers: 1,
      brokers: BROKERS,
      port: 'free',
      brokerConfig: { 'memory.budget.bytes': String(budgetMib * MIB) },
      // The flooder does not follow leader changes, which a busy machine could cause.
      controllerConfig: { 'broker.session.timeout.ms': '20000' }
    })
  } finally {
    process.env['NODE_OPTIONS'] = options
  }
}

async function measure(size: Floods, cluster: LocalCluster, weir: Weir): Promise<Finding[]> {
  const leaders = (await weir.admin.describeTopic(FLOODED)).partitions.map(({ leader }) => leader)
  const flooder = await Flooder.connect(cluster.brokers, FLOODED, leaders)
  const steady = new SteadyClients(weir)
  const findings: Finding[] = []
  const flood = async (what: string, table: TableName, run: () => Promise<Tally>, rejection = 'NONE') => {
    const startMs = performance.now()
    const tally = await run()
    const seconds = Math.round((performance.now() - startMs) / 1000)
    const isExpected = Object.keys(tally).every((error) => error === 'NONE' || error === rejection)
    const { notices = [], problems } = await weir.admin.describeHealth()
    const notice = notices.find(({ message }) => message.includes(`table of ${CLIENT_TABLES[table].noun}`))
    findings.push(
      [`${what} took ${seconds} s: ${JSON.stringify(tally)}`, isExpected],
      [`health reports ${notice?.message ?? JSON.stringify([...problems, ...notices])}`, notice !== undefined]
    )
  }
  try {
    await steady.start()
    const { ids, producers, wideProducers } = size
    const wide = await flooder.producers(wideProducers, true)
    const what = `${wideProducers} producers on ${PARTITIONS} partitions each`
    findings.push([`${what}: ${JSON.stringify(wide)}`, wide['NONE'] === wideProducers * PARTITIONS])
    await flood(`${producers} producers`, 'producers', () => flooder.producers(producers))
    await flood(`${ids} groups`, 'groups', () => flooder.groups(ids), 'GROUP_MAX_SIZE_REACHED')
    await flood(`${ids} transactional ids`, 'transactionalIds', () => flooder.transactionalIds(ids), 'POLICY_VIOLATION')
    findings.push(await steady.finish())
  } catch (error) {
    findings.push([`the run failed: ${String(error)}`, false])
  } finally {
    steady.stop()
    flooder.close()
  }
  for (const broker of cluster.brokers) {
    const metrics = await scrape(broker).catch(() => undefined)
    if (metrics === undefined) {
      findings.push([
        `${broker.name} does not respond: ${broker.hasLogged('heap out of memory') ? 'out of memory' : broker.tail()}`,
        false
      ])
      continue
    }
    const rssMib = peakRssMib(broker)
    const evictions = metrics('weir_table_evictions_total')
    findings.push([
      `${broker.name} evicted ${evictions} entries, and its peak RSS was ${rssMib} MiB`,
      rssMib < size.rssMibMax
    ])
  }
  return findings
}

/** Writes numbered records, alternately inside and outside a transaction, and reads them in a group. */
class SteadyClients {
  readonly #weir: Weir
  readonly #read: string[] = []
  readonly #errors: unknown[] = []
  #written = 0
  #slowestMs = 0
  #isWriting = true
  #isReading = true
  #writer: Promise<unknown> | undefined

  constructor(weir: Weir) {
    this.#weir = weir
  }

  /** Resolves once the group and the transactional id exist. */
  async start(): Promise<void> {
    const onError = (error: unknown) => this.#errors.push(error)
    this.#writer = this.#write().catch(onError)
    void this.#consume().catch(onError)
    await this.#untilRead(() => 2)
  }

  async finish(): Promise<Finding> {
    this.#isWriting = false
    await this.#writer
    await this.#untilRead(() => this.#written)
    const isExact = this.#read.toSorted((a, b) => Number(a) - Number(b)).join() === range(this.#written).join()
    const counts = `wrote ${this.#written} records (the slowest in ${Math.round(this.#slowestMs)} ms) and read ${this.#read.length}`
    return [
      `the steady clients ${counts}, with errors: ${this.#errors.join() || 'none'}`,
      isExact && this.#errors.length === 0
    ]
  }

  stop(): void {
    this.#isWriting = false
    this.#isReading = false
  }

  #untilRead(count: () => number): Promise<void> {
    const isDone = () => this.#read.length >= count() || this.#errors.length > 0
    return until(() => (isDone() ? undefined : `${this.#read.length} of ${count()} records were read`), 60_000)
  }

  /** The plain producer also visits the flooded partitions in turn, each of which has evicted it since its last visit. */
  async #write(): Promise<void> {
    const plain = this.#weir.producer()
    const transactional = this.#weir.producer({ transactionalId: 'steady' })
    while (this.#isWriting) {
      const startMs = performance.now()
      await plain.send({ topic: FLOODED, partition: (this.#written / 2) % PARTITIONS, value: 'steady' })
      await plain.send({ topic: 'steady', value: String(this.#written) })
      this.#written++
      await transactional.transaction((transaction) =>
        transaction.send({ topic: 'steady', value: String(this.#written) })
      )
      this.#written++
      this.#slowestMs = Math.max(this.#slowestMs, performance.now() - startMs)
      await sleep(STEADY_INTERVAL_MS)
    }
  }

  async #consume(): Promise<void> {
    const consumer = this.#weir.consumer({ group: 'steady', topics: ['steady'], from: 'start' })
    while (this.#isReading)
      for (const { value } of await consumer.poll(200)) this.#read.push(Buffer.from(value ?? '').toString())
  }
}
