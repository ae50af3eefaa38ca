// The walk over everything that a restore point, a round or a tier needs. It yields damage and continues, but cannot
// reach what only a damaged object refers to. Any other failure of the bucket throws ObjectStoreError.
//
// An object is also missing if the bucket is not mounted or the point has expired. The caller must rule that out.

import { interleave } from '../base/interleave.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { tierHeadOf } from '../metadata/remote.ts'
import { PAGE_FORMAT, type Extent } from './backup/extent.ts'
import { chainsOf, INDEX_FORMAT, partitionKey, type PartitionBackup } from './backup/partition-index.ts'
import { readMetadata, readRound } from './backup/point.ts'
import { readSliced } from './backup/slices.ts'
import { getOrDuplicate } from './duplicates.ts'
import { decodeObject } from './envelope.ts'
import { parseTierKey, partKey } from './keys.ts'
import { readNode } from './manifest-node.ts'
import { ObjectChecks, type Batches, type Needed, type ObjectSpan, type Walk } from './object-checks.ts'
import { verifyBytes, type ObjectRef } from './object-ref.ts'
import { readSegmentIndex } from './segment-index.ts'

export type { Damage, Needed, ObjectSpan, Walk } from './object-checks.ts'

/** Extents are checked in groups of this size, so that those of a shared pack need one request. */
const PENDING_EXTENTS_MAX = 4_096
const CONCURRENT_TIERS = 16

type Span = Omit<ObjectSpan, 'key'>
const NO_SPAN: Span = { topicId: '', partition: -1, fromOffset: -1, toOffset: -1 }

/** What could be read of a round. A later entry of a partition overrides an earlier one. */
export interface RoundContents {
  readonly image: MetadataImage | undefined
  readonly entries: readonly PartitionBackup[]
}

/** The part of a partition's tier that is needed. */
export interface TierRange {
  readonly root: ObjectRef
  readonly from: number
  readonly to: number
  readonly isBackupOnly?: true | undefined
}

/** Yields what a restore needs, in no order. `key` is that of a round or a marker. */
export async function* walkPoint(walk: Walk, key: string): AsyncGenerator<Needed> {
  const checks = new ObjectChecks(walk)
  const contents = yield* walkIndexes(checks, key)
  const restored = restoredEntries(contents).map((entry) => ({ ...entry, rewrite: undefined }))
  yield* walkChains(checks, restored)
  const tiers = tiersOf(contents).filter(({ isBackupOnly }) => !(isBackupOnly && walk.skipsBackupOnly))
  yield* interleave(tiers, CONCURRENT_TIERS, (tier) => {
    const isBorrowed = walk.depth === 'packs' || (walk.depth === 'downloads' && !tier.isBackupOnly)
    return walkTier(isBorrowed ? { ...walk, depth: 'existence' } : walk, tier)
  })
}

/** Yields the backup objects of a round, including the progress that only later rounds need. It leaves out the tiers. */
export async function* walkRound(walk: Walk, key: string): AsyncGenerator<Needed, RoundContents> {
  const checks = new ObjectChecks(walk)
  const contents = yield* walkIndexes(checks, key)
  yield* walkChains(checks, contents.entries)
  return contents
}

/** Yields what the offsets from `from` to before `to` need, in offset order. */
export function walkTier(walk: Walk, { from, isBackupOnly, root, to }: TierRange): AsyncGenerator<Needed> {
  const { partition, topicId } = parseTierKey(root.key) ?? NO_SPAN
  return walkNode(
    new ObjectChecks(walk),
    root,
    { topicId, partition, fromOffset: from, toOffset: to },
    isBackupOnly === true
  )
}

/** Returns the tiers that a restore of the round reads. */
export function tiersOf(contents: RoundContents): TierRange[] {
  return restoredEntries(contents).flatMap(({ baseOffset, logStartOffset, partition, topicId }) => {
    if (contents.image === undefined || baseOffset <= logStartOffset) return []
    const { endOffset, isBackupOnly, root, startOffset } = tierHeadOf(contents.image, topicId, partition)
    return root === undefined ? [] : { root, from: Math.max(logStartOffset, startOffset), to: endOffset, isBackupOnly }
  })
}

function restoredEntries({ entries }: RoundContents): PartitionBackup[] {
  return [...new Map(entries.map((entry) => [partitionKey(entry), entry])).values()]
}

