// Opens the partition logs in a broker's data directory.

import type { BrokerConfig } from '../../src/config/keys.ts'
import type { Ports } from '../../src/ports.ts'
import type { SegmentCleaning } from '../log/compaction/segment-cleaner.ts'
import { LogManager } from '../log/log-manager.ts'

/** Rejects if the data directory is in use or belongs to another node. */
export function openLogs(config: BrokerConfig, ports: Ports, cleaning: SegmentCleaning): Promise<LogManager> {
  return LogManager.open({
    dir: config['data.dir'],
    nodeId: config['node.id'],
    clusterId: config['cluster.id'],
    disk: ports.disk,
    clock: ports.clock,
    timers: ports.timers,
    random: ports.random,
    logger: ports.logger,
    metrics: ports.metrics,
    flushConcurrency: config['log.flush.concurrency'],
    tailCacheBytes: config['log.tail.cache.bytes'],
    checkpointIntervalMs: config['log.checkpoint.interval.ms'],
    retentionCheckIntervalMs: config['log.retention.check.interval.ms'],
    minFreeBytes: config['log.min.free.bytes'],
    scrub: { bytesPerSecond: config['log.scrub.bytes.per.second'], intervalMs: config['log.scrub.interval.ms'] },
    cleaner: {
      cleaning,
      intervalMs: config['log.cleaner.backoff.ms'],
      mapBytesMax: config['log.cleaner.dedupe.buffer.size'],
      ioBytesPerSecond: config['log.cleaner.io.max.bytes.per.second']
    }
  })
}
