// Builds a record batch from the structured records of a gRPC client. record-decoder.ts does the reverse.

import { fault, type Fault } from '../../src/base/error-code.ts'
import { BatchBuilder, buildBatch, type BatchOptions, type NewRecord } from '../../src/records/builder.ts'
import { codecByName, type Codec } from '../../src/records/compression.ts'
import type { WireRecord } from '../../src/rpc/messages.ts'
import { compressionFault, type RecompressBatch } from './batch-recompression.ts'

/** Compressing more than this could take tens of milliseconds. */
export const COMPRESSED_HERE_BYTES_MAX = 1024 * 1024
const NO_TIMESTAMP = -1
/** `WireReader` gives this for all larger numbers, too. */
const TIMESTAMP_END = Number.MAX_SAFE_INTEGER

/** Who has sent the records in a transaction, and after how many others. */
export interface ProducerPlace {
  readonly producerId: number
  readonly producerEpoch: number
  readonly baseSequence: number
}

/** Why there is no batch. */
export interface ConversionFault extends Fault {
  /** Set if only the compression failed, so that the producer will send this batch again. */
  readonly uncompressed?: Uint8Array
}

export interface RecordsToConvert {
  readonly records: readonly WireRecord[]
  readonly compression: string
  /** The time of the records whose timestamp is 0. */
  readonly nowMs: number
  readonly producer?: ProducerPlace
}

/** One batch with the records in order. */
export function batchFromRecords(input: RecordsToConvert): Uint8Array | Fault {
  const codec = checkedCodec(input)
  return 'code' in codec
    ? codec
    : buildBatch(
        input.records.map((record) => fromWire(record, input.nowMs)),
        { codec, ...producerOptions(input) }
      )
}

/** The same without holding the event loop. `pace` is called before each record, and may ask for a pause. */
export async function batchFromManyRecords(
  input: RecordsToConvert,
  recompress: RecompressBatch,
  pace: (record: WireRecord) => Promise<void> | undefined
): Promise<Uint8Array | ConversionFault> {
  const codec = checkedCodec(input)
  if ('code' in codec) return codec
  const builder = new BatchBuilder()
  for (const record of input.records) {
    const converted = fromWire(record, input.nowMs)
    const pause = pace(record)
    if (pause !== undefined) await pause
    builder.append(converted)
  }
  if (codec.id === 0 || builder.sizeBytes <= COMPRESSED_HERE_BYTES_MAX) {
    return builder.build({ codec, ...producerOptions(input) })
  }
  const uncompressed = builder.build(producerOptions(input))
  return recompress(uncompressed, codec.name).catch((error: unknown) => ({ ...compressionFault(error), uncompressed }))
}

function checkedCodec({ compression, records }: RecordsToConvert): Codec | Fault {
  if (records.length === 0) return fault('INVALID_RECORD', 'the record list is empty', 'send at least one record')
  const codec = codecByName(compression === '' ? 'none' : compression)
  if (codec === undefined) {
    return fault(
      'UNSUPPORTED_COMPRESSION_TYPE',
      `compression ${JSON.stringify(compression.slice(0, 40))}`,
      'use none, gzip, snappy, lz4 or zstd'
    )
  }
  const wrong = records.find(({ timestamp }) => timestamp < NO_TIMESTAMP || timestamp >= TIMESTAMP_END)
  if (wrong !== undefined) {
    return fault(
      'INVALID_TIMESTAMP',
      `timestamp ${wrong.timestamp}: expected -1 to 2^53−2`,
      'send milliseconds since the Unix epoch, or 0 for the time of the broker'
    )
  }
  return codec
}

function fromWire({ headers, key, timestamp, value }: WireRecord, nowMs: number): NewRecord {
  return {
    key: key ?? null,
    value: value ?? null,
    timestamp: timestamp === 0 ? nowMs : timestamp,
    headers: headers.map((header) => ({ key: header.key, value: header.value ?? null }))
  }
}

function producerOptions({ producer }: RecordsToConvert): BatchOptions {
  return producer === undefined ? {} : { ...producer, transactional: true }
}
