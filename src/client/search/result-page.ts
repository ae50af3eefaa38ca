// Keeps the first records of a search in result order, however many partitions contribute to it.
//
// Each record has a rank, and ranks never decrease along the scan of one partition. The records that a partition has in
// the page are therefore always a prefix of its matches, and the search can continue at the first one that was left out.

import type { RecordHeader } from '../../lib/records/record-writer.ts'
import type { FoundRecord } from './search-types.ts'

/** The size that is assumed for the fixed fields of a record or a header. */
const OVERHEAD_BYTES = 32

interface Entry {
  readonly rank: number
  readonly record: FoundRecord
  readonly bytes: number
}

export interface PageLimits {
  readonly maxRecords: number
  readonly maxResultBytes: number
  readonly truncateBytes: number
}

export class ResultPage {
  /** The page accepts only records with a lower rank. */
  cutoff = Infinity
  readonly #limits: PageLimits
  readonly #onEvicted: (record: FoundRecord) => void
  readonly #entries: Entry[] = []
  #bytes = 0

  constructor(limits: PageLimits, onEvicted: (record: FoundRecord) => void) {
    this.#limits = limits
    this.#onEvicted = onEvicted
  }

  get records(): FoundRecord[] {
    return this.#entries.map(({ record }) => record)
  }

  /** Adds the record, whose rank must be below `cutoff`. This may evict any record, including the new one. */
  add(rank: number, record: FoundRecord): void {
    const { maxRecords, maxResultBytes } = this.#limits
    const entries = this.#entries
    const bytes = recordBytes(record)
    entries.splice(entries.findLastIndex((entry) => entry.rank <= rank) + 1, 0, { rank, record, bytes })
    this.#bytes += bytes
    while (entries.length > maxRecords || (this.#bytes > maxResultBytes && entries.length > 1)) this.#evictLast()
    if (entries.length === maxRecords) this.cutoff = entries.at(-1)!.rank
  }

  /** Evicts the records with a higher rank. */
  endAt(rank: number): void {
    while (this.#entries.length > 0 && this.#entries.at(-1)!.rank > rank) this.#evictLast()
  }

  #evictLast(): void {
    const evicted = this.#entries.pop()!
    this.#bytes -= evicted.bytes
    this.cutoff = evicted.rank
    this.#onEvicted(evicted.record)
  }
}

export function recordBytes(record: FoundRecord): number {
  const decodedBytes = decodedSize(record.decodedKey) + decodedSize(record.decodedValue)
  return record.headers.reduce((sum, header) => sum + sizeOf(header), sizeOf(record) + decodedBytes)
}

function decodedSize(part: FoundRecord['decodedValue']): number {
  return part === undefined ? 0 : Buffer.byteLength(part.status === 'decoded' ? part.json : part.reason)
}

function sizeOf({ key, value }: FoundRecord | RecordHeader): number {
  return OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
}

/** The bytes are copied, because a view would keep the whole decompressed batch in memory. */
export function truncatedCopy(record: FoundRecord, maxBytes: number): FoundRecord {
  const copy = (bytes: Uint8Array | null, length: number) =>
    bytes === null ? null : new Uint8Array(bytes.subarray(0, length))
  const headers: RecordHeader[] = []
  let left = maxBytes
  for (const { key, value } of record.headers) {
    left -= OVERHEAD_BYTES + key.length
    if (left < 0) break
    headers.push({ key, value: copy(value, left) })
    left -= value?.length ?? 0
  }
  return {
    ...record,
    key: copy(record.key, maxBytes),
    value: copy(record.value, maxBytes),
    headers,
    headersTruncated: left < 0
  }
}
