// Checks that compaction explains the records that only one side has. It does if each of their keys ends with the same
// committed record on both sides, or is deleted on both, and if neither side lacks the marker of records that it has.
//
// A pass collects a bounded number of such keys and markers, and then scans the copy and the source for them.

import { yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import type { Ports, Timers } from '../../../../src/lib/ports.ts'
import * as batch from '../../../../src/lib/records/batch.ts'
import { readableKeys } from '../../../../src/lib/records/record-key-walker.ts'
import { markerAt } from '../../../../src/lib/records/record.ts'
import { shortKeyHash } from '../../../log/compaction/key-hash.ts'
import type { Side, WalkedRecord } from './compare-batches.ts'
import { comparePage, readBatches, type ComparedPartition } from './compare-page.ts'
import type { VerifiedPage } from './verify-page.ts'

const UNMATCHED_MAX = 100_000
const RECORDS_PER_TURN = 5_000

/** What one side's log says about a key. */
interface KeyState {
  /** The offset of the last committed record in the compared range, or -1. */
  offset: number
  isLive: boolean
  /** True if a committed record follows the compared range. */
  isRewritten: boolean
}

interface Scan {
  offset: number
  /** Set when the scan leaves the compared range, so that it includes the records that replaced earlier ones. */
  endOffset: number
  /** For each producer with an open transaction, the states that its commit would add. */
  readonly open: Map<number, Map<number, KeyState>>
  readonly keys: Map<number, KeyState>
  /** Maps the offsets of the markers that this side lacks to their producer ids, in offset order. */
  readonly missingMarkers: Map<number, number>
}

const ABSENT: Readonly<KeyState> = { offset: -1, isLive: false, isRewritten: false }

export class KeyCheck {
  difference: VerifiedPage['difference']
  readonly #timers: Timers
  readonly #secret: Uint32Array
  readonly #endOffset: number
  readonly #unmatchedMax: number
  /** The hashes of this pass's keys. */
  readonly #keys = new Set<number>()
  #scans = { copy: newScan(), source: newScan() }
  #phase: 'collect' | Side | 'judge' | 'done' = 'collect'
  #collectedOffset = 0

  constructor({ random, timers }: Pick<Ports, 'random' | 'timers'>, endOffset: number, unmatchedMax = UNMATCHED_MAX) {
    this.#timers = timers
    this.#secret = Uint32Array.from({ length: 4 }, () => random.uint32())
    this.#endOffset = endOffset
    this.#unmatchedMax = unmatchedMax
  }

  get isFinished(): boolean {
    return this.#phase === 'done' || this.difference !== undefined
  }

  /** Reads at most one page of each side. It may be called again after a failed read. */
  async step(partition: ComparedPartition): Promise<void> {
    if (this.#phase === 'done' || this.difference !== undefined) return
    if (this.#phase === 'collect') await this.#collect(partition)
    else if (this.#phase === 'judge') await this.#judge(partition)
    else await this.#scan(partition, this.#phase)
  }

  async #collect(partition: ComparedPartition): Promise<void> {
    const { copy, source } = this.#scans
    let fullAt: number | undefined
    const add = ({ header, record }: WalkedRecord, missingFrom: Side) => {
      const { key, offset } = record
      if (this.#keys.size + copy.missingMarkers.size + source.missingMarkers.size >= this.#unmatchedMax)
        fullAt ??= offset
      else if (batch.isControl(header)) this.#scans[missingFrom].missingMarkers.set(offset, batch.producerId(header))
      // Compaction removes all records without a key.
      else if (key !== null) this.#keys.add(shortKeyHash(this.#secret, key, 0, key.length))
    }
    const range = { offset: this.#collectedOffset, endOffset: this.#endOffset }
    const { difference, endOffset, nextOffset } = await comparePage(this.#timers, partition, range, add)
    this.difference = difference
    this.#collectedOffset = fullAt ?? (nextOffset < endOffset ? nextOffset : this.#endOffset)
    if (fullAt !== undefined || nextOffset >= endOffset) this.#phase = 'copy'
  }

  async #scan(partition: ComparedPartition, side: Side): Promise<void> {
    const reader = partition[side]
    const scan = this.#scans[side]
    const [startOffset, logEnd] = await Promise.all([reader.startOffset(), reader.endOffset()])
    const offset = Math.max(scan.offset, startOffset)
    if (offset >= Math.min(this.#endOffset, logEnd)) scan.endOffset = Math.min(scan.endOffset, logEnd)
    if (offset >= scan.endOffset) {
      this.#checkMarkers(side, Infinity)
      this.#phase = side === 'copy' ? 'source' : 'judge'
      return
    }
    const page = await readBatches(reader, offset, startOffset, logEnd)
    if (typeof page === 'string') {
      this.difference = { offset, reason: `the ${side} has an invalid batch: ${page}` }
      return
    }
    let records = 0
    for (const one of page.batches) {
      this.#checkMarkers(side, batch.lastOffset(one))
      if (batch.recordCount(one) > 0) this.#replay(scan, one)
      scan.offset = batch.lastOffset(one) + 1
      records += batch.recordCount(one)
      if (records < RECORDS_PER_TURN) continue
      records = 0
      await yieldToEventLoop(this.#timers)
    }
  }

  #checkMarkers(side: Side, lastOffset: number): void {
    const { missingMarkers, open } = this.#scans[side]
    for (const [offset, producerId] of missingMarkers) {
      if (offset > lastOffset) return
      if (open.has(producerId)) this.difference ??= { offset, reason: `the ${side} lacks a transaction's marker` }
      missingMarkers.delete(offset)
    }
  }

  #replay(scan: Scan, one: Uint8Array): void {
    const producerId = batch.producerId(one)
    if (batch.isControl(one)) {
      if (markerAt(one, 0)?.type === 'COMMIT') commit(scan, producerId)
      scan.open.delete(producerId)
      return
    }
    const states = batch.isTransactional(one)
      ? getOrCreate(scan.open, producerId, () => new Map<number, KeyState>())
      : scan.keys
    for (const walker = readableKeys(one, 0); walker?.next() === true;) {
      const { bytes, hasValue, keyFrom, keyLength, offset } = walker
      const key = keyLength < 0 ? -1 : shortKeyHash(this.#secret, bytes, keyFrom, keyLength)
      const isRewritten = offset >= this.#endOffset
      if (this.#keys.has(key)) merge(states, key, { offset: isRewritten ? -1 : offset, isLive: hasValue, isRewritten })
    }
  }

  async #judge(partition: ComparedPartition): Promise<void> {
    const startOffset = Math.max(...(await Promise.all([partition.copy.startOffset(), partition.source.startOffset()])))
    const { copy, source } = this.#scans
    // The source may already have compacted for an outcome that has not been copied.
    for (const states of copy.open.values()) for (const key of states.keys()) this.#keys.delete(key)
    for (const producerId of source.open.keys()) commit(source, producerId)
    for (const key of this.#keys) {
      const original = source.keys.get(key) ?? ABSENT
      const copied = copy.keys.get(key) ?? ABSENT
      const [newer, older] = original.offset > copied.offset ? [original, copied] : [copied, original]
      const isDeleted = [newer, older].every(({ isLive, offset }) => !isLive || offset < startOffset)
      if (newer.offset === older.offset || older.isRewritten || isDeleted) continue
      const place = newer === original ? 'from the copy' : 'at the source'
      this.difference = { offset: newer.offset, reason: `the last record of a key is missing ${place}` }
      return
    }
    this.#keys.clear()
    this.#scans = { copy: newScan(), source: newScan() }
    this.#phase = this.#collectedOffset < this.#endOffset ? 'collect' : 'done'
  }
}

function newScan(): Scan {
  return { offset: 0, endOffset: Infinity, open: new Map(), keys: new Map(), missingMarkers: new Map() }
}

function commit({ keys, open }: Scan, producerId: number): void {
  for (const [key, state] of open.get(producerId) ?? []) merge(keys, key, state)
}

function merge(states: Map<number, KeyState>, key: number, added: KeyState): void {
  const known = states.get(key) ?? ABSENT
  const { isLive, offset } = added.offset > known.offset ? added : known
  states.set(key, { offset, isLive, isRewritten: known.isRewritten || added.isRewritten })
}
