// The programs that use the SDK in a swarm simulation. Each time a program runs, it randomly picks one of the usage
// patterns that the API allows.

import type {
  ConsumedRecord,
  Consumer,
  GroupConsumer,
  GroupConsumerOptions,
  Transaction
} from '../../../../src/client/types.ts'
import type { ReaderChecker } from '../checkers/reader-checker.ts'
import type { TransactionAttempt } from '../checkers/write-history.ts'
import { drawContent, readRecord } from './records.ts'
import { runProcesses, SESSION_TIMEOUT_MS, type SdkProcess } from './sdk-process.ts'
import { CODEC_NAMES, pick } from './swarm-plan.ts'
import type { Swarm } from './swarm.ts'

const POLL_MS = 400
/** A batch must fit into the smallest segment. */
const BATCH_BYTES = 1_024

/**
 * Returns random options for a group member. One in four members is static. Rebalance handlers may be slow or may block
 * the event loop.
 */
function memberOptions(swarm: Swarm, name: string, process: SdkProcess): Partial<GroupConsumerOptions> {
  const isStatic = swarm.plan.script.randomFor(`static ${name}`).below(4) === 0
  return {
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    rebalanceTimeoutMs: 3_000,
    onCommitError: swarm.note,
    onCoordinatorTimeout: swarm.note,
    ...(isStatic ? { instanceId: name } : {}),
    ...(process.random.below(2) === 0 ? { onAssigned: () => process.work(), onRevoked: () => process.work() } : {})
  }
}

/** Runs an idempotent producer that uses the SDK's default partitioner. */
export function produceRecords(swarm: Swarm): Promise<void> {
  const { topics, world, writes } = swarm
  return runProcesses(swarm, 'writer', async (process) => {
    const { random, weir } = process
    const producer = process.own(
      weir.producer({
        compression: pick(random, ['none', 'none', ...CODEC_NAMES] as const),
        lingerMs: pick(random, [0, 20]),
        batchBytes: BATCH_BYTES,
        deliveryTimeoutMs: 8_000,
        maxBlockMs: 4_000,
        metadataMaxAgeMs: 2_000
      })
    )
    while (!process.isClosing) {
      for (let left = swarm.isRunning ? 1 + random.below(3) : 0; left > 0; left--) {
        const id = writes.add('writer')
        producer.send({ topic: pick(random, topics), ...drawContent(id, world.nowMs, random) }).then((delivery) => {
          writes.acknowledged(id, delivery)
        }, swarm.note)
      }
      await world.sleep(50 + random.below(600))
    }
  })
}

/** Runs a consumer without a group. Each process reads all topics from the start. */
export function consumeAlone(swarm: Swarm): Promise<void> {
  return runProcesses(swarm, 'reader', (process) => {
    const isolation = pick(process.random, ['read_committed', 'read_committed', 'read_uncommitted'] as const)
    const reading = swarm.reading('reader', { isolation, delivery: 'exactly-once' })
    swarm.goals.set('reader', () => reading.unread(swarm.topics))
    const consumer = process.own(process.weir.consumer({ topics: swarm.topics, from: 'start', isolation }))
    return consume(swarm, process, consumer, (record) => {
      reading.see(readRecord(record))
    })
  })
}

/** Runs a group of two members. */
export async function consumeInGroup(swarm: Swarm): Promise<void> {
  const delivery = swarm.plan.script.randomFor('delivery').below(3) === 0 ? 'at-most-once' : 'at-least-once'
  const reading = swarm.reading('group sdk', { isolation: 'read_committed', delivery })
  swarm.goals.set('group sdk', () => reading.unread(swarm.topics))
  await Promise.all(
    ['member1', 'member2'].map((name) => runSdkMember(swarm, name, { groupId: 'sdk', delivery, reading }))
  )
}

interface SdkGroup {
  readonly groupId: string
  readonly delivery: 'at-least-once' | 'at-most-once'
  readonly reading: ReaderChecker
}

/** Runs a group member that commits automatically or manually, and sometimes seeks backward. */
export function runSdkMember(swarm: Swarm, name: string, { delivery, groupId, reading }: SdkGroup): Promise<void> {
  return runProcesses(swarm, name, (process) => {
    const autoCommit = delivery === 'at-most-once' || process.random.below(3) > 0
    const commitsWhenRevoked = !autoCommit && process.random.below(2) === 0
    const onRevoked = async () => {
      if (!process.isClosing) await consumer.commit().catch(swarm.note)
    }
    const consumer: GroupConsumer = process.own(
      process.weir.consumer({
        ...memberOptions(swarm, name, process),
        ...(commitsWhenRevoked ? { onRevoked } : {}),
        group: groupId,
        topics: swarm.topics,
        delivery,
        autoCommit
      })
    )
    // Seeking to an offset from a deleted topic would skip records in the re-created topic.
    const maySeek = delivery === 'at-least-once' && !swarm.reusesTopicNames
    return consume(
      swarm,
      process,
      consumer,
      (record) => {
        reading.see(readRecord(record))
        swarm.used('SDK group', record.topic)
      },
      async ({ offset, partition, topic }) => {
        if (!autoCommit && (!commitsWhenRevoked || process.random.below(4) === 0)) await consumer.commit()
        if (!maySeek || !swarm.isRunning || process.random.below(30) > 0) return
        await consumer.seek(topic, partition, offset).catch(swarm.note)
      }
    )
  })
}

