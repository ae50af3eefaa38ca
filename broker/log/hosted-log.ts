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
 * The number of logs that are opened, saved or closed concurrently. It is high enough to keep the disk busy. Few file
 * descriptors are needed, because each of these logs has only one small file open.
 */
export const LOG_CONCURRENCY = 16
