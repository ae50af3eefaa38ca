// A partition log together with the topic, partition and directory that identify it.

import type { PartitionLog } from './partition-log.ts'

export interface HostedLog {
  readonly topic: string
  readonly partition: number
  readonly topicId: string
  /** The name of the partition directory. */
  readonly name: string
  readonly log: PartitionLog
}

/**
 * The number of logs to open, save or close concurrently. It is enough to keep the disk busy, and each log has only one
 * small file open.
 */
export const LOG_CONCURRENCY = 16
