// Generates random record batches, some of which are invalid.

import { headerOf, writeBatchHeader, type BatchHeader } from '../../../../src/lib/records/batch.ts'
import {
  buildBatch,
  buildControlBatch,
  type BatchOptions,
  type NewRecord
} from '../../../../src/lib/records/builder.ts'
import { CODECS } from '../../../../src/lib/records/compression.ts'
import type { Dice } from '../dice.ts'
import { RECORD_TIME } from './setup.ts'

/** A timestamp in the year 2100. */
const FUTURE = 4_102_444_800_000

export function someRecords(dice: Dice): NewRecord[] {
  const text = (...values: string[]) => (dice.chance(0.07) ? null : Buffer.from(dice.pick(values)))
  return dice.times(1, 4, () => ({
    key: text('k1', 'k2', ''),
    value: text('v', 'value', '', 'x'.repeat(200)),
    headers: dice.chance(0.2) ? dice.times(1, 2, () => ({ key: dice.pick(['h', '']), value: text('1', '') })) : [],
    timestamp: dice.mostly(RECORD_TIME + 10 * dice.int(0, 9), [-1, 0, FUTURE], 0.04)
  }))
}

export function validBatch(dice: Dice, records: readonly NewRecord[], options: BatchOptions = {}): Uint8Array {
  return buildBatch(records, { codec: dice.mostly(CODECS[0], CODECS, 0.4), ...options })
}

/**
 * Returns a batch with a random defect. Never returns null, because Kafka does not respond if the `records` field is
 * null.
 */
export function defectiveBatch(dice: Dice): Uint8Array {
  const batch = validBatch(dice, someRecords(dice))
  const header = headerOf(batch, 0)
  const withHeader = (changes: Partial<BatchHeader>) => () => {
    writeBatchHeader(batch, 0, { ...header, ...changes })
    return batch
  }
  return dice.pick<() => Uint8Array>([
    () => new Uint8Array(0),
    () => batch.subarray(0, -1),
    () => batch.subarray(0, 30),
    () => batch.with(batch.length - 1, batch.at(-1)! ^ 1),
    () => Buffer.concat([batch, batch]),
    () =>
      buildControlBatch({
        type: 'COMMIT',
        producerId: 1,
        producerEpoch: 0,
        coordinatorEpoch: 0,
        timestamp: RECORD_TIME
      }),
    withHeader({ baseOffset: 5 }),
    withHeader({ leaderEpoch: 3 }),
    withHeader({ maxTimestamp: RECORD_TIME + 500 }),
    withHeader({ recordCount: header.recordCount + 1 }),
    withHeader({ recordCount: 0 }),
    withHeader({ lastOffsetDelta: header.lastOffsetDelta + 1 }),
    withHeader({ producerId: 1, producerEpoch: 0 })
  ])()
}
