// The reasons why a round does not produce a complete restore point.

import { ErrorCode, WeirError } from '../../../../src/lib/base/error-code.ts'
import { ObjectStoreError } from '../../../../src/lib/ports.ts'
import type { BackupProblem } from '../../../../src/lib/rpc/messages.ts'

export const PROBLEMS_MAX = 20
/** The code of a round that has run out of time. The next round continues it at once. */
export const CATCHING_UP = 'catching-up'
/** The code of a topic with partitions that a partial point repeats from an earlier point. */
export const STALE = 'stale'
export const STALE_TOPICS_MAX = 1_000
/** A failover makes rounds fail too, so failures only affect the cluster's health after this long. */
export const TOLERATED_MS = 15_000

export function staleProblem(topic: string, partitions: readonly number[]): BackupProblem {
  const subject =
    partitions.length === 1
      ? `partition ${partitions[0]} of ${topic} is`
      : `partitions ${partitions.join(', ')} of ${topic} are`
  return { code: STALE, topic, message: `${subject} stale: the restore point has only what an earlier point had` }
}

export function partitionProblem(topic: string, partition: number, reason: string): BackupProblem {
  return { code: 'partition', topic, message: `cannot back up ${topic}-${partition}: ${reason}` }
}

/** Throws `error` if it is unexpected. */
export function problemOf(error: unknown): BackupProblem {
  if (!(error instanceof WeirError || error instanceof ObjectStoreError)) throw error
  const isBucket = error instanceof ObjectStoreError || error.code === ErrorCode.KAFKA_STORAGE_ERROR
  return { code: isBucket ? 'bucket' : 'round', topic: '', message: error.message }
}
