// Decodes the acquired offsets of a partition into records, and sorts out the offsets that cannot be sent as jobs.

import { fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import type { RecordWalker } from '../../../../src/lib/records/record.ts'
import type { WireRecord } from '../../../../src/lib/rpc/messages.ts'
import type { Decoding, RecordDecoder, RecordSink } from '../../../replica/fetch/record-decoder.ts'
import type { Acquisition } from '../share-types.ts'

/** The most that a job adds to its key, value and headers in a response: the topic name, numbers and framing. */
const JOB_OVERHEAD_BYTES = 360
const HEADER_OVERHEAD_BYTES = 16
/** The limit keeps the creation of the header objects from blocking the event loop. */
const JOB_HEADERS_MAX = 10_000

/**
 * What to do with an acquired offset:
 * - job: send its record.
 * - gap: it has no record.
 * - return: it did not fit in this response.
 * - release: its record can never be sent to this worker.
 */
export type DecodedOffset = { readonly offset: number } & (
  | { readonly type: 'job'; readonly record: WireRecord; readonly attempt: number }
  | { readonly type: 'gap' | 'return' }
  | { readonly type: 'release'; readonly fault: Fault }
)

/** A record whose key and value are views of its batch. `headers` is empty if it has more than `JOB_HEADERS_MAX`. */
interface JobRecord extends WireRecord {
  readonly headerCount: number
}

class JobRecords implements RecordSink {
  readonly records: JobRecord[] = []
  #measured: JobRecord | undefined

  measure(walker: RecordWalker): number {
    const { headerCount, key, offset, timestamp, value } = walker
    const hasTooMany = headerCount > JOB_HEADERS_MAX
    const headers = hasTooMany ? [] : walker.headers.map((one) => ({ key: one.key, value: one.value ?? undefined }))
    this.#measured = { key: key ?? undefined, value: value ?? undefined, headers, headerCount, timestamp, offset }
    return hasTooMany ? walker.sizeBytes : payloadBytes(this.#measured)
  }

  add(): void {
    this.records.push(this.#measured!)
  }
}

export function payloadBytes({ headers, key, value }: Pick<WireRecord, 'headers' | 'key' | 'value'>): number {
  let bytes = (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers) bytes += Buffer.byteLength(header.key) + (header.value?.length ?? 0)
  return bytes
}

/** Returns an upper bound for the size of a job in a response. */
export function jobBytes(job: Pick<WireRecord, 'headers' | 'key' | 'value'>): number {
  return payloadBytes(job) + JOB_OVERHEAD_BYTES + job.headers.length * HEADER_OVERHEAD_BYTES
}

/** Returns one entry for each acquired offset, in offset order. `acquisition` must not be empty. */
export function* decodeJobs(
  decoder: RecordDecoder,
  { parts, ranges }: Acquisition,
  jobBytesMax: number
): Decoding<readonly DecodedOffset[]> {
  const sink = new JobRecords()
  const decoded = yield* decoder.decodeInto(sink, parts, {
    from: ranges[0]!.first,
    nextOffset: ranges.at(-1)!.last + 1,
    maxBytes: Infinity,
    only: ranges
  })
  const offsets: DecodedOffset[] = []
  let failure = decoded.fault
  let next = 0
  for (const { deliveryCount, first, last } of ranges) {
    for (let offset = first; offset <= last; offset++) {
      const record = sink.records[next]
      if (record?.offset === offset) {
        next++
        const tooLarge = checkSize(record, jobBytesMax)
        offsets.push(
          tooLarge === undefined
            ? { type: 'job', offset, record, attempt: deliveryCount }
            : { type: 'release', offset, fault: tooLarge }
        )
      } else if (offset < decoded.nextOffset) {
        offsets.push({ type: 'gap', offset })
      } else {
        // Only the first undecoded offset has failed. The later ones get their own attempt.
        offsets.push(failure === undefined ? { type: 'return', offset } : { type: 'release', offset, fault: failure })
        failure = undefined
      }
    }
  }
  return offsets
}

function checkSize(record: JobRecord, jobBytesMax: number): Fault | undefined {
  if (record.headerCount > JOB_HEADERS_MAX) {
    return fault(
      'MESSAGE_TOO_LARGE',
      `the record has more than ${JOB_HEADERS_MAX} headers`,
      'read it with a Kafka share consumer'
    )
  }
  const bytes = jobBytes(record)
  if (bytes <= jobBytesMax) return undefined
  return fault(
    'MESSAGE_TOO_LARGE',
    `the job needs up to ${bytes} bytes, but the worker accepts at most max_response_bytes=${jobBytesMax}`,
    "raise max_response_bytes and the gRPC library's message limit"
  )
}
