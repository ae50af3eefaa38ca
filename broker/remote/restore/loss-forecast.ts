// Predicts the losses that `PieceWriter` records. It reads each damaged partition again, up to the end of its last gap.

import { partitionKey, type PartitionBackup } from '../../../src/archive/backup/partition-index.ts'
import { parseTierKey } from '../../../src/archive/keys.ts'
import { readNode } from '../../../src/archive/manifest-node.ts'
import { segmentAt } from '../../../src/archive/manifest.ts'
import { corruptObject, type ObjectSource } from '../../../src/archive/object-ref.ts'
import { readSegmentIndex } from '../../../src/archive/segment-index.ts'
import { groupByKey } from '../../../src/base/maps.ts'
import { ObjectStoreError } from '../../../src/ports.ts'
import { baseOffset, isControl, isTransactional, lastOffset, producerId } from '../../../src/records/batch.ts'
import { batchesIn } from '../../../src/records/record.ts'
import type { BackupDamage } from '../../../src/rpc/messages.ts'
import { decodeProducers } from '../../../src/storage/producer-snapshot.ts'
import { readPieces, type SalvagedPoint } from './point-reader.ts'
import { inheritedHead } from './restored-topics.ts'

interface Start {
  readonly offset: number
  /** The first offsets of the open transactions, keyed by producer id. */
  readonly open: Map<number, number>
}

interface Gap {
  readonly firstLostOffset: number
  readonly fromOffset: number
  /** Each abort marker needs an offset. */
  readonly markersEnd: number
  toOffset: number
}

/** Adds the lost offsets to the entries that belong to a partition. Rejects with WeirError or ObjectStoreError. */
export async function forecastLosses(
  source: ObjectSource,
  point: SalvagedPoint,
  damage: readonly BackupDamage[]
): Promise<BackupDamage[]> {
  const gaps = new Map<string, Gap[]>()
  for (const [partition, entries] of groupByKey(damage, partitionKey)) {
    const backup = point.partitions.get(partition)
    if (backup === undefined) continue
    const needsTier = entries.some(({ key }) => parseTierKey(key) !== undefined)
    const afterTier = needsTier ? undefined : await startAfterTier(source, point, backup)
    const start = afterTier ?? { offset: backup.logStartOffset, open: new Map<number, number>() }
    const until = Math.max(...entries.map(({ toOffset }) => toOffset))
    gaps.set(partition, await findGaps(readPieces(source, point, backup, start.offset), start, until))
  }
  return damage.map((one) => {
    const overlaps = ({ fromOffset, toOffset }: Gap) => fromOffset < one.toOffset && toOffset > one.fromOffset
    const gap = gaps.get(partitionKey(one))?.find(overlaps)
    return gap === undefined ? one : { ...one, lostFromOffset: gap.firstLostOffset, lostToOffset: gap.toOffset }
  })
}

async function startAfterTier(
  source: ObjectSource,
  point: SalvagedPoint,
  backup: PartitionBackup
): Promise<Start | undefined> {
  const head = inheritedHead(point, backup)
  const last = head?.root && (await segmentAt((ref) => readNode(source, ref), head.root, head.endOffset - 1))
  if (last === undefined) return undefined
  const { entries, problem } = decodeProducers((await readSegmentIndex(source, last.ref)).producers)
  if (problem !== undefined) throw corruptObject(problem)
  const open = entries.filter(({ currentTxnFirstOffset }) => currentTxnFirstOffset >= 0)
  return { offset: last.endOffset, open: new Map(open.map((one) => [one.producerId, one.currentTxnFirstOffset])) }
}

async function findGaps(pieces: ReturnType<typeof readPieces>, { offset, open }: Start, until: number): Promise<Gap[]> {
  const gaps: Gap[] = []
  let fromOffset = offset
  let gap: Gap | undefined
  for await (const { content, endOffset } of pieces) {
    if (content instanceof ObjectStoreError) {
      if (gap === undefined) {
        const firstLostOffset = [...open.values()].reduce((min, first) => Math.min(min, first), fromOffset)
        gap = { firstLostOffset, fromOffset, markersEnd: fromOffset + open.size, toOffset: endOffset }
        gaps.push(gap)
        open.clear()
      }
      gap.toOffset = endOffset
      continue
    }
    for (const at of batchesIn(content)) {
      fromOffset = lastOffset(content, at) + 1
      if (gap !== undefined && gap.toOffset < gap.markersEnd) gap.toOffset = fromOffset
      else track(open, content, at)
    }
    if (gap !== undefined && gap.toOffset < gap.markersEnd) continue
    gap = undefined
    if (endOffset >= until) break
  }
  return gaps
}

function track(open: Start['open'], bytes: Uint8Array, at: number): void {
  const id = producerId(bytes, at)
  if (isControl(bytes, at)) open.delete(id)
  else if (isTransactional(bytes, at) && !open.has(id)) open.set(id, baseOffset(bytes, at))
}
