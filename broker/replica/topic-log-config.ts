// Builds the configuration of a partition log from the topic and broker configurations.

import type { BrokerConfig, TopicConfig } from '../../src/config/keys.ts'
import type { LogConfig } from '../log/log-config.ts'

export function buildLogConfig(topic: TopicConfig, broker: BrokerConfig): LogConfig {
  const policies = topic['cleanup.policy'].split(',')
  const isDeleted = policies.includes('delete')
  const isCompacted = policies.includes('compact')
  const maxLagMs = topic['max.compaction.lag.ms']
  return {
    segmentBytes: topic['internal.segment.bytes'] > 0 ? topic['internal.segment.bytes'] : topic['segment.bytes'],
    // Only sealed segments are compacted, so a segment must roll within max.compaction.lag.ms.
    segmentMs: isCompacted ? Math.min(topic['segment.ms'], maxLagMs) : topic['segment.ms'],
    segmentJitterMs: topic['segment.jitter.ms'],
    indexIntervalBytes: topic['index.interval.bytes'],
    segmentIndexBytes: topic['segment.index.bytes'],
    retentionMs: isDeleted ? topic['retention.ms'] : -1,
    retentionBytes: isDeleted ? topic['retention.bytes'] : -1,
    compaction: isCompacted
      ? {
          minDirtyRatio: topic['min.cleanable.dirty.ratio'],
          minLagMs: topic['min.compaction.lag.ms'],
          maxLagMs,
          deleteRetentionMs: topic['delete.retention.ms']
        }
      : undefined,
    messageTimestampType: topic['message.timestamp.type'],
    flushMode: topic['flush.mode'],
    flushMessages: topic['flush.messages'],
    flushMs: topic['flush.ms'],
    fileDeleteDelayMs: topic['file.delete.delay.ms'],
    producerIdExpirationMs: broker['producer.id.expiration.ms']
  }
}
