// Builds compacted logs for the tests of purging and repair.

import { expect } from 'chai'

import type { PartitionLogDependencies } from '../../../../broker/log/log-core.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { isControl } from '../../../../src/lib/records/batch.ts'
import { buildBatch, buildControlBatch, type BatchOptions } from '../../../../src/lib/records/builder.ts'
import { markerAt, recordsOf } from '../../../../src/lib/records/record.ts'
import { cleanerOf, createLogFixture, readAll, split, type LogFixture } from './log-fixture.ts'

export const RETENTION_MS = 1_000
export const COMPACTION = { minDirtyRatio: 0, minLagMs: 0, maxLagMs: 0, deleteRetentionMs: RETENTION_MS }
export const LIMITS = { mapBytesMax: 2 ** 16, ioBytesPerSecond: Infinity, minFreeBytes: 0 }

export function record(key: string, value: string | null, options: BatchOptions = {}): Uint8Array {
  return buildBatch(
    [{ key: Buffer.from(key), value: value === null ? null : Buffer.from(value), headers: [], timestamp: 1 }],
    options
  )
}

export const inTransaction = (producerEpoch: number, baseSequence: number) => ({
  producerId: 7,
  producerEpoch,
  baseSequence,
  transactional: true
})
export const marker = (type: 'ABORT' | 'COMMIT', producerEpoch: number) =>
  buildControlBatch({ type, producerId: 7, producerEpoch, coordinatorEpoch: 0, timestamp: 1 })

/** Lists the record keys (with `!` after a tombstone) and the marker types in a log. */
export async function contentOf(log: PartitionLog): Promise<string> {
  return split(await readAll(log))
    .flatMap((batch) =>
      isControl(batch, 0)
        ? [markerAt(batch, 0)!.type]
        : [...recordsOf(batch, 0)].map(
            ({ key, value }) => `${Buffer.from(key!).toString()}${value === null ? '!' : ''}`
          )
    )
    .filter((word) => word !== 'filler')
    .join(' ')
}

/** Appends a record, seals the active segment and compacts the whole log. */
export async function pass(log: PartitionLog, fixture: Pick<LogFixture, 'disk' | 'time'>): Promise<void> {
  log.append(record('filler', ''), 0)
  log.retention.sealOverdue()
  await log.flusher.flushNow()
  log.setHighWatermark(log.logEndOffset)
  await log.compaction.run(
    cleanerOf({ disk: fixture.disk, clock: fixture.time, timers: fixture.time }).cleaning,
    LIMITS
  )
}

export async function filled(batches: readonly Uint8Array[], deps: Partial<PartitionLogDependencies> = {}) {
  const fixture = await createLogFixture(deps)
  const log = await fixture.open({}, { compaction: COMPACTION })
  for (const batch of [record('first', ''), ...batches]) expect(log.append(batch, 0).ok).to.equal(true)
  const passAfter = async (ms: number) => {
    await fixture.time.advance(ms)
    await pass(log, fixture)
    return contentOf(log)
  }
  return { fixture, log, passAfter }
}
