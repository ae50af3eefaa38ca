// The values that records of all formats decode to.

import { shareClass } from '../base/shared-class.ts'
import { InvalidValueError, quote } from './errors.ts'
import { MAX_NUMBER_DIGITS } from './limits.ts'

/** A decoded value. A 64-bit integer is a `bigint`, and records and maps are plain objects. */
export type SchemaValue =
  null | boolean | number | bigint | string | Uint8Array | Decimal | Timestamp | SchemaValue[] | SchemaObject

export interface SchemaObject {
  [field: string]: SchemaValue
}

const NUMBER = /^(-?(?:0|[1-9]\d*))(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/

/** An exact decimal number. */
export class Decimal {
  /** The number as a JSON literal, such as `19.90`. */
  readonly text: string

  constructor(text: string) {
    if (!NUMBER.test(text)) throw new InvalidValueError(`invalid number ${quote(text)}`)
    // A number with the most digits may also have a sign, a leading zero and a point.
    if (text.length > MAX_NUMBER_DIGITS + 3) {
      throw new InvalidValueError(`the number ${quote(text)} exceeds the limit of ${MAX_NUMBER_DIGITS} digits`)
    }
    this.text = text
  }

  /** Returns undefined if the text is not a JSON number. */
  static parse(text: string): Decimal | undefined {
    return NUMBER.test(text) ? new Decimal(text) : undefined
  }

  /** Returns `unscaled` × 10^−`scale`. */
  static fromUnscaled(unscaled: bigint, scale: number): Decimal {
    if (scale === 0) return new Decimal(`${unscaled}`)
    if (scale < 0 || scale > MAX_NUMBER_DIGITS) return new Decimal(`${unscaled}e${-scale}`)
    const digits = `${unscaled < 0n ? -unscaled : unscaled}`.padStart(scale + 1, '0')
    return new Decimal(`${unscaled < 0n ? '-' : ''}${digits.slice(0, -scale)}.${digits.slice(-scale)}`)
  }

  /** The digits without the point: 1990 for `19.90`. */
  get unscaled(): bigint {
    const [, whole = '', fraction = ''] = NUMBER.exec(this.text) ?? []
    return BigInt(whole + fraction)
  }

  /** The number of digits after the point: 2 for `19.90`, and −3 for `1e3`. */
  get scale(): number {
    const [, , fraction = '', exponent = '0'] = NUMBER.exec(this.text) ?? []
    return fraction.length - Number(exponent)
  }

  /** Returns this number × 10^`scale`, or undefined if that is not an integer or has too many digits. */
  toUnscaled(scale: number): bigint | undefined {
    const { unscaled } = this
    const shift = scale - this.scale
    if (unscaled === 0n) return 0n
    if (Math.abs(shift) > MAX_NUMBER_DIGITS) return undefined
    const factor = 10n ** BigInt(Math.abs(shift))
    if (shift >= 0) return unscaled * factor
    return unscaled % factor === 0n ? unscaled / factor : undefined
  }

  /** Returns the nearest JavaScript number. */
  toNumber(): number {
    return Number(this.text)
  }

  toString(): string {
    return this.text
  }

  toJSON(): string {
    return this.text
  }
}

const ISO_TIME = /^(\d{4}|[+-]\d{6,12})(-\d\d-\d\d)[T ](\d\d:\d\d)(?:(:\d\d)(?:\.(\d{1,9}))?)?(Z|[+-]\d\d:\d\d)$/
const NANOS_PER_MILLI = 1_000_000n
const NANOS_PER_SECOND = 1_000_000_000n
/** The calendar repeats every 400 years, which lets a `Date` convert years beyond its own range. */
const CYCLE_YEARS = 400
const CYCLE_NANOS = 146_097n * 86_400n * NANOS_PER_SECOND

/** An instant with nanosecond precision. */
export class Timestamp {
  readonly epochNanoseconds: bigint

  constructor(epochNanoseconds: bigint) {
    this.epochNanoseconds = epochNanoseconds
  }

  /** Parses an ISO 8601 time with `Z` or an offset. Returns undefined for any other text. */
  static parse(text: string): Timestamp | undefined {
    const [, year, day, minute, second = ':00', fraction = '', zone] = ISO_TIME.exec(text) ?? []
    if (year === undefined) return undefined
    const cycles = Math.floor((Number(year) - 2000) / CYCLE_YEARS)
    const local = `${Number(year) - cycles * CYCLE_YEARS}${day}T${minute}${second}`
    const millis = Date.parse(`${local}${zone}`)
    // `Date` accepts February 30 as a day in March.
    if (Number.isNaN(millis) || !new Date(`${local}Z`).toISOString().startsWith(local)) return undefined
    return new Timestamp(
      BigInt(cycles) * CYCLE_NANOS + BigInt(millis) * NANOS_PER_MILLI + BigInt(fraction.padEnd(9, '0'))
    )
  }

  static fromDate(date: Date): Timestamp {
    return new Timestamp(BigInt(date.getTime()) * NANOS_PER_MILLI)
  }

  /** Rounds down to milliseconds. */
  toDate(): Date {
    return new Date(Number(divideDown(this.epochNanoseconds, NANOS_PER_MILLI)))
  }

  /** Returns the time in UTC as ISO 8601 text, with 3, 6 or 9 digits after the seconds. */
  toString(): string {
    const cycles = divideDown(this.epochNanoseconds, CYCLE_NANOS)
    const nanos = this.epochNanoseconds - cycles * CYCLE_NANOS
    const date = new Date(Number(nanos / NANOS_PER_MILLI))
    const year = date.getUTCFullYear() + Number(cycles) * CYCLE_YEARS
    const sign = year < 0 ? '-' : year > 9999 ? '+' : ''
    const fraction = `${nanos % NANOS_PER_SECOND}`.padStart(9, '0').replace(/(000){1,2}$/, '')
    return `${sign}${`${Math.abs(year)}`.padStart(sign ? 6 : 4, '0')}${date.toISOString().slice(4, 20)}${fraction}Z`
  }

  toJSON(): string {
    return this.toString()
  }
}

shareClass(Decimal, 'Decimal')
shareClass(Timestamp, 'Timestamp')

function divideDown(dividend: bigint, divisor: bigint): bigint {
  return dividend / divisor - (dividend % divisor < 0n ? 1n : 0n)
}

/** Whether a value consists of named fields, unlike an array, a `Map`, bytes, a number or a time. */
export function isObject(value: unknown): value is Record<string, unknown> {
  return (
    Object.prototype.toString.call(value) === '[object Object]' &&
    !(value instanceof Decimal || value instanceof Timestamp)
  )
}

const MAX_ARRAY_INDEX = 2 ** 32 - 2

/** Sets an own property, even if its name is `__proto__`. */
export function setField<T>(object: Record<string, T>, name: string, value: T): void {
  // V8 allocates an array of 12 KB for the key "1000", unless the object has ever had a huge index.
  if (name.charAt(0) <= '9' && !(MAX_ARRAY_INDEX in object)) {
    object[MAX_ARRAY_INDEX] = value
    Reflect.deleteProperty(object, MAX_ARRAY_INDEX)
  }
  if (name !== '__proto__') object[name] = value
  else Object.defineProperty(object, name, { value, enumerable: true, writable: true, configurable: true })
}

/** Returns an own property, and never an inherited one such as `constructor`. */
export function getField<T>(object: Readonly<Record<string, T>>, name: string): T | undefined {
  return Object.hasOwn(object, name) ? object[name] : undefined
}
