// The clients of the soak test. Each workload starts its clients, and returns a function that stops and checks them.
// An error in a client's background loop is an unhandled rejection, which fails the run.

import { setTimeout as sleep } from 'node:timers/promises'

import { Kafka, logLevel } from 'kafkajs'

import { startDrillWorker } from '../../../src/cli/drill-member/start.ts'
import type { ConsumedRecord, Consumer, Weir } from '../../../src/client/types.ts'
import { Copiers } from '../../../src/drill/copiers.ts'
import { KEYS, Ledger } from '../../../src/drill/ledger.ts'
import { QueueWorkers } from '../../../src/drill/queue-workers.ts'
import { Workload } from '../../../src/drill/workload.ts'
import { systemClock, systemTimers } from '../../../src/lib/os/system.ts'
import { LiveCheck } from './live-check.ts'
import type { WorkloadReport } from './verdict.ts'

const TIME = { clock: systemClock(), timers: systemTimers() }
const LINGER_MS = 100
const POLL_MS = 250
const CATCH_UP_MS = 60_000
const TRANSACTION_RECORDS = 10
const ABORTED_VALUE = 'aborted'
const ABORT = new Error('the soak test aborts this transaction')

export interface WorkloadContext {
  readonly weir: Weir
  readonly bootstrap: readonly string[]
  readonly kafkaBootstrap: readonly string[]
  readonly retentionMs: number
}

type Finish = () => Promise<readonly WorkloadReport[]>

export async function startWorkloads(context: WorkloadContext): Promise<Finish> {
  const starts = [startGroups, startCompaction, startTransactions, startQueue, startCopy]
  const finishers = await Promise.all(starts.map((start) => start(context)))
  return async () => (await Promise.all(finishers.map((finish) => finish()))).flat()
}

/** Two groups read a topic. Its records are large, so that the tail caches stop growing during the warm-up. */
async function startGroups(context: WorkloadContext): Promise<Finish> {
  const { kafkaBootstrap, weir } = context
  const topic = await createTopic(context, 'events')
  const ledger = new Ledger(3_000)
  const sdkCheck = new LiveCheck(ledger)
  const kafkaCheck = new LiveCheck(ledger)
  const members = [1, 2].map(() =>
    consume(weir.consumer({ group: 'sdk', topics: [topic], from: 'start' }), (record) => sdkCheck.add(record))
  )
  const kafka = new Kafka({ brokers: [...kafkaBootstrap], logLevel: logLevel.NOTHING })
  const consumer = kafka.consumer({ groupId: 'kafkajs', maxWaitTimeInMs: POLL_MS })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({
    eachMessage: ({ message: { key, offset, value }, partition }) => {
      kafkaCheck.add({ topic, partition, offset: Number(offset), key, value, timestamp: 0, headers: [] })
      return Promise.resolve()
    }
  })
  const writer = produce(weir, topic, ledger, 100)
  return async () => {
    await writer.stop()
    await catchUp(() => sdkCheck.isCaughtUp && kafkaCheck.isCaughtUp)
    await Promise.all([...members.map((stop) => stop()), consumer.disconnect()])
    const lowestStartOffset = Math.min(...(await weir.admin.offsets(topic, 'start')).map(({ offset }) => offset))
    return [
      await sdkCheck.finish('SDK group'),
      await kafkaCheck.finish('Kafka group'),
      { name: 'retention', activity: { lowestStartOffset }, violations: {} }
    ]
  }
}

async function startCompaction(context: WorkloadContext): Promise<Finish> {
  const topic = await createTopic(context, 'compacted', { 'cleanup.policy': 'compact' })
  const ledger = new Ledger(200)
  const writer = produce(context.weir, topic, ledger, 30)
  return async () => {
    await writer.stop()
    const { acked, ackedLost: removed, ...violations } = await ledger.evaluate(readAll(context.weir, topic))
    // The ledger cycles through the keys, so its last records are the ones that compaction must keep.
    let latestLost = Math.min(KEYS, ledger.sent)
    for await (const record of readAll(context.weir, topic)) {
      if (Number.parseInt(textOf(record), 10) >= ledger.sent - KEYS) latestLost--
    }
    return [{ name: 'compaction', activity: { acked, removed }, violations: { ...violations, latestLost } }]
  }
}

