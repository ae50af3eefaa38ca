// Builds zstd batches that have a valid checksum, but whose records Weir cannot read.

import { randomBytes } from 'node:crypto'

import { BATCH_HEADER_BYTES, headerOf, writeBatchHeader } from '../../src/lib/records/batch.ts'
import { buildBatch } from '../../src/lib/records/builder.ts'
import { codecByName } from '../../src/lib/records/compression.ts'
import { LENIENT_BYTES_MAX } from '../../src/lib/records/lenient-zstd.ts'

/**
 * Three records with the keys a, b and c. One bit of a Huffman stream is flipped, so that the stream does not end with
 * its last literal. Native 64-bit builds of libzstd return valid records, in which only a value has changed.
 */
const NATIVE_ONLY_FRAME = Buffer.from(
  'KLUv/WBKAHUIAFZUQSOAJXrzIpqgCVo3toSQL1c2u6RJuQIMzE/a/0YQ2jASYLR2BzcAOAA4AIDpTPop/Amyk1fUsEIzJ30Au+cRL0xL/J8vnW7J' +
    '6tgh2AzpRt9zTsIaPdrldaE3PxQYQik1BARPkmCGlqyKpNn+Kued8cbpqJdwvMjhzDhB3jf/0BkKDUEoNQSoSQc5SoVimSZYTly6WVnp0dx2AfVB' +
    'c3omCc96zI84go6fPRQaAcDabvEayz4bw0DSaLVQPvgQZ0NFoqf8zEFzyat2AyeBxtsrK6EBKjveDHkYRevbmlU2zDM1xRa/6H/IHWxFRuadCKNd' +
    '0HR/E5ZWLAb1St99W208hSp19pi8AwEA21gIUg==',
  'base64'
)

/** Returns a batch whose header announces three records, and whose content is `frame`. */
export function unreadableBatch({
  baseOffset = 0,
  timestamp = 0,
  frame = NATIVE_ONLY_FRAME
}: {
  baseOffset?: number
  timestamp?: number
  frame?: Uint8Array
} = {}): Uint8Array {
  const record = { key: null, value: null, headers: [], timestamp }
  const valid = buildBatch([record, record, record], { codec: codecByName('zstd'), baseOffset })
  const bytes = Uint8Array.from(Buffer.concat([valid.subarray(0, BATCH_HEADER_BYTES), frame]))
  writeBatchHeader(bytes, 0, { ...headerOf(valid, 0), batchBytes: bytes.length })
  return bytes
}

/** Only a mirror can store such a batch, because it expands to more than native validation allows. */
export function largeUnreadableBatch(): Uint8Array {
  const start = codecByName('zstd')!.compress(new Uint8Array(2 * LENIENT_BYTES_MAX))
  return unreadableBatch({ frame: Buffer.concat([start, NATIVE_ONLY_FRAME]) })
}

export function readableBatchOfSameSize(timestamp: number): Uint8Array {
  const { length } = unreadableBatch()
  for (let bytes = 0; bytes < length; bytes++) {
    const records = [randomBytes(bytes), null, null].map((value) => ({ key: null, value, headers: [], timestamp }))
    const batch = buildBatch(records, { codec: codecByName('zstd') })
    if (batch.length === length) return batch
  }
  throw new Error(`found no batch of ${length} bytes`)
}
