// Predicts the losses that `PieceWriter` records. It reads each damaged partition again, up to the end of its last gap.

import { partitionKey } from '../../../../src/lib/archive/backup/partition-index.ts'
import { parseTierKey } from '../../../../src/lib/archive/keys.ts'
import type { ObjectChecks } from '../../../../src/lib/archive/object-checks.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { ObjectStoreError } from '../../../../src/lib/ports.ts'
import { baseOffset, isControl, isTransactional, lastOffset, producerId } from '../../../../src/lib/records/batch.ts'
import { batchesIn } from '../../../../src/lib/records/record.ts'
import type { BackupDamage } from '../../../../src/lib/rpc/messages.ts'
import { GapPlan } from './gap-plan.ts'
import { readPieces, type Piece, type SalvagedPoint } from './point-reader.ts'
import { borrowedHead, inheritedHead } from './restored-topics.ts'

/** The first offsets of the open transactions, keyed by producer id and in offset order. */
type OpenOffsets = Map<number, number>

interface Gap {
  readonly fromOffset: number
  readonly openOffsets: readonly number[]
  /** A log that borrows the tier sees a transaction begin at its first batch after the tier, and aborts it from there. */
  readonly firstUntieredOffset: number
  /** Each marker needs an offset. */
  readonly markersEnd: number
  toOffset: number
}

/** Adds the lost offsets to the entries that belong to a partition. Rejects with WeirError or ObjectStoreError. */
export async function forecastLosses(
  source: ObjectChecks,
  point: SalvagedPoint,
  damage: readonly BackupDamage[]
): Promise<BackupDamage[]> {
  const gaps = new Map<string, (Gap & { readonly firstLostOffset: number })[]>()
  const damagedTiers = new Set(damage.map(({ key }) => parseTierKey(key)?.topicId))
  for (const [partition, entries] of groupByKey(damage, partitionKey)) {
    const backup = point.partitions.get(partition)
    if (backup === undefined) continue
    const readsTier = source.walk.depth === 'content' || damagedTiers.has(backup.topicId)
    const head = readsTier ? undefined : (source.walk.depth === 'packs' ? inheritedHead : borrowedHead)(point, backup)
    const start = head?.root === undefined ? backup.logStartOffset : head.endOffset
    const until = Math.max(...entries.map(({ toOffset }) => toOffset))
    const plan = new GapPlan(source, point, backup)
    const withLoss = (gap: Gap) => {
      const downloaded = plan.firstLostOffset(gap.openOffsets, gap.fromOffset, gap.toOffset - gap.fromOffset)
      return { ...gap, firstLostOffset: Math.min(downloaded, gap.firstUntieredOffset) }
    }
    gaps.set(partition, (await findGaps(readPieces(source, point, backup, start), plan, start, until)).map(withLoss))
  }
  return damage.map((one) => {
    const overlaps = ({ fromOffset, toOffset }: Gap) => fromOffset < one.toOffset && toOffset > one.fromOffset
    const gap = gaps.get(partitionKey(one))?.find(overlaps)
    return gap === undefined ? one : { ...one, lostFromOffset: gap.firstLostOffset, lostToOffset: gap.toOffset }
  })
}

async function findGaps(pieces: AsyncIterable<Piece>, plan: GapPlan, start: number, until: number): Promise<Gap[]> {
  const gaps: Gap[] = []
  const open: OpenOffsets = new Map()
  const untiered: OpenOffsets = new Map()
  let fromOffset = start
  let gap: Gap | undefined
  for await (const { content, endOffset } of pieces) {
    if (content instanceof ObjectStoreError) {
      if (gap === undefined) {
        const [firstUntieredOffset = fromOffset] = untiered.values()
        const markersEnd = fromOffset + open.size
        gap = { fromOffset, openOffsets: [...open.values()], firstUntieredOffset, markersEnd, toOffset: endOffset }
        gaps.push(gap)
        open.clear()
        untiered.clear()
      }
      gap.toOffset = endOffset
      continue
    }
    for (const at of batchesIn(content)) {
      fromOffset = lastOffset(content, at) + 1
      if (gap !== undefined && gap.toOffset < gap.markersEnd) gap.toOffset = fromOffset
      else track(plan.isTiered(fromOffset - 1) ? [open] : [open, untiered], content, at)
    }
    if (gap !== undefined && gap.toOffset < gap.markersEnd) continue
    gap = undefined
    if (endOffset >= until) break
  }
  return gaps
}

function track(views: readonly OpenOffsets[], bytes: Uint8Array, at: number): void {
  const id = producerId(bytes, at)
  for (const open of views) {
    if (isControl(bytes, at)) open.delete(id)
    else if (isTransactional(bytes, at) && !open.has(id)) open.set(id, baseOffset(bytes, at))
  }
}
