// The oldest part of an index of dead jobs that has outgrown its memory. Its entries are in chunks, each of which is a
// record of the internal topic. Memory and the pages of the delivery state hold only a chunk's position and its packed
// offsets. Those identify the jobs whose records outlive the chunk.

import { ByteReader, ByteWriter } from '../../../../src/lib/base/bytes.ts'
import { fault, WeirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import type { IndexEntry, LetterPosition } from '../share-types.ts'
import { batchOf, NO_CONTENT } from './letter-format.ts'
import type { LetterSource, LetterTopics } from './letter-topics.ts'

interface Chunk {
  readonly page: number
  readonly position: LetterPosition
  /** See `packOffsets`. */
  readonly offsets: Uint8Array
  /** The entries from this index on are dead, if their offsets are in [`startOffset`, `endOffset`). */
  from: number
  startOffset: number
  endOffset: number
  /** The number of those entries, or an upper bound after `endOffset` has been lowered. */
  size: number
  isExact: boolean
}

interface SpilledSource extends LetterSource {
  logStartOffset(): number
}

/** The lower page numbers belong to the part of the index that is in memory. */
export const FIRST_CHUNK_PAGE = 2 ** 40
/** After compression, a chunk fits within any max.message.bytes, because of the allowance for dead letters. */
export const CHUNK_ENTRIES = 4_096

export class SpilledIndex {
  readonly #letters: LetterTopics
  readonly #source: SpilledSource
  readonly #onChanged: (page: number) => void
  /** Oldest first. */
  readonly #chunks = new Map<number, Chunk>()
  #nextPage = FIRST_CHUNK_PAGE
  size = 0
  /** The memory of the packed offsets. */
  bytes = 0

  constructor(letters: LetterTopics, source: SpilledSource, onChanged: (page: number) => void) {
    this.#letters = letters
    this.#source = source
    this.#onChanged = onChanged
  }

  /** Writes a chunk, and resolves with a function that adds it. Rejects with a WeirError. */
  async write(entries: readonly IndexEntry[], nowMs: number): Promise<() => void> {
    const letters = this.#letters
    const page = this.#nextPage++
    const target = await letters.internalTarget(this.#source)
    const record = { ...NO_CONTENT, key: this.#keyOf(page), value: Buffer.from(JSON.stringify(entries)) }
    const offset = await letters.append(target, await letters.recompress(batchOf([record], nowMs), 'gzip'))
    const position = { topicId: target.topicId, partition: target.partition, offset }
    const endOffset = Math.max(...entries.map((entry) => entry.offset)) + 1
    const offsets = packOffsets(entries)
    const bounds = { from: 0, startOffset: 0, endOffset }
    return () => this.#resize({ page, position, offsets, ...bounds, size: 0, isExact: true }, entries.length)
  }

  /** Removes the jobs from `offset` on. The next `refresh` corrects the size. */
  deleteFrom(offset: number): void {
    for (const chunk of this.#chunks.values()) {
      if (chunk.endOffset <= offset) continue
      chunk.endOffset = offset
      chunk.isExact = false
      this.#onChanged(chunk.page)
    }
  }

  /** Removes the oldest jobs if they have expired, and counts the inexact chunks. Calls `onResized` after each change. */
  async refresh(onResized: (expired: number) => void): Promise<void> {
    for (const chunk of this.#chunks.values()) {
      if (chunk.isExact && chunk !== this.#oldest) continue
      const entries = await this.#read(chunk)
      if (entries === 'unavailable') return
      if (chunk.size === 0 || (chunk.isExact && entries !== 'deleted')) continue
      const dead = deadIn(chunk, entries === 'deleted' ? withoutCopies(chunk) : entries)
      if (entries === 'deleted') chunk.startOffset = Math.max(chunk.startOffset, this.#source.logStartOffset())
      const size = dead.filter(({ offset }) => offset >= chunk.startOffset).length
      if (chunk.isExact && size === chunk.size) continue
      this.#resize(chunk, size)
      onResized(dead.length - size)
    }
  }

  /** Resolves with undefined if there is no chunk, or if it cannot be read. */
  async openOldest(): Promise<OpenChunk | undefined> {
    const chunk = this.#oldest
    if (chunk === undefined) return undefined
    const read = await this.#read(chunk)
    if (read === 'unavailable') return undefined
    const entries = read === 'deleted' ? withoutCopies(chunk) : read
    return {
      oldest: (limit) => deadIn(chunk, entries).slice(0, Math.min(limit, chunk.size)),
      deleteThrough: (entry) => {
        chunk.from = entries.indexOf(entry) + 1
        this.#resize(chunk, deadIn(chunk, entries).length)
      }
    }
  }

  loadPage(page: number, bytes: Uint8Array): Fault | undefined {
    const reader = new ByteReader(bytes)
    const position = { topicId: reader.string(), partition: reader.varlong(), offset: reader.varlong() }
    const from = reader.varlong()
    const endOffset = reader.varlong()
    const size = reader.varlong()
    const isExact = reader.varlong() === 1
    const startOffset = reader.varlong()
    const offsets = new Uint8Array(bytes.subarray(bytes.length - reader.remaining))
    this.#chunks.set(page, { page, position, offsets, from, startOffset, endOffset, size, isExact })
    this.bytes += offsets.length
    this.#nextPage = page + 1
    this.size += size
    return reader.fault === undefined
      ? undefined
      : fault('INVALID_RECORD', `invalid index of dead jobs: ${reader.fault}`)
  }

  encodePage(page: number): Uint8Array | undefined {
    const chunk = this.#chunks.get(page)
    if (chunk === undefined) return undefined
    const { endOffset, from, isExact, position, size } = chunk
    const to = new ByteWriter()
    to.string(position.topicId)
    for (const value of [position.partition, position.offset, from, endOffset, size, Number(isExact)]) to.varlong(value)
    to.varlong(chunk.startOffset)
    to.bytes(chunk.offsets)
    return to.finish()
  }

  get #oldest(): Chunk | undefined {
    return this.#chunks.values().next().value
  }

  #resize(chunk: Chunk, size: number): void {
    this.size += size - chunk.size
    this.bytes += (Math.sign(size) - Math.sign(chunk.size)) * chunk.offsets.length
    chunk.size = size
    chunk.isExact = true
    if (size > 0) this.#chunks.set(chunk.page, chunk)
    else this.#chunks.delete(chunk.page)
    this.#onChanged(chunk.page)
  }

  async #read({ page, position }: Chunk): Promise<readonly IndexEntry[] | 'deleted' | 'unavailable'> {
    try {
      if (position.offset < (await this.#letters.logStartOffset(position))) return 'deleted'
      const record = await this.#letters.recordAt(position)
      // After an unclean election, another record can have the same position. A letter always has headers.
      const key = record?.headerCount === 0 ? record.key : null
      if (!key || !this.#letters.idsOf(this.#source).some((id) => this.#keyOf(page, id).equals(key))) return 'deleted'
      return JSON.parse(Buffer.from(record!.value!).toString()) as readonly IndexEntry[]
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      return 'unavailable'
    }
  }

  #keyOf(page: number, topicId = this.#source.topicId): Buffer {
    const { groupId, partition } = this.#source
    return Buffer.from([topicId, partition, page, groupId].join())
  }
}

export interface OpenChunk {
  oldest(limit: number): readonly IndexEntry[]
  /** Removes an entry that `oldest` has returned, and all earlier ones. */
  deleteThrough(entry: IndexEntry): void
}

function deadIn({ endOffset, from, startOffset }: Chunk, entries: readonly IndexEntry[]): readonly IndexEntry[] {
  return entries.slice(from).filter(({ offset }) => offset >= startOffset && offset < endOffset)
}

/** Encodes each run of consecutive offsets as its distance from the previous run, and its length. */
function packOffsets(entries: readonly IndexEntry[]): Uint8Array {
  const to = new ByteWriter()
  for (let index = 0, end = 0; index < entries.length;) {
    const first = entries[index]!.offset
    to.varlong(first - end)
    for (end = first; entries[index]?.offset === end; index++) end++
    to.uvarint(end - first)
  }
  return new Uint8Array(to.finish())
}

/** Returns the entries of a chunk that has been deleted, like the letters before it. */
function withoutCopies({ offsets, position: letter }: Chunk): readonly IndexEntry[] {
  const from = new ByteReader(offsets)
  const entries = [] as IndexEntry[]
  for (let offset = 0; from.remaining > 0 && from.fault === undefined;) {
    offset += from.varlong()
    for (let left = Math.min(from.uvarint(), CHUNK_ENTRIES); left > 0; left--)
      entries.push({ offset: offset++, letter, hasCopy: false })
  }
  return entries
}
