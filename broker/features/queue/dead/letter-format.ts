// The format of a dead letter: the original record, followed by headers that describe its failure. The original headers
// are copied as bytes, because a record can have millions.

import { bufferOf, ByteWriter, concat } from '../../../../src/lib/base/bytes.ts'
import { BATCH_HEADER_BYTES, writeBatchHeader } from '../../../../src/lib/records/batch.ts'
import { RecordCursor } from '../../../../src/lib/records/record-cursor.ts'
import { readHeaders, RecordWalker } from '../../../../src/lib/records/record.ts'

/** The headers of every letter, in order. Kafka has the first six. */
const BASIC = ['topic', 'partition', 'offset', 'group', 'delivery.count', 'message', 'topic.id'] as const
/** The headers of a letter whose job is in the index of its share partition. */
const INDEXED = [...BASIC, 'worker', 'timestamp', 'content'] as const
const PREFIX = '__dlq.errors.'
const SOURCE_KEY = Buffer.from(`${PREFIX}topic.id`)
const MESSAGE_KEY = Buffer.from(`${PREFIX}message`)
const PART_PREFIX = 'part:'
/** It fits seven topic ids. A client can put anything into the headers from which they come. */
const PART_KEY_CHARS_MAX = 256

export type LetterHeaders = Partial<Record<(typeof INDEXED)[number], string>>

/**
 * The values of the header `content`:
 * - copied: the letter has the key, value and headers of the record.
 * - split: the value lists the offsets of earlier records, whose values together form a batch with the record.
 * - any other: why the letter has no copy.
 */
export type ContentState = 'copied' | 'split' | 'disabled' | 'deleted' | 'restricted' | 'too-large' | 'unreadable'

export interface Content {
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headerCount: number
  readonly headerBytes: Uint8Array
}

export const NO_CONTENT: Content = { key: null, value: null, headerCount: 0, headerBytes: new Uint8Array(0) }

/** Returns views of the walker's current record. */
export function contentOf(record: RecordWalker): Content {
  const { at, bytes, end } = record.headerCursor()
  return { key: record.key, value: record.value, headerCount: record.headerCount, headerBytes: bytes.subarray(at, end) }
}

export function contentBytes({ headerBytes, key, value }: Content): number {
  return (key?.length ?? 0) + (value?.length ?? 0) + headerBytes.length
}

/** The letter is marked as indexed if `headers` includes `content`. */
export function toLetter(content: Content, headers: LetterHeaders): Content {
  const names = headers.content === undefined ? BASIC : INDEXED
  const to = new ByteWriter()
  for (const name of names) {
    writeBytes(to, Buffer.from(PREFIX + name))
    writeBytes(to, Buffer.from(headers[name] ?? ''))
  }
  const headerBytes = concat([content.headerBytes, to.finish()])
  return { ...content, headerCount: content.headerCount + names.length, headerBytes }
}

/** The inverse of `toLetter`. The original record may itself be a letter, so only the last headers count. */
export function fromLetter(record: RecordWalker): { readonly content: Content; readonly headers: LetterHeaders } {
  const cursor = record.headerCursor()
  const starts: number[] = []
  for (let left = record.headerCount; left > 0; left--) {
    if (left <= INDEXED.length) starts.push(cursor.at)
    cursor.skipBytes('a header key', false)
    cursor.skipBytes('a header value', true)
  }
  const last = readHeaders(record.bytes, starts[0] ?? 0, starts.length)
  const names = last.at(-1)?.key === `${PREFIX}content` ? INDEXED : BASIC
  const added = last.slice(-names.length)
  const headers: LetterHeaders = {}
  for (const name of names) {
    const value = added.findLast(({ key }) => key === PREFIX + name)?.value
    if (value) headers[name] = bufferOf(value).toString()
  }
  const headerBytes = record.bytes.subarray(record.headersStart, starts.at(-added.length) ?? record.headersStart)
  return { content: { ...contentOf(record), headerCount: record.headerCount - added.length, headerBytes }, headers }
}