export function wholeObject({ bytes, key }: Pick<ObjectRef, 'key' | 'bytes'>, span = NO_SPAN): Needed {
  return { ...span, key, position: 0, bytes }
}

/** Pairs each of the consecutive pieces that overlap `span` with its part of it. */
function* overlapping<T extends { readonly endOffset: number }>(
  pieces: readonly T[],
  span: Span
): Generator<[T, Span]> {
  let { fromOffset } = span
  for (const piece of pieces) {
    if (fromOffset >= span.toOffset) return
    if (piece.endOffset <= span.fromOffset) continue
    yield [piece, { ...span, fromOffset, toOffset: Math.min(piece.endOffset, span.toOffset) }]
    fromOffset = piece.endOffset
  }
}

async function* walkIndexes(checks: ObjectChecks, key: string): AsyncGenerator<Needed, RoundContents> {
  const { pause, topicIds } = checks.walk
  const entries: PartitionBackup[] = []
  const round = yield* checks.read(wholeObject({ key, bytes: 0 }), () => readRound(checks, key))
  if (round === undefined) return { image: undefined, entries }
  const image = yield* checks.read(wholeObject(round.metadata), () => readMetadata(checks, round, pause))
  for (const index of round.indexes) {
    yield* checks.read(wholeObject(index), async () => {
      for await (const slice of readSliced(checks, INDEX_FORMAT, index, pause))
        entries.push(...slice.filter(({ topicId }) => topicIds?.has(topicId) ?? true))
    })
  }
  return { image, entries }
}

async function* walkChains(checks: ObjectChecks, entries: readonly PartitionBackup[]): AsyncGenerator<Needed> {
  const pending: Batches[] = []
  async function* visit(extents: readonly Extent[], within: Span): AsyncGenerator<Needed> {
    for (const [{ bytes, crc, level, pack, position }, span] of overlapping(extents, within)) {
      if (checks.walk.skips?.(pack.key)) continue
      const range = { ...span, key: pack.key, position, bytes, crc }
      if (level > 0) {
        const decode = (page: Uint8Array) => decodeObject(PAGE_FORMAT, verifyBytes(page, range))
        const listed = yield* checks.read(range, () =>
          getOrDuplicate(checks, pack.key, decode, { position, length: bytes })
        )
        yield* visit(listed ?? [], span)
      } else if (pending.push(range) >= PENDING_EXTENTS_MAX) {
        yield* checks.check(pending.splice(0))
        await checks.walk.pause?.()
      }
    }
  }
  for (const entry of entries) {
    const { partition, topicId } = entry
    for (const { baseOffset, extents } of chainsOf(entry))
      yield* visit(extents, { topicId, partition, fromOffset: baseOffset, toOffset: Infinity })
  }
  yield* checks.check(pending)
}

/** `trustsListing` saves a request for each segment, of which a backup-only head has many. */
async function* walkNode(
  checks: ObjectChecks,
  ref: ObjectRef,
  within: Span,
  trustsListing: boolean
): AsyncGenerator<Needed> {
  if (checks.walk.skips?.(ref.key)) return
  const node = yield* checks.read(wholeObject(ref, within), () => readNode(checks, ref))
  if (node === undefined) return
  const fromOffset = Math.max(within.fromOffset, node[0]!.startOffset)
  for (const [entry, span] of overlapping(node, { ...within, fromOffset })) {
    if (entry.level > 0) yield* walkNode(checks, entry.ref, span, trustsListing)
    else if (!checks.walk.skips?.(entry.ref.key)) {
      const listed = trustsListing ? await checks.findListed(entry) : undefined
      if (listed === undefined) yield* walkSegment(checks, entry.ref, span)
      else for (const [key, bytes] of listed) yield wholeObject({ key, bytes }, span)
    }
  }
}

async function* walkSegment(checks: ObjectChecks, ref: ObjectRef, within: Span): AsyncGenerator<Needed> {
  const index = yield* checks.read(wholeObject(ref, within), () => readSegmentIndex(checks, ref))
  const blocks = [...overlapping(index?.blocks ?? [], within)]
  yield* checks.check(
    blocks.map(([{ bytes, crc, part, position }, span]) => ({
      ...span,
      key: partKey(ref.key, part),
      position,
      bytes,
      crc
    }))
  )
}
