// Restores an empty cluster from a bucket with damaged objects, and compares what it lacks with what it reports.

import { WeirError } from '../../lib/base/error-code.ts'
import type { Weir } from '../../client/types.ts'
import {
  costOf,
  failed,
  hasRecords,
  judgeCost,
  kindOf,
  recordName,
  recordsIn,
  type DamageOutcome,
  type ObjectDamage,
  type OffsetRange
} from './damage-checks.ts'
import { isCommitted, withOpenTransaction } from './damage-workload.ts'
import type { Inventory } from './point-inventory.ts'

/** `newest` describes the intact bucket. Rejects with WeirError if the restore fails or hangs. */
export async function restoreDamaged(
  weir: Weir,
  from: string,
  newest: Inventory,
  damages: readonly ObjectDamage[]
): Promise<DamageOutcome> {
  const { admin } = weir
  const costly = damages.filter(({ key }) => hasRecords(kindOf(key)))
  const verification = await admin.verifyBackup({ from, depth: 'content' })
  if (verification.point.sequence !== newest.point.sequence) return failed('verification selects an earlier point')
  const other = verification.damage.find(({ key }) => !costly.some((one) => one.key === key))
  if (other !== undefined) return failed(`verification reports ${other.key}, which costs no records`)
  if (costly.length === 0 && !verification.warnings.some(({ code }) => code === 'single-copy'))
    return failed('verification does not warn that an object is stored only once')
  for (const { damage, key } of costly)
    if (damage !== 'flip' && !(await dryRunError(weir, from)).includes(key))
      return failed('a dry run does not name the object')
  const downloadedTopics = verification.damage.map(({ topic }) => topic)
  await admin.restoreCluster({ from, acceptLoss: !verification.intact, downloadedTopics })
  await admin.waitForRestore()
  const { losses } = await admin.listDataLosses()
  if (losses.some(({ fromOffset }) => fromOffset < 0)) return failed('a loss has unknown offsets')
  const damaged = costly.flatMap((damage) => costOf(newest.pieces, damage))
  const parts = newest.pieces.filter(({ key }) => kindOf(key) === 'tier/part')
  const tiered = recordsIn(parts.flatMap(({ records }) => records ?? []))
  const lost = damaged.map((range) => withOpenTransaction(range, tiered))
  const verified = judgeCost(recordsIn(damaged), { 'verification reports': recordsIn(verification.damage) })
  const predicted = verification.damage.map((one) => ({
    ...one,
    fromOffset: one.lostFromOffset ?? -1,
    toOffset: one.lostToOffset ?? -1
  }))
  const recorded = judgeCost(recordsIn(lost), {
    'verification predicts': recordsIn(predicted),
    'the losses have': recordsIn(losses)
  })
  const read = judgeCost(recordsIn(lost, isCommitted), {
    'the restored cluster lacks': await findWrongRecords(weir, newest.partitions)
  })
  return (
    [verified, recorded, read].find(({ outcome }) => outcome === 'failed') ?? { ...recorded, records: read.records }
  )
}

async function dryRunError({ admin }: Weir, from: string): Promise<string> {
  try {
    await admin.restoreCluster({ from, validateOnly: true })
    return ''
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    return error.message
  }
}

/** Names the records that are absent, and describes any that is unexpected. */
async function findWrongRecords(weir: Weir, expected: readonly OffsetRange[]): Promise<ReadonlySet<string>> {
  const wrong = new Set(recordsIn(expected, isCommitted))
  const topics = [...new Set(expected.map(({ topic }) => topic))]
  for await (const record of weir.consumer({ topics, from: 'start', until: 'end', isolation: 'read_committed' })) {
    const name = recordName(record, record.offset)
    const value = Buffer.from(record.value ?? []).toString()
    if (value.trimEnd() !== name || !wrong.delete(name)) wrong.add(`an unexpected record at ${name}`)
  }
  return wrong
}
