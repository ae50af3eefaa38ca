// Helpers that configure compacted topics in a test cluster, trigger compaction, and read the remaining records.

import { Kafka, logLevel } from 'kafkajs'
import { randomUUID } from 'node:crypto'

import type { Transaction, TransactionalProducer, Weir } from '../../src/client/types.ts'
import type { Cluster } from '../../src/testing/cluster.ts'
import { until } from './ledger.ts'

export const FAST_CLEANER = { 'log.cleaner.backoff.ms': '20' }
/** Topic settings that make records eligible for compaction immediately and remove tombstones in the next pass. */
export const EAGER_COMPACTION = {
  'cleanup.policy': 'compact',
  'max.compaction.lag.ms': '1',
  'min.cleanable.dirty.ratio': '0',
  'delete.retention.ms': '0'
}
/** The key of the records that `compact` and `readWithKafkajs` append. The read helpers omit these records. */
export const FILLER = 'filler'

/**
 * Waits until every running replica has fully compacted partition 0. Repeats this `passes` times, and appends a record
 * each time.
 */
export async function compact(cluster: Cluster, weir: Weir, topic: string, passes = 1): Promise<void> {
  await using producer = weir.producer()
  for (let pass = 0; pass < passes; pass++) {
    const { offset } = await producer.send({ topic, partition: 0, key: FILLER, value: '' })
    for (const { id } of cluster.brokers.filter(({ state }) => state === 'running')) {
      await until(async () => {
        const replica = (await weir.admin.describeLogDir(id)).replicas.find((one) => one.topic === topic)
        const reached = replica?.compaction?.compactedOffset ?? Infinity
        return reached > offset
          ? undefined
          : `broker ${id} has compacted ${topic} up to ${reached}, expected ${offset + 1}`
      })
    }
  }
}

/** Calls `run` inside a transaction and then aborts the transaction. */
export async function abortAfter(
  producer: TransactionalProducer,
  run: (transaction: Transaction) => Promise<unknown>
): Promise<void> {
  const abort = new Error('aborted on purpose')
  await producer
    .transaction(async (transaction) => {
      await run(transaction)
      throw abort
    })
    .catch((error: unknown) => {
      if (error !== abort) throw error
    })
}

const entry = (key: Uint8Array | null, value: Uint8Array | null) =>
  `${Buffer.from(key ?? []).toString()}=${value === null ? 'null' : Buffer.from(value).toString()}`
const isFiller = (line: string) => line.startsWith(`${FILLER}=`)

/** Reads the committed records of a topic with the SDK, and returns them as `key=value` strings. */
export async function readWithSdk(weir: Weir, topic: string): Promise<string[]> {
  const lines: string[] = []
  const consumer = weir.consumer({ topics: [topic], from: 'start', until: 'end', isolation: 'read_committed' })
  for await (const { key, value } of consumer) lines.push(entry(key, value))
  return lines.filter((line) => !isFiller(line))
}

/**
 * Like `readWithSdk`, but uses kafkajs, which filters aborted transactions on the client. Appends a record to detect
 * the end of the log.
 */
export async function readWithKafkajs(brokers: readonly string[], weir: Weir, topic: string): Promise<string[]> {
  const last = randomUUID()
  await using producer = weir.producer()
  await producer.send({ topic, partition: 0, key: FILLER, value: last })
  const consumer = new Kafka({ brokers: [...brokers], logLevel: logLevel.NOTHING }).consumer({
    groupId: last,
    maxWaitTimeInMs: 100
  })
  const lines: string[] = []
  try {
    await consumer.subscribe({ topic, fromBeginning: true })
    await consumer.run({
      autoCommit: false,
      eachMessage: ({ message: { key, value } }) => {
        lines.push(entry(key, value))
        return Promise.resolve()
      }
    })
    await until(() => Promise.resolve(lines.at(-1) === `${FILLER}=${last}` ? undefined : `read ${lines.join(' ')}`))
  } finally {
    await consumer.disconnect()
  }
  return lines.filter((line) => !isFiller(line))
}
