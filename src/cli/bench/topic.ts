// Provides the topic for a benchmark: either an existing topic, or a temporary topic that is deleted afterwards.

import { weirError } from '../../lib/base/error-code.ts'
import type { BenchContext, Load } from './context.ts'

const READY_TIMEOUT_MS = 60_000
const NAME_DIGITS = 8

export interface BenchTopic {
  readonly name: string
  readonly partitions: number
  readonly isTemporary: boolean
}

/** Calls `run` with the benchmark topic. For a temporary topic, first waits until every partition has a leader. */
export async function withTopic<T>(
  context: BenchContext,
  load: Load,
  run: (topic: BenchTopic) => Promise<T>
): Promise<T> {
  const { admin } = context.weir
  if (load.topic !== undefined) {
    const { partitions } = await admin.describeTopic(load.topic)
    return run({ name: load.topic, partitions: partitions.length, isTemporary: false })
  }
  const name = `weir-bench-${context.random.id().slice(0, NAME_DIGITS)}`
  const { partitions, replicationFactor, flushMode } = load
  await admin.createTopic({
    name,
    partitions,
    replicationFactor,
    configs: {
      'min.insync.replicas': String(Math.min(2, replicationFactor)),
      'flush.mode': flushMode,
      // Free the disk space as soon as the topic is deleted.
      'file.delete.delay.ms': '0'
    }
  })
  try {
    await admin.waitForTopic(name, READY_TIMEOUT_MS)
    return await run({ name, partitions, isTemporary: true })
  } finally {
    await admin.deleteTopic(name, { purge: true })
  }
}

/** Maps each broker address to the partitions that it leads. Throws LEADER_NOT_AVAILABLE if a leader is missing. */
export async function leaderAddresses(context: BenchContext, topic: string): Promise<ReadonlyMap<string, number[]>> {
  const [{ partitions }, { brokers }] = await Promise.all([
    context.weir.admin.describeTopic(topic),
    context.weir.admin.describeCluster()
  ])
  const led = new Map<string, number[]>()
  for (const { partition, leader } of partitions) {
    const address = brokers.find(({ id }) => id === leader)?.address
    if (address === undefined) throw weirError('LEADER_NOT_AVAILABLE', `${topic}-${partition} has no leader`)
    led.set(address, [...(led.get(address) ?? []), partition])
  }
  return led
}
