// Restores an empty cluster from a bucket with one damaged object, and compares what it lacks with what it reports.

import { WeirError } from '../../base/error-code.ts'
import type { BackupVerification, Weir } from '../../client/types.ts'
import {
  costOf,
  failed,
  judgeCost,
  kindOf,
  recordName,
  recordsIn,
  type DamageOutcome,
  type ObjectDamage,
  type OffsetRange
} from './damage-checks.ts'
import type { Inventory } from './point-inventory.ts'

/** Without one of these, nothing of a point can be restored. */
const VITAL_KINDS = new Set(['points/point', 'backup/metadata'])

/** `points` describe the intact bucket, oldest first. Rejects with WeirError if the restore fails or hangs. */
export async function restoreDamaged(
  weir: Weir,
  from: string,
  points: readonly Inventory[],
  damage: ObjectDamage
): Promise<DamageOutcome> {
  const { admin } = weir
  const verification = await admin.verifyBackup({ from, depth: 'content' })
  const other = verification.damage.find(({ key }) => key !== damage.key)
  if (other !== undefined) return failed(`verification reports the intact object ${other.key}`)
  if (!verification.intact && damage.damage !== 'flip' && !(await dryRunError(weir, from)).includes(damage.key))
    return failed('a dry run does not name the object')
  if (VITAL_KINDS.has(kindOf(damage.key))) return restoreEarlier(weir, from, points, verification)
  const { partitions, pieces } = points.at(-1)!
  const downloadedTopics = verification.damage.map(({ topic }) => topic).filter((topic) => topic !== '')
  await admin.restoreCluster({ from, acceptLoss: !verification.intact, downloadedTopics })
  await admin.waitForRestore()
  const { losses } = await admin.listDataLosses()
  const cost = recordsIn(costOf(pieces, damage))
  const absent = { 'the restored cluster lacks': await findWrongRecords(weir, partitions) }
  if (kindOf(damage.key) !== 'backup/index') {
    const reported = { 'verification reports': recordsIn(verification.damage), 'the losses have': recordsIn(losses) }
    return judgeCost(cost, { ...absent, ...reported })
  }
  // Only the index had the offsets of its partitions.
  const named = partitions.filter((one) =>
    losses.some(({ partition, topic }) => topic === one.topic && partition === one.partition)
  )
  return judgeCost(cost, { ...absent, 'the partitions with losses have': recordsIn(named) })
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

async function restoreEarlier(
  weir: Weir,
  from: string,
  points: readonly Inventory[],
  verification: BackupVerification
): Promise<DamageOutcome> {
  // A point without a marker is not listed, so verification has already selected the one before it.
  const offered = verification.intact ? verification.point : verification.earlierPoint
  const earlier = points.slice(0, -1).find(({ point }) => point.sequence === offered?.sequence)
  if (earlier === undefined) return failed('verification offers no recent earlier point')
  await weir.admin.restoreCluster({ from, atMs: earlier.point.timeMs })
  await weir.admin.waitForRestore()
  const [wrong] = await findWrongRecords(weir, earlier.partitions)
  if (wrong !== undefined) return failed(`the restore of the earlier point differs from it in ${wrong}`)
  const records = recordsIn(points.at(-1)!.partitions).size - recordsIn(earlier.partitions).size
  return { outcome: 'earlier point', records, problem: '' }
}

/** Names the records that are absent, and describes any that is unexpected. The value of a record is its name. */
async function findWrongRecords(weir: Weir, expected: readonly OffsetRange[]): Promise<ReadonlySet<string>> {
  const wrong = new Set(recordsIn(expected))
  const topics = [...new Set(expected.map(({ topic }) => topic))]
  for await (const record of weir.consumer({ topics, from: 'start', until: 'end' })) {
    const name = recordName(record, record.offset)
    const value = Buffer.from(record.value ?? []).toString()
    if (value.trimEnd() !== name || !wrong.delete(name)) wrong.add(`an unexpected record at ${name}`)
  }
  return wrong
}
