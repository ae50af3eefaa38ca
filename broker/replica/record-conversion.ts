// Builds a record batch from the structured records of a gRPC client. record-decoder.ts does the reverse.

import { fault, type Fault } from '../../src/base/error-code.ts'
import { buildBatch, type NewRecord } from '../../src/records/builder.ts'
import { codecByName } from '../../src/records/compression.ts'
import type { WireRecord } from '../../src/rpc/messages.ts'

const NO_TIMESTAMP = -1
/** `WireReader` gives this for all larger numbers, too. */
const TIMESTAMP_END = Number.MAX_SAFE_INTEGER

/** Who has sent the records in a transaction, and after how many others. */
export interface ProducerPlace {
  readonly producerId: number
  readonly producerEpoch: number
  readonly baseSequence: number
}

/** One batch with the records in order. A timestamp of 0 means now. */
export function batchFromRecords(
  records: readonly WireRecord[], compression: string, nowMs: number, producer?: ProducerPlace): Uint8Array | Fault {
  if (records.length === 0) return fault('INVALID_RECORD', 'the record list is empty', 'send at least one record')
  const codec = codecByName(compression === '' ? 'none' : compression)
  if (codec === undefined) {
    return fault('UNSUPPORTED_COMPRESSION_TYPE', `compression ${JSON.stringify(compression.slice(0, 40))}`,
      'use none, gzip, snappy, lz4 or zstd')
  }
  const wrong = records.find(({ timestamp }) => timestamp < NO_TIMESTAMP || timestamp >= TIMESTAMP_END)
  if (wrong !== undefined) {
    return fault('INVALID_TIMESTAMP', `timestamp ${wrong.timestamp}: expected -1 to 2^53−2`,
      'send milliseconds since the Unix epoch, or 0 for the time of the broker')
  }
  return buildBatch(records.map((record): NewRecord => ({
    key: record.key ?? null, value: record.value ?? null,
    headers: record.headers.map(({ key, value }) => ({ key, value: value ?? null })),
    timestamp: record.timestamp === 0 ? nowMs : record.timestamp
  })), { codec, ...producer === undefined ? {} : { ...producer, transactional: true } })
}
