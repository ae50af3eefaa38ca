// Cancels any number of partition moves.

import type { Admin, Outcome, PartitionMove, TopicPartition } from '../types.ts'

/** The maximum number of partitions in one MovePartitions request. */
const CANCELS_PER_REQUEST = 10_000

export async function cancelMoves(
  admin: Admin,
  listed: readonly Pick<PartitionMove, 'topic' | 'partition' | 'queued'>[]
): Promise<{ readonly canceled: readonly TopicPartition[]; readonly failed: readonly Outcome<TopicPartition>[] }> {
  // Cancel the queued moves first. Otherwise they would start in the slots of the canceled ones.
  const ordered = listed.toSorted((a, b) => Number(b.queued === true) - Number(a.queued === true))
  const outcomes = []
  for (let start = 0; start < ordered.length; start += CANCELS_PER_REQUEST) {
    const part = ordered.slice(start, start + CANCELS_PER_REQUEST)
    outcomes.push(
      ...(await admin.movePartitions(part.map(({ topic, partition }) => ({ topic, partition, replicas: [] }))))
    )
  }
  const canceled = outcomes.flatMap(({ topic, partition, error }) => (error === undefined ? { topic, partition } : []))
  // A move that has completed in the meantime is not a failure.
  const failed = outcomes.filter(({ error }) => error !== undefined && error.name !== 'NO_REASSIGNMENT_IN_PROGRESS')
  return { canceled, failed }
}
