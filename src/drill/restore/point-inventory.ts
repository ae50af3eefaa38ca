// Reads a whole restore point, and lists which records depend on which bytes. It does not use the walk that verifies
// backups, because the damage matrix judges that walk.

import { readExtent, walkExtents } from '../../lib/archive/backup/extent.ts'
import { backupPrefix, sequenceOfBackupKey, type ListedPoint } from '../../lib/archive/backup/keys.ts'
import { INDEX_FORMAT, type PartitionBackup } from '../../lib/archive/backup/partition-index.ts'
import { readMetadata, readRound } from '../../lib/archive/backup/point.ts'
import { readSliced } from '../../lib/archive/backup/slices.ts'
import type { Bucket } from '../../lib/archive/bucket.ts'
import { otherKey } from '../../lib/archive/duplicates.ts'
import { identityKey, readIdentity } from '../../lib/archive/identity.ts'
import { partKey } from '../../lib/archive/keys.ts'
import { readNode } from '../../lib/archive/manifest-node.ts'
import { verifyBytes, type ObjectRef, type ObjectSource } from '../../lib/archive/object-ref.ts'
import { readSegmentIndex } from '../../lib/archive/segment-index.ts'
import { tierHeadOf } from '../../lib/metadata/remote.ts'
import type { OffsetRange, Piece } from './damage-checks.ts'

export interface Inventory {
  readonly point: ListedPoint
  readonly partitions: readonly OffsetRange[]
  readonly pieces: readonly Piece[]
}

export async function keysOf(bucket: Bucket, prefix = ''): Promise<string[]> {
  const keys = []
  for await (const page of bucket.list(prefix)) keys.push(...page)
  return keys
}

/** Rejects with ObjectStoreError if an object or its copy is missing or corrupt. */
export async function readInventory(bucket: Bucket, point: ListedPoint): Promise<Inventory> {
  const both: ObjectSource = {
    get: async (key, decode, range) => {
      const other = otherKey(key)
      if (other !== undefined) await bucket.get(other, decode, range)
      return await bucket.get(key, decode, range)
    }
  }
  const round = await readRound(both, point.key)
  const image = await readMetadata(both, round)
  await readIdentity(bucket, round.archiveId)
  const pieces: Piece[] = [point.key, round.metadata.key, identityKey(round.archiveId)].map((key) => ({ key }))
  for (const key of await keysOf(bucket, backupPrefix(round.archiveId))) {
    if (!key.endsWith('.round') || sequenceOfBackupKey(key) !== point.sequence) continue
    if ((await readRound(bucket, key)).timeMs === point.timeMs) pieces.push({ key })
  }
  const partitions: OffsetRange[] = []
  for (const index of round.indexes) {
    for await (const entries of readSliced(both, INDEX_FORMAT, index)) {
      for (const entry of entries.filter(({ isExcluded }) => !isExcluded)) {
        const { endOffset: toOffset, logStartOffset: fromOffset, partition, topicId } = entry
        const records = { topic: image.topics.get(topicId)!.name, partition, fromOffset, toOffset }
        const { endOffset, root } = tierHeadOf(image, topicId, partition)
        partitions.push(records)
        pieces.push({ key: index.key, records }, ...(await readChain(both, entry, records)))
        if (root !== undefined) pieces.push(...(await readTier(both, root, { ...records, toOffset: endOffset })))
      }
    }
  }
  const copies = pieces.flatMap((piece) => {
    const key = otherKey(piece.key)
    return key === undefined ? [] : { ...piece, key }
  })
  return { point, partitions, pieces: [...pieces, ...copies] }
}

async function readChain(bucket: ObjectSource, entry: PartitionBackup, all: OffsetRange): Promise<Piece[]> {
  const pieces: Piece[] = []
  let fromOffset = entry.baseOffset
  for await (const extent of walkExtents(bucket, entry.extents, fromOffset)) {
    pieces.push({ key: extent.pack.key, span: extent, records: { ...all, fromOffset, toOffset: extent.endOffset } })
    if (extent.level > 0) continue
    await readExtent(bucket, extent, fromOffset)
    fromOffset = extent.endOffset
  }
  return pieces
}

async function readTier(bucket: ObjectSource, node: ObjectRef, records: OffsetRange): Promise<Piece[]> {
  const pieces: Piece[] = [{ key: node.key, records }]
  for (const { endOffset: toOffset, level, ref, startOffset: fromOffset } of await readNode(bucket, node))
    pieces.push(...(await (level > 0 ? readTier : readSegment)(bucket, ref, { ...records, fromOffset, toOffset })))
  return pieces
}

async function readSegment(bucket: ObjectSource, index: ObjectRef, records: OffsetRange): Promise<Piece[]> {
  const pieces: Piece[] = [{ key: index.key, records }]
  let { fromOffset } = records
  for (const block of (await readSegmentIndex(bucket, index)).blocks) {
    const key = partKey(index.key, block.part)
    await bucket.get(key, (bytes) => verifyBytes(bytes, block), { position: block.position, length: block.bytes })
    pieces.push({ key, span: block, records: { ...records, fromOffset, toOffset: block.endOffset } })
    fromOffset = block.endOffset
  }
  return pieces
}
