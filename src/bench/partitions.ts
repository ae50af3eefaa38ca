// `weir bench partitions`: how long it takes to create a topic with many partitions, elect all leaders, and delete it.

import { rounded } from './latencies.ts'
import type { BenchContext } from './context.ts'

const READY_TIMEOUT_MS = 120_000
const NAME_DIGITS = 8

export interface PartitionsReport {
  readonly partitions: number
  readonly replicationFactor: number
  /** Until the controller has committed the topic. */
  readonly createMs: number
  /** From the same start until a broker knows a leader for each partition. */
  readonly ledMs: number
  /** Until the deletion is committed. */
  readonly deleteMs: number
}

/** Rejects with WeirError, after deleting the topic if it was created. */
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
  const begunMs = clock.monotonicMs()
  await admin.createTopic({ name, partitions, replicationFactor, configs: { 'file.delete.delay.ms': '0' } })
  const createMs = clock.monotonicMs() - begunMs
  context.onProgress(0)
  let ledMs: number
  let deletingMs: number
  try {
    await admin.waitForTopic(name, READY_TIMEOUT_MS)
    ledMs = clock.monotonicMs() - begunMs
    context.onProgress(partitions)
  } finally {
    deletingMs = clock.monotonicMs()
    await admin.deleteTopic(name)
  }
  return {
    partitions,
    replicationFactor,
    createMs: rounded(createMs),
    ledMs: rounded(ledMs),
    deleteMs: rounded(clock.monotonicMs() - deletingMs)
  }
}
