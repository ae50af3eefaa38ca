// Reads a restore point and its batches. Damage is returned instead of thrown, so that a restore can continue after it.

import { readExtent, readPage, type Extent } from '../../../../src/lib/archive/backup/extent.ts'
import { isOverridingIndex } from '../../../../src/lib/archive/backup/keys.ts'
import { INDEX_FORMAT, partitionKey, type PartitionBackup } from '../../../../src/lib/archive/backup/partition-index.ts'
import { readMetadata, readRound, type RestorePoint } from '../../../../src/lib/archive/backup/point.ts'
import { readSliced, type Pause } from '../../../../src/lib/archive/backup/slices.ts'
import { partKey } from '../../../../src/lib/archive/keys.ts'
import { readNode } from '../../../../src/lib/archive/manifest-node.ts'
import { damageCodeOf } from '../../../../src/lib/archive/object-checks.ts'
import type { ObjectRef, ObjectSource } from '../../../../src/lib/archive/object-ref.ts'
import { readSegmentIndex } from '../../../../src/lib/archive/segment-index.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { tierHeadOf } from '../../../../src/lib/metadata/remote.ts'
import { ObjectStoreError } from '../../../../src/lib/ports.ts'

export interface SalvagedPoint extends RestorePoint {
  /** Set if an index is damaged. `partitions` then lacks its entries. */
  readonly indexError?: ObjectStoreError | undefined
}

/** The batches from the end of the previous piece to `endOffset`, or the damage that has cost them. */
export interface Piece<T = Uint8Array> {
  readonly endOffset: number
  readonly content: T | ObjectStoreError
}

/** Rethrows every error that does not mean damage. */
export function asDamage(error: unknown): ObjectStoreError {
  if (damageCodeOf(error) === undefined) throw error
  return error as ObjectStoreError
}

/** Rejects with ObjectStoreError if the marker, the metadata or the overriding index is damaged. */
export async function salvagePoint(source: ObjectSource, key: string, pause?: Pause): Promise<SalvagedPoint> {
  const round = await readRound(source, key)
  const partitions = new Map<string, PartitionBackup>()
  let indexError: ObjectStoreError | undefined
  for (const index of round.indexes) {
    try {
      for await (const slice of readSliced(source, INDEX_FORMAT, index, pause))
        for (const partition of slice) partitions.set(partitionKey(partition), partition)
    } catch (error) {
      if (isOverridingIndex(index.key)) throw error
      indexError = asDamage(error)
    }
  }
  return { ...round, image: await readMetadata(source, round, pause), partitions, indexError }
}

/** Returns an upper bound on the size of the batches that `readPieces` yields. */
export function estimateBytes(point: SalvagedPoint, backup: PartitionBackup, from: number): number {
  const tierBytes = from < backup.baseOffset ? tierHeadOf(point.image, backup.topicId, backup.partition).bytes : 0
  return backup.extents.reduce((sum, { batchBytes, endOffset }) => sum + (endOffset > from ? batchBytes : 0), tierBytes)
}

/** Yields the tier and then the chain from the offset `from` on, while the next piece is being downloaded. */
export async function* readPieces(
  source: ObjectSource,
  point: SalvagedPoint,
  backup: PartitionBackup,
  from: number
): AsyncGenerator<Piece> {
  const download = async ({ content, endOffset }: Piece<Extent>): Promise<Piece> => ({
    endOffset,
    content: content instanceof ObjectStoreError ? content : await readExtent(source, content, from).catch(asDamage)
  })
  let previous: Promise<Piece> | undefined
  for await (const located of locate(source, point, backup, from)) {
    const next = download(located)
    next.catch(noop)
    if (previous !== undefined) yield await previous
    previous = next
  }
  if (previous !== undefined) yield await previous
}

type Located = AsyncGenerator<Piece<Extent>, void, void>

async function* locate(source: ObjectSource, point: SalvagedPoint, backup: PartitionBackup, from: number): Located {
  const { baseOffset, extents, partition, topicId } = backup
  const { endOffset: tierEnd, root } = tierHeadOf(point.image, topicId, partition)
  const tieredUntil = root === undefined ? 0 : Math.min(tierEnd, baseOffset)
  if (from < tieredUntil) yield* locateInNode(source, root!, from, tieredUntil)
  if (Math.max(from, tieredUntil) < baseOffset)
    yield { endOffset: baseOffset, content: new ObjectStoreError('missing', 'the point has no tier for them') }
  yield* locateInChain(source, extents, Math.max(from, baseOffset))
}

async function* locateInChain(source: ObjectSource, extents: readonly Extent[], from: number): Located {
  for (const extent of extents.filter(({ endOffset }) => endOffset > from)) {
    const { endOffset, level } = extent
    if (level === 0) {
      yield { endOffset, content: extent }
      continue
    }
    const page = await readPage(source, extent).catch(asDamage)
    if (page instanceof ObjectStoreError) yield { endOffset, content: page }
    else yield* locateInChain(source, page, from)
  }
}

async function* locateInNode(source: ObjectSource, ref: ObjectRef, from: number, to: number): Located {
  const node = await readNode(source, ref).catch(asDamage)
  if (node instanceof ObjectStoreError) return yield { endOffset: to, content: node }
  for (const entry of node.filter(({ endOffset, startOffset }) => endOffset > from && startOffset < to))
    yield* (entry.level === 0 ? locateInSegment : locateInNode)(
      source,
      entry.ref,
      Math.max(from, entry.startOffset),
      Math.min(to, entry.endOffset)
    )
}

async function* locateInSegment(source: ObjectSource, ref: ObjectRef, from: number, to: number): Located {
  const index = await readSegmentIndex(source, ref).catch(asDamage)
  if (index instanceof ObjectStoreError) return yield { endOffset: to, content: index }
  for (const block of index.blocks.filter(({ endOffset }) => endOffset > from)) {
    const pack = { key: partKey(ref.key, block.part), bytes: block.bytes }
    const content = { ...block, pack, level: 0, batchBytes: block.bytes, lastEpoch: -1 }
    yield { endOffset: Math.min(to, block.endOffset), content }
    if (block.endOffset >= to) return
  }
}