/** Aborts and commits transactions in turn. */
async function startTransactions(context: WorkloadContext): Promise<Finish> {
  const { weir } = context
  const topic = await createTopic(context, 'transactional')
  const ledger = new Ledger(200)
  const check = new LiveCheck(ledger)
  let aborted = 0
  let abortedVisible = 0
  const consumer = weir.consumer({ topics: [topic], from: 'start', isolation: 'read_committed' })
  const stopReading = consume(consumer, (record) => {
    if (textOf(record) === ABORTED_VALUE) abortedVisible++
    else check.add(record)
  })
  const producer = weir.producer({ transactionalId: 'soak' })
  const stopWriting = repeat(async () => {
    const records = Array.from({ length: TRANSACTION_RECORDS }, () => ledger.next())
    try {
      await producer.transaction(async (transaction) => {
        await Promise.all(records.map(({ key }) => transaction.send({ topic, key, value: ABORTED_VALUE })))
        throw ABORT
      })
    } catch (error) {
      if (error !== ABORT) throw error
      aborted += records.length
    }
    const deliveries = await producer.transaction((transaction) =>
      Promise.all(records.map(({ key, value }) => transaction.send({ topic, key, value })))
    )
    for (const [index, { number }] of records.entries()) ledger.acknowledged(number, deliveries[index]!, 0)
  })
  return async () => {
    await stopWriting()
    await catchUp(() => check.isCaughtUp)
    await stopReading()
    return [await check.finish('commits'), { name: 'aborts', activity: { aborted }, violations: { abortedVisible } }]
  }
}

async function startQueue(context: WorkloadContext): Promise<Finish> {
  const topic = await createTopic(context, 'jobs')
  const ledger = new Ledger(200)
  const workers = new QueueWorkers(
    (report) => startDrillWorker(context.bootstrap, topic, 'workers', report),
    () => performance.now()
  )
  process.once('exit', () => workers.killAll())
  workers.add()
  const writer = produce(context.weir, topic, ledger, 20)
  return async () => {
    await writer.stop()
    const { acked, failed } = ledger
    await catchUp(() => workers.count(acked).unprocessed <= 0)
    await workers.stop()
    return [{ name: 'queue', activity: { acked }, violations: { failed, ...workers.count(acked) } }]
  }
}

/** Copies a topic in transactions that include the group's offsets. The whole copy is retained and read at the end. */
async function startCopy(context: WorkloadContext): Promise<Finish> {
  const { weir } = context
  const from = await createTopic(context, 'original')
  const to = await createTopic(context, 'copy', { 'retention.ms': '-1', 'segment.ms': String(2 ** 31) })
  const ledger = new Ledger(200)
  const copiers = new Copiers({ ...TIME, weir, from, to })
  const writer = produce(weir, from, ledger, 5)
  return async () => {
    await writer.stop()
    await copiers.finish()
    const violations = { failed: ledger.failed, ...(await ledger.evaluateCopy(readAll(weir, to))) }
    return [{ name: 'exactly-once copy', activity: { acked: ledger.acked }, violations }]
  }
}

async function createTopic(
  { retentionMs, weir }: WorkloadContext,
  name: string,
  overrides: Readonly<Record<string, string>> = {}
): Promise<string> {
  const configs = { 'min.insync.replicas': '2', 'segment.ms': '15000', 'retention.ms': `${retentionMs}`, ...overrides }
  await weir.admin.createTopic({ name, partitions: 3, replicationFactor: 3, configs })
  return name
}

function produce(weir: Weir, topic: string, ledger: Ledger, rate: number): Workload {
  return new Workload({ ...TIME, topic, ledger, rate, producer: weir.producer({ acks: 'all', lingerMs: LINGER_MS }) })
}

/** Returns a function that stops the consumer. */
function consume(consumer: Consumer, onRecord: (record: ConsumedRecord) => void): () => Promise<void> {
  const stop = repeat(async () => {
    for (const record of await consumer.poll(POLL_MS)) onRecord(record)
  })
  return () => stop().then(() => consumer.close())
}

/** Returns a function that stops the loop after its current step. */
function repeat(step: () => Promise<void>): () => Promise<void> {
  const stop = new AbortController()
  const running = (async () => {
    while (!stop.signal.aborted) await step()
  })()
  return () => {
    stop.abort()
    return running
  }
}

/** Also resolves after CATCH_UP_MS, so that the check that follows reports what is missing. */
async function catchUp(isDone: () => boolean): Promise<void> {
  const deadlineMs = performance.now() + CATCH_UP_MS
  while (!isDone() && performance.now() < deadlineMs) await sleep(POLL_MS)
}

function readAll(weir: Weir, topic: string): AsyncIterable<ConsumedRecord> {
  return weir.consumer({ topics: [topic], from: 'start', until: 'end', isolation: 'read_committed' })
}

function textOf({ value }: ConsumedRecord): string {
  return Buffer.from(value ?? []).toString()
}
