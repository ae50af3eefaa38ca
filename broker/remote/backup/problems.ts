// The reasons why a round does not produce a restore point.

import { ErrorCode, WeirError } from '../../../src/base/error-code.ts'
import { ObjectStoreError } from '../../../src/ports.ts'
import type { BackupProblem } from '../../../src/rpc/messages.ts'

export const PROBLEMS_MAX = 20
/** The code of a round that has run out of time. The next round continues it at once. */
export const CATCHING_UP = 'catching-up'

export function partitionProblem(topic: string, partition: number, reason: string): BackupProblem {
  return { code: 'partition', topic, message: `cannot back up ${topic}-${partition}: ${reason}` }
}

/** Throws `error` if it is unexpected. */
export function problemOf(error: unknown): BackupProblem {
  if (!(error instanceof WeirError || error instanceof ObjectStoreError)) throw error
  const isBucket = error instanceof ObjectStoreError || error.code === ErrorCode.KAFKA_STORAGE_ERROR
  return { code: isBucket ? 'bucket' : 'round', topic: '', message: error.message }
}
