// Determines whether compaction at the source has purged a tombstone or a transaction marker that the copy still needs.
//
// A hole in the source's offsets does not show what it contained. However, compaction removes a committed record only
// for a later record with the same key. If the copy has a record that the source lacks, and neither side has a later
// record with that key, a tombstone has been purged. An unreadable batch counts as having no keys.

import {
  baseOffset,
  batchBytes,
  crcOf,
  isControl,
  isTransactional,
  lastOffset,
  producerId
} from '../../../../src/lib/records/batch.ts'
import { readableKeys, type RecordKeyWalker } from '../../../../src/lib/records/record-key-walker.ts'
import { batchesIn, markerAt } from '../../../../src/lib/records/record.ts'
import { shortKeyHash } from '../../../log/compaction/key-hash.ts'
import { compareBatches } from './fetched-batches.ts'

/** The number of keys that one pass tracks, in about 12 MiB. */
const KEYS_MAX = 250_000

export interface BatchPage {
  /** At least one whole batch. */
  readonly bytes: Uint8Array
  readonly aborted: readonly { readonly producerId: number; readonly firstOffset: number }[]
}

/** Resolves with the batches from `offset`, or with undefined at the end of the log. */
export type ReadPage = (offset: number) => Promise<BatchPage | undefined>

export interface PurgeCheck {
  /** The range of the copy that the source has not deleted. */
  readonly startOffset: number
  readonly endOffset: number
  /** The first offset of each transaction that is open in the copy, keyed by producer id. */
  readonly openTransactions: ReadonlyMap<number, number>
  /** True if the next marker of each of those producers may end its transaction, even after a hole. */
  readonly trustsMarkers?: boolean
  /** May read beyond `endOffset`, but not into an open transaction there. */
  readonly readCopy: ReadPage
  /** Reads up to the last stable offset, which must be at least `endOffset`. */
  readonly readSource: ReadPage
  /** Four random words. See `hashKey`. */
  readonly secret: Uint32Array
  readonly keysMax?: number
}

/** Describes something that the source has purged and the copy needs, or resolves with undefined. */
export async function findPurged(check: PurgeCheck): Promise<string | undefined> {
  const { aborted, lost } = await findOutcomes(check)
  if (lost !== undefined) return `the outcome of the transaction that begins at offset ${lost}`
  for (let from = check.startOffset; from < check.endOffset;) {
    const { keys, nextOffset } = await findRemovedKeys(check, from, aborted)
    if (keys.size > 0) await dropRewrittenKeys(check, keys)
    const [offset] = keys.values()
    if (offset !== undefined) return `the tombstone for the record at offset ${offset}`
    from = nextOffset
  }
  return undefined
}

/** Resolves with the first offset at which the source has another batch than the copy, or with undefined. */
export async function findReplaced({ readCopy, readSource, startOffset }: PurgeCheck): Promise<number | undefined> {
  const source = batchesFrom(readSource, startOffset)
  let theirs = (await source.next()).value?.batch
  for await (const { batch } of batchesFrom(readCopy, startOffset)) {
    while (theirs !== undefined && lastOffset(theirs) < baseOffset(batch)) theirs = (await source.next()).value?.batch
    if (theirs !== undefined && compareBatches(batch, theirs) === 'different') return baseOffset(batch)
  }
  return undefined
}

/** Finds the markers of the open transactions. `lost` is the first offset of one whose marker cannot be identified. */
async function findOutcomes({ endOffset, openTransactions, readSource, startOffset, trustsMarkers }: PurgeCheck) {
  const open = new Map(openTransactions)
  const aborted = new Map<number, number>()
  if (open.size === 0) return { aborted, lost: undefined }
  /** A marker is retained as long as any batch of its transaction is. */
  const retained = new Set<number>()
  /** The source has all batches from `endOffset` up to this offset. */
  let intactOffset = endOffset
  const from = [...open.values()].reduce((least, offset) => Math.min(least, offset), endOffset)
  for await (const { batch, isAborted } of batchesFrom(readSource, Math.max(from, startOffset))) {
    if (open.size === 0) break
    if (baseOffset(batch) === intactOffset) intactOffset = lastOffset(batch) + 1
    const id = producerId(batch)
    const firstOffset = open.get(id)
    if (firstOffset === undefined || baseOffset(batch) < firstOffset || !isTransactional(batch)) continue
    if (trustsMarkers === true || baseOffset(batch) < intactOffset) retained.add(id)
    const marker = isControl(batch) ? markerAt(batch, 0)?.type : 'none'
    // The abort of a later transaction is harmless, because it only hides records that the source has removed.
    if (isAborted || marker === 'ABORT') aborted.set(id, firstOffset)
    else if (marker === undefined || !retained.has(id)) return { aborted, lost: firstOffset }
    if (isAborted || marker !== 'none') open.delete(id)
  }
  return { aborted, lost: [...open].find(([id]) => !retained.has(id))?.[1] }
}