/**
 * Consumes by polling or by iterating over records or batches, and sometimes pauses a partition. If the process is
 * shutting down, any records that have not been handled yet are dropped. `afterHandling` is called with the first
 * record of each handled batch.
 */
async function consume(
  swarm: Swarm,
  process: SdkProcess,
  consumer: Consumer,
  handle: (record: ConsumedRecord) => void,
  afterHandling?: (first: ConsumedRecord) => Promise<void>
): Promise<void> {
  const handleAll = async (records: readonly ConsumedRecord[]) => {
    if (records.length === 0) return
    await process.work()
    if (process.isClosing) return
    for (const record of records) handle(record)
    swarm.reads += records.length
    if (swarm.isRunning && process.random.below(30) === 0) void pauseBriefly(swarm, process, consumer, records[0]!)
    await afterHandling?.(records[0]!)
  }
  if (process.random.below(2) === 0) {
    while (!process.isClosing) await handleAll(await consumer.poll(POLL_MS))
    return
  }
  let isDone = false
  const closing = swarm.world
    .until(() => isDone || swarm.isStopping, Infinity, 1_000)
    .then(() => consumer.close())
    .catch(swarm.note)
  try {
    const maxRecords = pick(process.random, [undefined, undefined, 3, 10_000])
    for await (const item of maxRecords === undefined ? consumer : consumer.batches({ maxRecords })) {
      await handleAll(Symbol.iterator in item ? [...item] : [item])
      if (process.isClosing) break
    }
  } finally {
    isDone = true
    await closing
  }
}

async function pauseBriefly(
  swarm: Swarm,
  process: SdkProcess,
  consumer: Consumer,
  { partition, topic }: ConsumedRecord
): Promise<void> {
  try {
    consumer.pause(topic, partition)
    await swarm.world.sleep(process.random.below(1_500))
    consumer.resume(topic, partition)
  } catch (error) {
    // The partition was revoked or the consumer was closed.
    swarm.note(error)
  }
}

/** Thrown by the program to abort a transaction. */
class DeliberateAbort extends Error {}

/** Runs two group members that copy each record from the first topic to the second topic exactly once. */
export async function copyExactlyOnce(swarm: Swarm): Promise<void> {
  const input = swarm.topics[0]!
  const reading = swarm.reading('group copy', { isolation: 'read_committed', delivery: 'at-least-once' })
  swarm.goals.set('group copy', () => swarm.writes.uncopied(input))
  await Promise.all(
    ['copier1', 'copier2'].map((name) =>
      runProcesses(swarm, name, async (process) => {
        const { random, weir } = process
        const producer = process.own(
          weir.producer({
            transactionalId: name,
            transactionTimeoutMs: 5_000,
            deliveryTimeoutMs: 5_000,
            maxBlockMs: 4_000,
            batchBytes: BATCH_BYTES
          })
        )
        const consumer = process.own(
          weir.consumer({
            ...memberOptions(swarm, name, process),
            group: 'copy',
            topics: [input],
            autoCommit: false
          })
        )
        const copier = { name, process, consumer, reading }
        while (!process.isClosing) {
          const attempt: TransactionAttempt = { state: 'uncommitted' }
          try {
            const count = await producer.transaction((transaction) => copyPolls(swarm, copier, transaction, attempt))
            attempt.state = 'committed'
            swarm.plan.script.trace(`${name} commits`, `${count} records`)
            if (count > 0) swarm.used('SDK exactly-once')
          } catch (error) {
            swarm.plan.script.trace(`${name} aborts`, String(error))
            if (error instanceof DeliberateAbort) continue
            // After an error, the API allows either restarting the process or continuing with the next transaction.
            if (random.below(4) === 0) throw error
            swarm.note(error)
            await swarm.world.sleep(200)
          }
        }
      })
    )
  )
}

/** Runs the body of one transaction: up to four polls, with `commitOffsets` after each poll or only after the last. */
async function copyPolls(
  swarm: Swarm,
  copier: {
    readonly name: string
    readonly process: SdkProcess
    readonly consumer: GroupConsumer
    readonly reading: ReaderChecker
  },
  transaction: Transaction,
  attempt: TransactionAttempt
): Promise<number> {
  const { consumer, name, process, reading } = copier
  const { random } = process
  const commitsEachPoll = random.below(3) === 0
  let count = 0
  for (let polls = 1 + random.below(4); polls > 0; polls--) {
    const records = (await consumer.poll(POLL_MS)).map(readRecord)
    for (const record of records) {
      reading.see(record)
      const id = swarm.writes.add(name, attempt, record.id)
      swarm.plan.script.trace(`${name} copies`, `${record.id} at ${record.partition}@${record.offset} as ${id}`)
      transaction.send({ topic: swarm.topics[1]!, ...drawContent(id, swarm.world.nowMs, random) }).then((delivery) => {
        swarm.writes.acknowledged(id, delivery)
      }, swarm.note)
    }
    count += records.length
    if (records.length > 0) await process.work()
    if (commitsEachPoll || polls === 1) transaction.commitOffsets(consumer)
    if (swarm.isRunning && random.below(25) === 0) throw new DeliberateAbort()
  }
  attempt.state = 'committing'
  return count
}
