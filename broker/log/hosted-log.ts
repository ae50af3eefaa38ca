// A partition log together with its names.

import type { PartitionLog } from './partition-log.ts'

export interface HostedLog {
  readonly topic: string
  readonly partition: number
  readonly topicId: string
  /** Of its directory. */
  readonly name: string
  readonly log: PartitionLog
}

/** Logs that are opened, saved or closed at one time: enough to keep the disk busy, with one small file open each. */
export const LOGS_AT_ONCE = 16
