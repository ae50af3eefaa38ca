// Conversions of the binary numbers in Avro and Protobuf payloads.

import { Buffer } from 'node:buffer'

import { bufferOf } from '../base/bytes.ts'
import { InvalidValueError } from './errors.ts'
import { MAX_NUMBER_DIGITS } from './limits.ts'

/** Returns how many decimal digits always fit in a signed integer of `size` bytes. */
export function digitsIn(size: number): number {
  return Math.floor((8 * size - 1) * Math.log10(2))
}

function checkDecimalSize(size: number): void {
  if (digitsIn(size - 1) >= MAX_NUMBER_DIGITS) {
    throw new InvalidValueError(`a decimal of ${size} bytes exceeds the limit of ${MAX_NUMBER_DIGITS} digits`)
  }
}

export function fromTwosComplement(bytes: Uint8Array): bigint {
  checkDecimalSize(bytes.length)
  return BigInt.asIntN(8 * bytes.length, BigInt(`0x0${bufferOf(bytes).toString('hex')}`))
}

export function toTwosComplement(value: bigint, fixedSize?: number): Uint8Array {
  const size = fixedSize ?? Math.floor((value < 0n ? ~value : value).toString(2).length / 8) + 1
  checkDecimalSize(size)
  return Buffer.from(
    BigInt.asUintN(8 * size, value)
      .toString(16)
      .padStart(2 * size, '0'),
    'hex'
  )
}

/** Rounds to 32 bits, and returns the shortest decimal that identifies the result: 0.1 instead of 0.10000000149. */
export function shortestFloat(value: number): number {
  const float = Math.fround(value)
  for (let digits = 6; digits <= 9; digits++) {
    const candidate = Number(float.toPrecision(digits))
    if (Object.is(Math.fround(candidate), float)) return candidate
  }
  return float
}
