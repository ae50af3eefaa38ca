// The applications of a failback seed, which run on the current primary and report everything to the ledgers. The group
// reads the first topic, and the queue the second.

import { deferred } from '../../../../../src/lib/base/async.ts'
import { JOB_STATES } from '../../../../../src/lib/base/job-state.ts'
import type { ActiveJob, Admin, Job, OutgoingRecord } from '../../../../../src/client/types.ts'
import type { Random } from '../../../../../src/lib/ports.ts'
import type { JobFate } from '../../checkers/failover-jobs.ts'
import type { RecordPosition } from '../../checkers/failover-records.ts'
import type { TransactionAttempt } from '../../checkers/write-history.ts'
import { ProcessLifetime } from '../../process-lifetime.ts'
import { WALL_EPOCH_MS } from '../../sim-ports.ts'
import { contentOf } from '../records.ts'
import { recordWith } from '../schemas.ts'
import { connectProcess, runProcesses, SESSION_TIMEOUT_MS, type SdkProcess } from '../sdk-process.ts'
import { pick } from '../swarm-plan.ts'
import { HOUR_MS } from '../queue/swarm-queue.ts'
import type { Swarm } from '../swarm.ts'
import type { FailbackPlan } from './failback-plan.ts'
import { GROUP, QUEUE, servedRecord, valueText, type Ledgers } from './ledgers.ts'

/** A batch must fit into the smallest segment. */
const PRODUCER = { batchBytes: 1_024, deliveryTimeoutMs: 5_000, maxBlockMs: 4_000 }
/** The longer delays end in a later generation, or never. */
const DELAYS_MS = [500, 5_000, 40_000, HOUR_MS]
/** Shorter than the time for which a promotion waits. */
const STRAGGLER_EVERY_MS = 3_000

const CLOCK_JUMP_MS_MAX = 10_000

class DeliberateAbort extends Error {}

export class Applications {
  readonly #swarm: Swarm
  readonly #plan: FailbackPlan
  readonly #ledgers: Ledgers
  readonly #prefix: string
  readonly #latestAt: () => number
  readonly #killed = deferred<true>()
  /** The id with which the producers encode, once one was registered in this generation. */
  #schemaId: number | undefined

  /** `latestAt` returns the latest time that a broker of either cluster has shown. */
  constructor(swarm: Swarm, plan: FailbackPlan, ledgers: Ledgers, generation: number, latestAt: () => number) {
    this.#swarm = swarm
    this.#plan = plan
    this.#ledgers = ledgers
    this.#prefix = `g${generation}`
    this.#latestAt = latestAt
  }

