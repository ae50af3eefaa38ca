// Fills a cluster with the data that format version 2 added: compacted segments, transactions, committed offsets,
// users, ACLs and quotas.

import type { TransactionalProducer, Weir } from '../../../../src/client/types.ts'
import { aclLines } from '../stored.ts'
import { until } from './until.ts'

const WAIT_MS = 30_000
const COMPACTED = {
  'cleanup.policy': 'compact',
  'segment.bytes': '1024',
  'min.cleanable.dirty.ratio': '0',
  'max.compaction.lag.ms': '200'
}

export async function fillCoordinated(weir: Weir): Promise<void> {
  await create(weir, 'table', { ...COMPACTED, 'delete.retention.ms': String(100 * 365 * 86_400_000) })
  await create(weir, 'ledger', { ...COMPACTED, 'delete.retention.ms': '0' })
  await create(weir, 'payments', { 'retention.ms': '-1', 'segment.bytes': '1024' })
  await fillTable(weir)
  await using producer = weir.producer({ transactionalId: 'bookkeeper' })
  for (const topic of ['ledger', 'payments']) await fillTransactions(producer, topic)
  await commitOffsets(weir, producer)
  for (const topic of ['table', 'ledger']) await until(`${topic} is compacted`, () => isCompacted(weir, topic))
  await weir.admin.setUser('alice', 'correct horse battery')
  await weir.admin.setQuota({ user: 'alice' }, { producer_byte_rate: 1_000_000 })
}

/** Creates the ACLs, and returns the lines that `aclLines` must return in every later release. */
export async function fillAcls(weir: Weir): Promise<string[]> {
  await weir.admin.addAcls([
    { principal: 'User:alice', operation: 'READ', resourceType: 'TOPIC', resourceName: 'ri', patternType: 'PREFIXED' },
    { principal: 'User:alice', operation: 'READ', resourceType: 'SUBJECT', resourceName: 'order' },
    {
      principal: 'User:alice',
      operation: 'ALL',
      resourceType: 'GROUP',
      resourceName: 'readers',
      permission: 'DENY',
      host: '10.0.0.1'
    }
  ])
  return aclLines(weir)
}

async function create(weir: Weir, name: string, configs: Record<string, string>): Promise<void> {
  await weir.admin.createTopic({ name, partitions: 1, replicationFactor: 3, configs })
  await weir.admin.waitForTopic(name, WAIT_MS)
}

/** Overwrites ten keys several times, then deletes two of them. */
async function fillTable(weir: Weir): Promise<void> {
  await using producer = weir.producer({ lingerMs: 0 })
  for (let index = 0; index < 42; index++) {
    await producer.send({ topic: 'table', key: `k${index % 10}`, value: index < 40 ? `value ${index}` : null })
  }
}

/** Commits k0, aborts one record, then commits k1 to k10. */
async function fillTransactions(producer: TransactionalProducer, topic: string): Promise<void> {
  const abort = new Error('aborted on purpose')
  for (let index = 0; index <= 10; index++) {
    await producer.transaction((transaction) => transaction.send({ topic, key: `k${index}`, value: 'committed' }))
    if (index > 0) continue
    await producer
      .transaction(async (transaction) => {
        await transaction.send({ topic, key: 'k0', value: 'aborted' })
        throw abort
      })
      .catch((error: unknown) => {
        if (error !== abort) throw error
      })
  }
}

/** Commits offsets for two groups, one directly and one in a transaction. */
async function commitOffsets(weir: Weir, producer: TransactionalProducer): Promise<void> {
  for (const group of ['readers', 'copiers']) {
    await using consumer = weir.consumer({ group, topics: ['payments'], from: 'start', autoCommit: false })
    await consumer.poll(WAIT_MS)
    if (group === 'readers') await consumer.commit()
    else
      await producer.transaction((transaction) => {
        transaction.commitOffsets(consumer)
      })
  }
}

async function isCompacted({ admin }: Weir, topic: string): Promise<boolean> {
  const [end] = await admin.offsets(topic, 'end')
  const directories = await Promise.all([1, 2, 3].map((id) => admin.describeLogDir(id)))
  return directories.every(
    ({ replicas }) => replicas.find((replica) => replica.topic === topic)?.compaction?.compactedOffset === end!.offset
  )
}
