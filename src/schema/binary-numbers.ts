// Conversions of the binary numbers in Avro and Protobuf payloads.

import { Buffer } from 'node:buffer'

import { InvalidValueError } from './errors.ts'
import { MAX_NUMBER_DIGITS } from './limits.ts'

export function fromTwosComplement(bytes: Uint8Array): bigint {
  if (bytes.length > MAX_NUMBER_DIGITS)
    throw new InvalidValueError(`a decimal of ${bytes.length} bytes exceeds the limit of ${MAX_NUMBER_DIGITS} digits`)
  return BigInt.asIntN(bytes.length * 8, BigInt(`0x0${Buffer.from(bytes).toString('hex')}`))
}

export function toTwosComplement(value: bigint): Uint8Array {
  const length = ((value < 0n ? ~value : value).toString(2).length >> 3) + 1
  return Buffer.from(
    BigInt.asUintN(length * 8, value)
      .toString(16)
      .padStart(length * 2, '0'),
    'hex'
  )
}

/** Returns the number with the fewest digits that rounds to a 32-bit float. */
export function shortestFloat(value: number): number {
  for (let digits = 6; digits <= 9; digits++) {
    const candidate = Number(value.toPrecision(digits))
    if (Object.is(Math.fround(candidate), value)) return candidate
  }
  return value
}