/** Returns a part of the split letter of `original`. */
export function toPart(sourceTopicId: string, original: Content, value: Uint8Array): Content {
  const key = PART_PREFIX + [sourceTopicId, ...sourcesInHeaders(original)].join()
  return { ...NO_CONTENT, key: Buffer.from(key.slice(0, PART_KEY_CHARS_MAX)), value }
}

/**
 * Returns the id of the topic from which a letter or part comes. If the job was itself a letter, the ids of its sources
 * follow. The result is empty for a chunk of an index, and for a part that release 0.4 wrote.
 */
export function sourcesOf(record: Content): readonly string[] {
  if (record.headerCount > 0) return sourcesInHeaders(record)
  const key = record.key === null ? '' : bufferOf(record.key).toString()
  return key.startsWith(PART_PREFIX) ? key.slice(PART_PREFIX.length).split(',') : []
}

function sourcesInHeaders({ headerBytes, headerCount }: Content): readonly string[] {
  const bytes = bufferOf(headerBytes)
  const cursor = new RecordCursor(bytes, 0, bytes.length)
  const ids: string[] = []
  for (let left = headerCount; left > 0; left--) {
    const keyBytes = cursor.skipBytes('a header key', false)
    const isSource = keyBytes === SOURCE_KEY.length && SOURCE_KEY.compare(bytes, cursor.at - keyBytes, cursor.at) === 0
    const valueBytes = cursor.skipBytes('a header value', true)
    if (isSource && valueBytes > 0) ids.push(bytes.toString('utf8', cursor.at - valueBytes, cursor.at))
  }
  return [...new Set(ids.toReversed())]
}

/** Returns a view of the handler's error in a letter. The original record may be a letter, so the last one counts. */
export function messageOf({ headerBytes, headerCount }: Content): Uint8Array | undefined {
  const cursor = new RecordCursor(headerBytes, 0, headerBytes.length)
  let message: Uint8Array | undefined
  for (let left = headerCount; left > 0; left--) {
    const keyBytes = cursor.skipBytes('a header key', false)
    const isMessage = MESSAGE_KEY.equals(headerBytes.subarray(cursor.at - keyBytes, cursor.at))
    const valueBytes = cursor.skipBytes('a header value', true)
    if (isMessage) message = headerBytes.subarray(cursor.at - Math.max(valueBytes, 0), cursor.at)
  }
  return message
}

/** True if all records of an uncompressed batch are letters from one topic, as in a broker's batch. */
export function isLetterBatch(batch: Uint8Array): boolean {
  let topicId: string | undefined
  for (const record = new RecordWalker(batch, 0); record.next();) {
    const { headers } = fromLetter(record)
    topicId ??= headers['topic.id']
    if (headers['topic.id'] !== topicId || BASIC.some((name) => headers[name] === undefined)) return false
  }
  return true
}

/** Builds an uncompressed batch whose records have consecutive offsets and the same timestamp. */
export function batchOf(records: readonly Content[], timestamp: number, baseOffset = 0): Uint8Array {
  const parts: Uint8Array[] = [new Uint8Array(BATCH_HEADER_BYTES)]
  for (const [index, { headerBytes, headerCount, key, value }] of records.entries()) {
    // The attributes and the timestamp delta are 0.
    const fields = [varints(0, 0, index, key?.length ?? -1), key, varints(value?.length ?? -1), value]
      .concat([varints(headerCount), headerBytes])
      .filter((field) => field !== null)
    parts.push(varints(fields.reduce((sum, { length }) => sum + length, 0)), ...fields)
  }
  const batch = concat(parts)
  writeBatchHeader(batch, 0, {
    baseOffset,
    batchBytes: batch.length,
    leaderEpoch: -1,
    attributes: 0,
    lastOffsetDelta: records.length - 1,
    baseTimestamp: timestamp,
    maxTimestamp: timestamp,
    producerId: -1,
    producerEpoch: -1,
    baseSequence: -1,
    recordCount: records.length
  })
  return batch
}

function varints(...values: readonly number[]): Uint8Array {
  const to = new ByteWriter(32)
  for (const value of values) to.varint(value)
  return to.finish()
}

function writeBytes(to: ByteWriter, bytes: Uint8Array): void {
  to.varint(bytes.length)
  to.bytes(bytes)
}