/** Maps the key hashes of the copy's live records in [`from`, `nextOffset`) that the source lacks to their offsets. */
async function findRemovedKeys(check: PurgeCheck, from: number, abortedLater: ReadonlyMap<number, number>) {
  const keys = new Map<number, number>()
  let nextOffset = check.endOffset
  const source = batchesFrom(check.readSource, from)
  let theirs = (await source.next()).value?.batch
  for await (const { batch, isAborted } of batchesFrom(check.readCopy, from)) {
    const first = baseOffset(batch)
    if (isAborted || isControl(batch) || first >= (abortedLater.get(producerId(batch)) ?? Infinity)) continue
    if (keys.size >= (check.keysMax ?? KEYS_MAX)) nextOffset = Math.min(nextOffset, first)
    let retained: ReadonlySet<number> | undefined
    if (first < nextOffset) {
      while (theirs !== undefined && lastOffset(theirs) < first) theirs = (await source.next()).value?.batch
      if (theirs === undefined || baseOffset(theirs) > lastOffset(batch)) retained = new Set()
      else if (crcOf(theirs) !== crcOf(batch)) retained = offsetsIn(theirs)
    }
    if (retained === undefined && keys.size === 0) continue
    for (const walker = readableKeys(batch, 0); walker?.next() === true;) {
      if (walker.keyLength < 0 || walker.offset < from) continue
      const key = hashOf(check.secret, walker)
      if (walker.hasValue && retained?.has(walker.offset) === false) keys.set(key, walker.offset)
      else keys.delete(key)
    }
  }
  return { keys, nextOffset }
}

async function dropRewrittenKeys({ endOffset, readSource, secret }: PurgeCheck, keys: Map<number, number>) {
  for await (const { batch, isAborted } of batchesFrom(readSource, endOffset)) {
    if (isAborted || isControl(batch)) continue
    for (const walker = readableKeys(batch, 0); walker?.next() === true;) {
      if (walker.keyLength >= 0) keys.delete(hashOf(secret, walker))
    }
    if (keys.size === 0) return
  }
}

async function* batchesFrom(
  read: ReadPage,
  offset: number
): AsyncGenerator<{ readonly batch: Uint8Array; readonly isAborted: boolean }, undefined> {
  for (let next = offset; ;) {
    const page = await read(next)
    if (page === undefined) return undefined
    const upcoming = page.aborted.toSorted((a, b) => b.firstOffset - a.firstOffset)
    const aborting = new Set<number>()
    for (const at of batchesIn(page.bytes)) {
      const batch = page.bytes.subarray(at, at + batchBytes(page.bytes, at))
      next = lastOffset(batch) + 1
      while ((upcoming.at(-1)?.firstOffset ?? Infinity) < next) aborting.add(upcoming.pop()!.producerId)
      if (isControl(batch)) aborting.delete(producerId(batch))
      yield { batch, isAborted: isTransactional(batch) && aborting.has(producerId(batch)) }
    }
  }
}

function offsetsIn(batch: Uint8Array): ReadonlySet<number> {
  const offsets = new Set<number>()
  for (const walker = readableKeys(batch, 0); walker?.next() === true;) offsets.add(walker.offset)
  return offsets
}

function hashOf(secret: Uint32Array, { bytes, keyFrom, keyLength }: RecordKeyWalker): number {
  return shortKeyHash(secret, bytes, keyFrom, keyLength)
}
