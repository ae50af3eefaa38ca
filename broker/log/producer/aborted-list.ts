// A list of aborted transactions outside the JavaScript heap. A log has one for every abort marker that it retains, so
// there may be millions.

import {
  ABORTED_ENTRY_BYTES,
  decodeAborted,
  encodeAborted,
  type AbortedTransaction
} from '../../../src/lib/storage/aborted-index.ts'

const FIELDS = 4
const GROWTH = 1.25
/** The memory of one entry, including the spare capacity of its list. */
export const ENTRY_BYTES_MAX = FIELDS * Float64Array.BYTES_PER_ELEMENT * GROWTH
/** The number of entries that are objects at the same time while the list is encoded or decoded. */
const PIECE_ENTRIES = 4_096
const NO_FIELDS = new Float64Array(0)

export class AbortedList {
  #fields = NO_FIELDS
  #length = 0

  /** Like `decodeAborted`. */
  static decode(bytes: Uint8Array): { readonly entries: AbortedList; readonly problem: string | undefined } {
    const entries = new AbortedList()
    const pieceBytes = PIECE_ENTRIES * ABORTED_ENTRY_BYTES
    for (let at = 0; at < bytes.length; at += pieceBytes) {
      const { entries: piece, problem } = decodeAborted(bytes.subarray(at, at + pieceBytes))
      for (const entry of piece) entries.push(entry)
      if (problem !== undefined) return { entries, problem }
    }
    return { entries, problem: undefined }
  }

  get length(): number {
    return this.#length
  }

  /** `index` must be below `length`. */
  get(index: number): AbortedTransaction {
    const fields = this.#fields
    const at = index * FIELDS
    return {
      producerId: fields[at]!,
      firstOffset: fields[at + 1]!,
      lastOffset: fields[at + 2]!,
      lastStableOffset: fields[at + 3]!
    }
  }

  /** `index` must be below `length`. */
  markerOffsetAt(index: number): number {
    return this.#fields[index * FIELDS + 2]!
  }

  push({ firstOffset, lastOffset, lastStableOffset, producerId }: AbortedTransaction): void {
    const at = this.#length++ * FIELDS
    if (at === this.#fields.length) {
      const grown = new Float64Array(Math.ceil(this.#length * GROWTH) * FIELDS)
      grown.set(this.#fields)
      this.#fields = grown
    }
    this.#fields.set([producerId, firstOffset, lastOffset, lastStableOffset], at)
  }

  /** Removes the entries in [from, to) for which `isKept` is false, by default all of them. */
  remove(from: number, to: number, isKept: (entry: AbortedTransaction) => boolean = () => false): void {
    const fields = this.#fields
    let end = from
    for (let index = from; index < to; index++) {
      if (isKept(this.get(index))) fields.copyWithin(end++ * FIELDS, index * FIELDS, (index + 1) * FIELDS)
    }
    if (end === to) return
    fields.copyWithin(end * FIELDS, to * FIELDS, this.#length * FIELDS)
    this.#length -= to - end
    if (this.#length * ENTRY_BYTES_MAX < fields.byteLength) this.#fields = fields.slice(0, this.#length * FIELDS)
  }

  /** Encodes the entries in [from, to) as a .txnindex file. The caller owns the returned bytes. */
  encode(from = 0, to = this.#length): Uint8Array {
    const bytes = new Uint8Array(Math.max(to - from, 0) * ABORTED_ENTRY_BYTES)
    for (let first = from; first < to; first += PIECE_ENTRIES) {
      const piece = Array.from({ length: Math.min(to - first, PIECE_ENTRIES) }, (_, index) => this.get(first + index))
      bytes.set(encodeAborted(piece), (first - from) * ABORTED_ENTRY_BYTES)
    }
    return bytes
  }
}
