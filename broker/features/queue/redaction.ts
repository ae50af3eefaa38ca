// Removes what other topics contain of the jobs of selected topics: dead letters, and the errors of handlers,
// which often quote the job.

import { deleteHorizonMs, headerOf, isControl, producerId, writeBatchHeader } from '../../../src/lib/records/batch.ts'
import { emptiedBatch, filterBatch, replaceValues } from '../../../src/lib/records/filter-batch.ts'
import { RecordWalker, unlessUnreadable } from '../../../src/lib/records/record.ts'
import { recordCodec } from '../../group/group-record-codec.ts'
import { decodeDeliveryState, encodeDeliveryState, PageKind } from '../../group/share/delivery-state.ts'
import type { RecompressBatch } from '../../replica/produce/batch-recompression.ts'
import { contentOf, isLetterBatch, messageOf, sourcesOf } from './dead/letter-format.ts'
import { withCodec } from './dead/letter-topics.ts'
import { isKnownJob, RECORD_DELETED } from './record-runs.ts'
import { ParkedPage, Turn } from './schedule/parked-page.ts'

type IsKept = (topicId: string) => boolean
/** See `sourcesOf`. */
type IsLetterKept = (sources: readonly string[], part?: 'error') => boolean

/** An empty reason would mean that the offset may never have had a job. */
const OMITTED = '(not backed up)'
/** Replaces bytes that may quote a job but cannot be decoded. Empty bytes would be valid, and hide the fault. */
const UNDECODABLE = Uint8Array.of(0xff)
const MASK = '*'.charCodeAt(0)
/** Stored due times are unchanged if a page is decoded and encoded at the same instant. */
const ANY_INSTANT = { wallMs: 0, monotonicMs: 0 }

/** `batch` is from the internal topic of dead jobs. Rejects with WeirError. */
export async function redactLetters(
  recompress: RecompressBatch,
  batch: Uint8Array,
  isKept: IsLetterKept
): Promise<Uint8Array> {
  return dropLetters(await withCodec(recompress, batch, 'none'), isKept) ?? batch
}

/** `batch` is from a named dead-letter topic, to which clients can write too. Rejects with WeirError. */
export async function redactNamedLetters(
  recompress: RecompressBatch,
  batch: Uint8Array,
  isKept: IsLetterKept
): Promise<Uint8Array> {
  // Brokers write letters without a producer id.
  if (producerId(batch) >= 0 || isControl(batch)) return batch
  const plain = await unlessUnreadable(batch, withCodec(recompress, batch, 'none'))
  return (plain !== undefined && isLetterBatch(plain) ? dropLetters(plain, isKept) : undefined) ?? batch
}

/** A letter without a copy does not name the sources of its job, which its error may still quote. */
function maskErrors(batch: Uint8Array, isKept: IsLetterKept): Uint8Array {
  let masked: Uint8Array | undefined
  for (const record = new RecordWalker(batch, 0); record.next();) {
    if (record.key !== null || record.value !== null) continue
    const content = contentOf(record)
    const message = messageOf(content)
    if (message === undefined || isKept(sourcesOf(content), 'error')) continue
    const at = message.byteOffset - batch.byteOffset
    masked ??= new Uint8Array(batch)
    masked.fill(MASK, at, at + message.length)
  }
  if (masked !== undefined) writeBatchHeader(masked, 0, headerOf(batch, 0))
  return masked ?? batch
}

/** Returns undefined if the uncompressed batch stays as it is. */
function dropLetters(plain: Uint8Array, isKept: IsLetterKept): Uint8Array | undefined {
  const batch = maskErrors(plain, isKept)
  const dropped = new Set<number>()
  for (const record = new RecordWalker(batch, 0); record.next();)
    if (!isKept(sourcesOf(contentOf(record)))) dropped.add(record.offset)
  if (dropped.size === 0) return batch === plain ? undefined : batch
  const filter = {
    keeps: ({ offset }: { offset: number }) => !dropped.has(offset),
    horizonMs: deleteHorizonMs(batch, 0)
  }
  return filterBatch(batch, 0, filter) ?? emptiedBatch(batch, 0)
}

/** `batch` is from `__consumer_offsets`. Throws WeirError. */
export function redactQueueState(batch: Uint8Array, isKept: IsKept): Uint8Array {
  if (isControl(batch)) return batch
  return replaceValues(batch, (key, value) => {
    const decodedKey = recordCodec.decode(key, null)
    if (!decodedKey.ok) return UNDECODABLE
    const id = decodedKey.value
    const hasReasons = id?.kind === 'shareState' || (id?.kind === 'sharePage' && id.pageKind === PageKind.parked)
    if (!hasReasons || isKept(id.topicId)) return value
    const decoded = recordCodec.decode(key, value)
    const record = decoded.ok ? decoded.value : undefined
    if (record?.kind === 'shareState')
      return recordCodec.encode({ ...record, value: { ...record.value!, state: redactState(record.value!.state) } })
        .value!
    if (record?.kind === 'sharePage')
      return recordCodec.encode({ ...record, value: { content: redactPage(record.value!.content) } }).value!
    return UNDECODABLE
  })
}

function redactState(bytes: Uint8Array): Uint8Array {
  if (bytes.length === 0) return bytes
  const state = decodeDeliveryState(bytes)
  if (!state.ok) return UNDECODABLE
  const unfinished = state.value.unfinished.map(redactReason)
  return encodeDeliveryState({ ...state.value, unfinished }, bytes[0] as 0 | 1)
}

function redactPage(bytes: Uint8Array): Uint8Array {
  if (bytes.length === 0) return bytes
  const page = ParkedPage.decode(0, bytes, ANY_INSTANT)
  if (!page.ok) return UNDECODABLE
  const redacted = new ParkedPage(0)
  for (let index = 0; index < page.value.size; index++) {
    const record = page.value.recordAt(index)
    redacted.insert({ ...record, history: redactReason(record.history) }, Turn.unknown)
  }
  return redacted.encode(ANY_INSTANT)
}

function redactReason<T extends { readonly reason: string }>(job: T): T {
  return isKnownJob(job.reason) && job.reason !== RECORD_DELETED ? { ...job, reason: OMITTED } : job
}
