// Settings of a partition log, from its topic and its broker. -1 = no limit.

import type { CompactionRules } from './compaction/cleanable.ts'

export interface CompactionConfig extends CompactionRules {
  /** delete.retention.ms */
  readonly deleteRetentionMs: number
}

export interface LogConfig {
  readonly segmentBytes: number
  readonly segmentMs: number
  readonly segmentJitterMs: number
  readonly indexIntervalBytes: number
  readonly segmentIndexBytes: number
  readonly retentionMs: number
  readonly retentionBytes: number
  /** Undefined when the log is not compacted. */
  readonly compaction: CompactionConfig | undefined
  readonly messageTimestampType: 'CreateTime' | 'LogAppendTime'
  /** sync: every append requests a flush. replicated: only rolls, closing and the next two limits do. */
  readonly flushMode: 'sync' | 'replicated'
  /** For these two, 2^53−1 means no limit. */
  readonly flushMessages: number
  readonly flushMs: number
  readonly fileDeleteDelayMs: number
  readonly producerIdExpirationMs: number
}
