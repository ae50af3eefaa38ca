// What the applications of a failback seed share across all generations: their names and their ledgers.

import type { ConsumedRecord } from '../../../../../src/client/types.ts'
import { JobFates } from '../../checkers/failover-jobs.ts'
import { GroupLedger, RecordLedger, SchemaLedger, type ServedRecord } from '../../checkers/failover-records.ts'
import type { World } from '../../world.ts'
import { contentOf } from '../records.ts'

export const GROUP = 'billing'
export const QUEUE = 'mail'

export interface Ledgers {
  readonly records: RecordLedger
  readonly group: GroupLedger
  readonly schemas: SchemaLedger
  readonly jobs: JobFates
}

export function createLedgers(world: World): Ledgers {
  const context = { nowMs: () => world.nowMs, fail: (what: string) => world.fail('failback', what) }
  return {
    records: new RecordLedger(context),
    group: new GroupLedger(context),
    schemas: new SchemaLedger(context),
    jobs: new JobFates(context)
  }
}

/** Unlike UTF-8, this keeps all bytes of an encoded value apart. */
export function valueText(value: Uint8Array | null): string {
  return Buffer.from(value ?? []).toString('latin1')
}

export function servedRecord(record: ConsumedRecord): ServedRecord {
  const { offset, partition, topic, value } = record
  return { id: contentOf(record).id, value: valueText(value), topic, partition, offset }
}
