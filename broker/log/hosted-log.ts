// A partition log together with the topic, partition and directory that identify it.

import type { Cleanup, Hold, Removal } from './cleanup/hold.ts'
import type { PartitionLog } from './partition-log.ts'

export interface HostedLog {
  readonly topic: string
  readonly partition: number
  readonly topicId: string
  /** The name of the partition directory. */
  readonly name: string
  readonly log: PartitionLog
}

/** Supplies holds for any log of a broker. See `LogManager.addHoldSource`. */
export interface HoldSource {
  /**
   * Runs before `cleanup` removes records up to `end`, and before a preview. Many logs may call it at once. It must have
   * a deadline and must not reject: whatever it fails to learn must be reported as a hold.
   */
  refresh?(hosted: HostedLog, cleanup: Cleanup, end: number): Promise<void>
  /**
   * Precedes every removal of records, and prevents it by resolving with false. It must also have a deadline and not
   * reject. A cleanup calls it only for records that the holds have released.
   */
  prepareRemoval?(hosted: HostedLog, removal: Removal): Promise<boolean>
  /** Called for every plan, including at the moment of each deletion and segment swap. It must not read the plan. */
  holds(hosted: HostedLog): readonly Hold[]
}

/**
 * The number of logs that are opened, saved or closed concurrently. It is high enough to keep the disk busy. Few file
 * descriptors are needed, because each of these logs has only one small file open.
 */
export const LOG_CONCURRENCY = 16
