// Pure rules for a partition's chain of extents: what stays valid, and what is rewritten to keep the chain small.

import { batchBytesOf, type Extent } from '../../../../src/lib/archive/backup/extent.ts'
import { chainEnd, type Chain, type PartitionBackup } from '../../../../src/lib/archive/backup/partition-index.ts'

/** Smaller extents share packs and are later merged, because each request has a cost. */
export const SMALL_BYTES = 64 * 1024
const MERGED_EXTENTS_MIN = 4
const EXTENTS_PER_PAGE = 16

/** The leader's log, and the offsets that the chain must cover. */
export interface ChainSource {
  readonly baseOffset: number
  readonly endOffset: number
  /** See `LogCompaction`. */
  readonly compaction: { readonly appliedOffset: number; readonly purgedOffset: number }
  readonly epochs: { epochAt(offset: number): number }
}

/** False if the log may have purged a tombstone or marker that the chain lacks and needs. */
export function canExtend(chain: Chain, { compaction }: ChainSource): boolean {
  return compaction.purgedOffset <= Math.max(chainEnd(chain), chain.appliedOffset)
}

/** Two logs that have the same leader epoch at an offset are equal up to there, except for their compaction. */
function contains(source: ChainSource, { endOffset, lastEpoch }: Pick<Extent, 'endOffset' | 'lastEpoch'>): boolean {
  return endOffset <= source.endOffset && source.epochs.epochAt(endOffset - 1) === lastEpoch
}

/** True if records that an unclean election has dropped may have replaced earlier ones, in any part of the chains. */
export function mayLackKeys(previous: PartitionBackup | undefined, source: ChainSource): boolean {
  return previous !== undefined && previous.purgedOffset >= 0 && !contains(source, previous)
}

/** Returns the longest part of `previous` that can be continued from the log. */
export function validPart(previous: Chain | undefined, source: ChainSource): Chain {
  const { baseOffset, compaction } = source
  const empty = { baseOffset, appliedOffset: compaction.appliedOffset, extents: [] }
  if (previous === undefined || previous.baseOffset > baseOffset) return empty
  const last = previous.extents.findLastIndex((one) => contains(source, one))
  const extents = previous.extents.filter((one, index) => index <= last && one.endOffset > baseOffset)
  const chain = { baseOffset, appliedOffset: Math.min(previous.appliedOffset, compaction.appliedOffset), extents }
  return extents.length > 0 && canExtend(chain, source) ? chain : empty
}

/**
 * True if the chain has many records that compaction has removed, or values whose tombstones it has purged. If the
 * chain `isOld`, any compaction suffices.
 */
export function needsRewrite(chain: Chain, { compaction }: ChainSource, logBytes: number, isOld: boolean): boolean {
  if (compaction.appliedOffset <= Math.max(chain.appliedOffset, chain.baseOffset)) return false
  return compaction.purgedOffset > chain.appliedOffset || batchBytesOf(chain.extents) > 2 * logBytes || isOld
}

/** Returns the index at which the final run of small extents begins. */
function smallStart(extents: readonly Extent[]): number {
  return extents.findLastIndex(({ bytes, level }) => level > 0 || bytes >= SMALL_BYTES) + 1
}

/**
 * Removes the small extents at the end that should be uploaded again as one, if there are `smallMax` of them. An extent
 * is only merged with at least as many bytes, which limits how often that happens.
 */
export function withoutSmallTail(chain: Chain, smallMax: number): Chain {
  const { extents } = chain
  const start = smallStart(extents)
  let end = extents.length
  if (end - start >= smallMax) {
    end -= MERGED_EXTENTS_MIN
    while (end > start && extents[end - 1]!.bytes <= batchBytesOf(extents.slice(end))) end--
  }
  return { ...chain, extents: extents.slice(0, end) }
}

/** Returns the indexes of a run of extents that should become a page. */
export function nextPage(extents: readonly Extent[]): { readonly from: number; readonly to: number } | undefined {
  // The small extents at the end are left out so that they can be merged, but at most two pages' worth of them.
  const end = Math.max(smallStart(extents), extents.length - 2 * EXTENTS_PER_PAGE)
  for (let from = 0, to = 1; to <= end; to++) {
    if (extents[to - 1]!.level !== extents[from]!.level) from = to - 1
    if (to - from === EXTENTS_PER_PAGE) return { from, to }
  }
  return undefined
}
