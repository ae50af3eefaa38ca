// Reads bytes as the Avro specification writes them in JSON: one character for each byte, whatever the logical type.

import { Buffer } from 'node:buffer'

import { InvalidValueError } from '../errors.ts'
import type { AvroType } from './avro-type.ts'
import { logicalTypeOf } from './logical-types.ts'

/** Returns the stored bytes, or undefined if they are not a value of `type`, which is `bytes` or a `fixed`. */
export function readStandardBytes(type: AvroType, text: string): Uint8Array | undefined {
  const bytes = Buffer.from(text, 'latin1')
  if (bytes.toString('latin1') !== text || (type.kind === 'fixed' && bytes.length !== type.size)) return undefined
  const logical = logicalTypeOf(type)
  try {
    return logical && logical.encode(logical.decode(bytes)) === undefined ? undefined : bytes
  } catch (error) {
    if (error instanceof InvalidValueError) return undefined
    throw error
  }
}