  /** They run until the swarm's phase is `stopping`. While it is `draining`, they only consume and accept. */
  start(): void {
    const swarm = this.#swarm
    const programs: Record<string, (process: SdkProcess) => Promise<void>> = {
      writer: (process) => this.#produce(process),
      transactions: (process) => this.#transact(process),
      member: (process) => this.#consume(process),
      worker1: (process) => this.#work(process),
      worker2: (process) => this.#work(process)
    }
    for (const [kind, program] of Object.entries(programs)) {
      const name = this.#prefix + kind
      swarm.start(name, () =>
        runProcesses(swarm, name, (process) => this.#untilKilled(program(process), () => process.kill()))
      )
    }
    const admin = new ProcessLifetime(`${this.#prefix}admin`)
    swarm.start(admin.node, () => this.#untilKilled(this.#administer(admin), () => void (admin.alive = false)))
  }

  kill(): void {
    this.#killed.resolve(true)
  }

  /** Writes a few more records, slowly and with timestamps that are a minute old. */
  async straggle(random: Random): Promise<void> {
    const { note, topics, world } = this.#swarm
    const weir = await connectProcess(this.#swarm, new ProcessLifetime(`${this.#prefix}straggler`))
    const producer = weir.producer(PRODUCER)
    for (let left = 4 + random.below(3); left > 0; left--) {
      const [id, record] = this.#draw(random, topics[0]!)
      const timestamp = WALL_EPOCH_MS + Math.floor(world.nowMs) - 60_000
      producer.send({ ...record, timestamp }).then((position) => this.#acknowledged(id, position), note)
      await world.sleep(STRAGGLER_EVERY_MS)
    }
    await weir.close().catch(note)
  }

  /** Makes every dead or waiting job ready. */
  async releaseJobs(admin: Admin): Promise<void> {
    await this.#redrive(admin)
    for (const state of ['scheduled', 'retrying'] as const) {
      const { jobs } = await admin.listJobs(QUEUE, { state, limit: 200 })
      for (const { content, ...job } of jobs) if (content) await this.#retry(admin, contentOf(content).id, job)
    }
  }

  async #untilKilled(program: Promise<void>, kill: () => void): Promise<void> {
    if ((await Promise.race([program, this.#killed.promise])) === true) kill()
  }

  #draw(random: Random, topic: string, attempt?: TransactionAttempt): readonly [string, OutgoingRecord] {
    const { topics, world, writes } = this.#swarm
    const id = writes.add('writer', attempt)
    const schemaId = random.below(2) === 0 ? this.#schemaId : undefined
    const value = schemaId === undefined ? Buffer.from(id) : encode(schemaId, id)
    const record = { topic, key: `k${random.below(12)}`, value, headers: [{ key: 'id', value: Buffer.from(id) }] }
    this.#ledgers.records.sending(id, valueText(value), attempt)
    if (topic !== topics[1]) return [id, record]
    const isDelayed = random.below(3) === 0
    const deliverAt = isDelayed ? WALL_EPOCH_MS + Math.floor(world.nowMs) + pick(random, DELAYS_MS) : 0
    this.#ledgers.jobs.added(id, deliverAt)
    // A delayed job would block its key in an ordered queue.
    return [id, isDelayed ? { ...record, key: id, deliverAt } : record]
  }

  #acknowledged(id: string, position: RecordPosition): void {
    this.#swarm.writes.acknowledged(id, position)
    this.#ledgers.records.acknowledged(id, position)
  }

  async #produce(process: SdkProcess): Promise<void> {
    const { random, weir } = process
    const swarm = this.#swarm
    const producer = process.own(weir.producer(PRODUCER))
    while (!process.isClosing) {
      for (let left = swarm.isRunning ? 1 + random.below(3) : 0; left > 0; left--) {
        const [id, record] = this.#draw(random, pick(random, swarm.topics))
        producer.send(record).then((position) => this.#acknowledged(id, position), swarm.note)
      }
      await swarm.world.sleep(50 + random.below(600))
    }
  }

  async #transact(process: SdkProcess): Promise<void> {
    const { random, weir } = process
    const swarm = this.#swarm
    const producer = process.own(weir.producer({ ...PRODUCER, transactionalId: 'orders', transactionTimeoutMs: 5_000 }))
    while (!process.isClosing) {
      await swarm.world.sleep(random.below(1_500))
      if (!swarm.isRunning) continue
      const attempt: TransactionAttempt = { state: 'uncommitted' }
      const drawn = swarm.topics.map((topic) => this.#draw(random, topic, attempt))
      try {
        const positions = await producer.transaction(async (transaction) => {
          const sent = await Promise.all(drawn.map(([, record]) => transaction.send(record)))
          await swarm.world.sleep(random.below(400))
          if (random.below(4) === 0) throw new DeliberateAbort()
          attempt.state = 'committing'
          return sent
        })
        attempt.state = 'committed'
        for (const [index, [id]] of drawn.entries()) this.#acknowledged(id, positions[index]!)
      } catch (error) {
        if (!(error instanceof DeliberateAbort)) throw error
      }
    }
  }

  async #consume(process: SdkProcess): Promise<void> {
    const swarm = this.#swarm
    const { group, records } = this.#ledgers
    const consumer = process.own(
      process.weir.consumer({
        group: GROUP,
        topics: [swarm.topics[0]!],
        autoCommit: false,
        sessionTimeoutMs: SESSION_TIMEOUT_MS,
        rebalanceTimeoutMs: 3_000,
        onCoordinatorTimeout: swarm.note
      })
    )
    while (!process.isClosing) {
      const polled = (await consumer.poll(400)).map(servedRecord)
      if (polled.length === 0) continue
      for (const record of polled) {
        records.read(record)
        group.received(record)
      }
      swarm.reads += polled.length
      const confirm = group.committing(polled)
      await consumer.commit()
      confirm()
      // The group then lags when it is stopped.
      if (swarm.isRunning) await swarm.world.sleep(process.random.below(1_000))
    }
  }

  async #work(process: SdkProcess): Promise<void> {
    const { random, weir } = process
    const swarm = this.#swarm
    const { deadLetterTopic, isOrdered } = this.#plan
    const { jobs, records } = this.#ledgers
    const confirmations = new Map<Job, () => void>()
    const handle = async (job: ActiveJob) => {
      const record = servedRecord(job)
      records.read(record)
      jobs.started(record.id, this.#latestAt())
      swarm.reads++
      const fate = this.#decide(job, random)
      swarm.plan.script.trace(`${this.#prefix}worker handler`, `${record.id} at ${job.offset}: ${JSON.stringify(fate)}`)
      confirmations.set(job, jobs.changing(record.id, fate))
      await swarm.world.sleep(random.below(pick(random, [30, 30, 30, 1_500])))
    }
    const worker = process.own(
      weir.worker(
        {
          group: QUEUE,
          topics: [swarm.topics[1]!],
          attempts: 1_000,
          ordering: isOrdered ? 'key' : 'none',
          ...(deadLetterTopic !== undefined && { deadLetterTopic }),
          concurrency: pick(random, [3, 20]),
          closeTimeoutMs: pick(random, [100, 3_000]),
          onWarning: swarm.note,
          onSettled: ({ error, job }) => {
            if (error === undefined) confirmations.get(job)?.()
          }
        },
        handle
      )
    )
    let isClosed = false
    const closed = worker.closed.catch(swarm.note).finally(() => (isClosed = true))
    await swarm.world.until(() => isClosed || process.isClosing, Infinity, 200)
    await worker.close().catch(swarm.note)
    await closed
  }

  #decide(job: ActiveJob, random: Random): JobFate {
    const { cluster, isRunning } = this.#swarm
    const outcome = isRunning ? pick(random, ['accept', 'accept', 'accept', 'defer', 'retry', 'reject']) : 'accept'
    if (outcome === 'accept') return { is: 'finished' }
    if (outcome === 'reject') {
      job.reject('the job is invalid')
      return { is: 'dead' }
    }
    const delayMs = pick(random, DELAYS_MS)
    if (outcome === 'defer') job.defer(delayMs)
    else job.retryAfter(delayMs)
    // Any broker may apply the delay, and its clock may jump back before it does.
    const earliestAt = Math.min(...cluster.nodes.map(({ clock }) => clock.wallMs)) - CLOCK_JUMP_MS_MAX
    return { is: 'unfinished', dueAt: earliestAt + delayMs }
  }

  /** Registers schemas, and cancels, retries and redrives jobs. */
  async #administer(lifetime: ProcessLifetime): Promise<void> {
    const swarm = this.#swarm
    const weir = await connectProcess(swarm, lifetime, 5_000)
    await Promise.all([
      swarm.repeat(`${this.#prefix}schema`, 1_500, async (random, step) => {
        const definition = recordWith(step, 'string')
        const { id } = await weir.schemas.register(`${pick(random, swarm.topics)}-value`, definition)
        this.#ledgers.schemas.registered(id, definition.schema)
        this.#schemaId = id
      }),
      swarm.repeat(`${this.#prefix}job-change`, 600, (random) => this.#changeJob(weir.admin, random)),
      swarm.repeat(`${this.#prefix}redrive`, 8_000, (random) => this.#redrive(weir.admin, 1 + random.below(5)))
    ])
    await weir.close().catch(swarm.note)
  }

  async #changeJob(admin: Admin, random: Random): Promise<void> {
    const state = pick(random, [...JOB_STATES, 'scheduled', 'dead'] as const)
    const { jobs } = await admin.listJobs(QUEUE, { state, limit: 20 })
    if (jobs.length === 0) return
    const { content, offset, partition, topic } = pick(random, jobs)
    if (content === undefined) return
    const { id } = contentOf(content)
    if (random.below(3) === 0) return this.#retry(admin, id, { topic, partition, offset })
    const confirm = this.#ledgers.jobs.changing(id, { is: 'finished' })
    this.#swarm.plan.script.trace(`${this.#prefix}admin cancels`, id)
    await admin.cancelJob(QUEUE, { topic, partition, offset })
    confirm()
  }

  async #retry(admin: Admin, id: string, { offset, partition, topic }: RecordPosition): Promise<void> {
    const confirm = this.#ledgers.jobs.retrying(id)
    this.#swarm.plan.script.trace(`${this.#prefix}admin retries`, id)
    await admin.retryJob(QUEUE, { topic, partition, offset })
    confirm()
  }

  async #redrive(admin: Admin, limit?: number): Promise<void> {
    const end = this.#ledgers.jobs.redriving()
    const { error, redriven, skipped } = await admin.redriveQueue(QUEUE, {
      ...(limit && { limit }),
      stallTimeoutMs: 1_000
    })
    this.#swarm.world.note('admin', 'redrive', `${redriven} redriven, ${skipped} skipped, ${error?.name ?? 'ok'}`)
    if (error === undefined) end()
  }
}

/** Encodes `text` with a schema from `recordWith`, in the format of Confluent's serializers. */
function encode(schemaId: number, text: string): Buffer {
  const bytes = Buffer.from([0, 0, 0, 0, 0, 2, 2 * text.length, ...Buffer.from(text)])
  bytes.writeInt32BE(schemaId, 1)
  return bytes
}
