// Implements `weir bench partitions`, which measures the time to create a topic with many partitions, to elect all
// leaders, and to delete the topic.

import { rounded } from './latencies.ts'
import type { BenchContext } from './context.ts'

const READY_TIMEOUT_MS = 120_000
const NAME_DIGITS = 8

export interface PartitionsReport {
  readonly partitions: number
  readonly replicationFactor: number
  /** The time until the controller has committed the new topic. */
  readonly createMs: number
  /** The time from the create request until a broker knows the leader of every partition. */
  readonly ledMs: number
  /** The time from the delete request until the deletion is committed. */
  readonly deleteMs: number
}

/** Runs the partitions benchmark. If it fails, deletes any topic that it created and then rejects with WeirError. */
export async function benchPartitions(
  context: BenchContext,
  partitions: number,
  replicationFactor: number
): Promise<PartitionsReport> {
  const {
    clock,
    weir: { admin }
  } = context
  const name = `weir-bench-${context.random.id().slice(0, NAME_DIGITS)}`
  const startMs = clock.monotonicMs()
  await admin.createTopic({ name, partitions, replicationFactor, configs: { 'file.delete.delay.ms': '0' } })
  const createMs = clock.monotonicMs() - startMs
  context.onProgress(0)
  let ledMs: number
  let deletingMs: number
  try {
    await admin.waitForTopic(name, READY_TIMEOUT_MS)
    ledMs = clock.monotonicMs() - startMs
    context.onProgress(partitions)
  } finally {
    deletingMs = clock.monotonicMs()
    await admin.deleteTopic(name, { purge: true })
  }
  return {
    partitions,
    replicationFactor,
    createMs: rounded(createMs),
    ledMs: rounded(ledMs),
    deleteMs: rounded(clock.monotonicMs() - deletingMs)
  }
}
