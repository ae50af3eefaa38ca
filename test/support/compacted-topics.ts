// Creates compacted topics in a test cluster, drives their compaction, and reads what is left of them.

import { Kafka, logLevel } from 'kafkajs'
import { randomUUID } from 'node:crypto'

import type { Transaction, TransactionalProducer, Weir } from '../../src/client/types.ts'
import type { Cluster } from '../../src/testing/cluster.ts'
import { until } from './ledger.ts'

export const FAST_CLEANER = { 'log.cleaner.backoff.ms': '20' }
/** Every record is compacted at once, and a delete horizon expires with the next pass. */
export const EAGER_COMPACTION = {
  'cleanup.policy': 'compact',
  'max.compaction.lag.ms': '1',
  'min.cleanable.dirty.ratio': '0',
  'delete.retention.ms': '0'
}
/** Key of the records that `compact` and `readWithKafkajs` append. Readers leave them out. */
export const FILLER = 'filler'

/** Runs `passes` passes over all of partition 0 on every running replica. Each pass needs a new record. */
export async function compact(cluster: Cluster, weir: Weir, topic: string, passes = 1): Promise<void> {
  await using producer = weir.producer()
  for (let pass = 0; pass < passes; pass++) {
    const { offset } = await producer.send({ topic, partition: 0, key: FILLER, value: '' })
    for (const { id } of cluster.brokers.filter(({ state }) => state === 'running')) {
      await until(async () => {
        const replica = (await weir.admin.describeLogDir(id)).replicas.find((one) => one.topic === topic)
        const reached = replica?.compaction?.compactedOffset ?? Infinity
        return reached > offset ? undefined : `broker ${id} has compacted ${topic} up to ${reached}, not ${offset + 1}`
      })
    }
  }
}

/** Aborts the transaction after `run`. */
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

/** The committed records of a topic as `key=value`, by the SDK. */
export async function readWithSdk(weir: Weir, topic: string): Promise<string[]> {
  const lines: string[] = []
  const consumer = weir.consumer({ topics: [topic], from: 'start', until: 'end', isolation: 'read_committed' })
  for await (const { key, value } of consumer) lines.push(entry(key, value))
  return lines.filter((line) => !isFiller(line))
}

/** The same by kafkajs, which applies the list of aborted transactions itself. A last record marks the end. */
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
