// Encoding and decoding of one message type, from its descriptor.

import protobuf from 'protobufjs'

import type { Steps } from '../ports.ts'
import { CONVERSION, decodeStepwise, type DecodeLimits } from './stepwise-decoder.ts'
import { BoundedReader, WireReader } from './wire-reader.ts'

/** A message up to this size is decoded in one step. It cannot have more elements than bytes. */
export const STEP_BYTES = 16 * 1024
/** A larger message is decoded by the generated code, which is faster, if it has at most these bytes and fields. */
const GENERATED_BYTES_MAX = 4 * 1024 * 1024
const GENERATED_FIELDS_MAX = 48_000
/** Most items of a list that are encoded in one step, and the size that a step aims at. */
const STEP_ITEMS = 1_000
const STEP_ENCODED_BYTES = 128 * 1024
/** The items of a forwarded message may have long lists of their own, so it is encoded in steps from fewer items on. */
const FORWARDED_ITEMS_AT_ONCE = 32

/**
 * The writer that all encoders share, since `finish` copies the message out of its buffer. Undefined while in use, and
 * after a message so large that its buffer is not worth keeping.
 */
let scratch: protobuf.Writer | undefined
const SCRATCH_BYTES_MAX = 4 * 1024 * 1024

export interface Codec {
  /** The caller owns the bytes. Fields with their default value are left out. */
  readonly encode: (message: unknown) => Uint8Array
  /**
   * `bytes` fields are views of `bytes`. Throws RangeError on malformed bytes, on an int64 beyond ±(2^53−1) unless the
   * codec clamps, and on an unknown value of an enum. Unknown fields are skipped.
   */
  readonly decode: (bytes: Uint8Array) => unknown
  /** `encode` in steps; undefined unless one of the message's own lists is long, or its items may be large. */
  readonly encodeInSteps: (message: unknown, hasLargeItems: boolean) => Steps<Uint8Array> | undefined
  /** `decode` in steps, within `limits`; undefined for a small message. */
  readonly decodeInSteps: (bytes: Uint8Array, limits: DecodeLimits) => Steps<unknown> | undefined
}

export interface CodecOptions {
  /** See `WireReader`. */
  readonly clamps?: boolean
  /** Nodes pass such messages on unchanged. For a large one `encode` returns the bytes that it was decoded from. */
  readonly isForwarded?: boolean
}

const received = new WeakMap<object, Uint8Array>()

export function codecOf(type: protobuf.Type, { clamps = false, isForwarded = false }: CodecOptions = {}): Codec {
  const checkEnums = enumCheck(type)
  const lists = type.fieldsArray.filter(({ repeated }) => repeated).map(({ name }) => name)
  const encode = (message: unknown) => {
    const writer = scratch ?? protobuf.Writer.create()
    scratch = undefined
    const bytes = type.encode(message as Fields, writer.reset()).finish()
    if (bytes.length <= SCRATCH_BYTES_MAX) scratch = writer
    return bytes
  }
  function* decodeInSteps(bytes: Uint8Array, limits: DecodeLimits): Steps<unknown> {
    try {
      const message =
        decodeOrdinary(type, bytes, clamps) ??
        ((yield* decodeStepwise(type, new WireReader(bytes, clamps), limits)) as Fields)
      checkEnums?.(message)
      if (isForwarded) received.set(message, bytes)
      return message
    } catch (error) {
      throw malformed(type, error)
    }
  }
  return {
    encode: isForwarded ? (message) => received.get(message as object) ?? encode(message) : encode,
    decode: (bytes) => {
      try {
        const message = type.toObject(type.decode(new WireReader(bytes, clamps)), CONVERSION)
        checkEnums?.(message)
        return message
      } catch (error) {
        throw malformed(type, error)
      }
    },
    encodeInSteps: (message, hasLargeItems) => {
      if (isForwarded && received.has(message as object)) return undefined
      const atOnce = hasLargeItems ? 1 : isForwarded ? FORWARDED_ITEMS_AT_ONCE : STEP_ITEMS
      const list = lists.find((name) => (((message as Fields)[name] as List | undefined)?.length ?? 0) > atOnce)
      return list === undefined ? undefined : encodeInSlices(encode, message as Fields, list)
    },
    decodeInSteps: (bytes, limits) => (bytes.length <= STEP_BYTES ? undefined : decodeInSteps(bytes, limits))
  }
}

/** Undefined for a message that needs steps, or is malformed. Any other is within the limits of a request. */
function decodeOrdinary(type: protobuf.Type, bytes: Uint8Array, clamps: boolean): Fields | undefined {
  if (bytes.length > GENERATED_BYTES_MAX) return undefined
  try {
    return type.toObject(type.decode(new BoundedReader(bytes, clamps, GENERATED_FIELDS_MAX)), CONVERSION)
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    return undefined
  }
}

/** Every failure of decoding is due to malformed bytes; protobufjs also throws Error and TypeError for them. */
function malformed(type: protobuf.Type, error: unknown): RangeError {
  return new RangeError(`${type.name}: ${error instanceof Error ? error.message : String(error)}`, { cause: error })
}

/** Protobuf reads messages that follow each other as one, and joins their lists. */
function* encodeInSlices(encode: Codec['encode'], message: Fields, list: string): Steps<Uint8Array> {
  const items = message[list] as List
  const parts = [encode({ ...message, [list]: [] })]
  for (let from = 0, count = 1; from < items.length; ) {
    yield
    const part = encode({ [list]: items.slice(from, (from += count)) })
    parts.push(part)
    count = Math.min(Math.ceil((count * STEP_ENCODED_BYTES) / part.length), STEP_ITEMS)
  }
  const joined = Buffer.allocUnsafe(parts.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const part of parts) {
    joined.set(part, at)
    at += part.length
    yield
  }
  return joined
}

type List = readonly unknown[]
type Fields = Readonly<Record<string, unknown>>
type Check = (message: Fields) => void

/** Throws RangeError on an unknown enum value anywhere in a message; undefined for a type that has no enum in it. */
function enumCheck(type: protobuf.Type): Check | undefined {
  const checks = type.fieldsArray.flatMap((field) => fieldCheck(field.resolve()) ?? [])
  return checks.length === 0
    ? undefined
    : (message) => {
        for (const check of checks) check(message)
      }
}

function fieldCheck(field: protobuf.Field): Check | undefined {
  const check = valueCheck(field)
  if (check === undefined) return undefined
  const { name } = field
  if (field.repeated)
    return (message) => {
      for (const item of message[name] as readonly unknown[]) check(item)
    }
  return (message) => {
    check(message[name])
  }
}

function valueCheck(field: protobuf.Field): ((value: unknown) => void) | undefined {
  const { resolvedType } = field
  if (resolvedType instanceof protobuf.Enum) {
    const known = new Set(Object.values(resolvedType.values))
    return (value) => {
      if (value === undefined || known.has(value as number)) return
      const expected = [...known].join(', ')
      throw new RangeError(`${field.name} ${String(value)} is no ${resolvedType.name}: expected ${expected}`)
    }
  }
  if (!(resolvedType instanceof protobuf.Type)) return undefined
  const inner = enumCheck(resolvedType)
  return (
    inner &&
    ((value) => {
      if (value !== undefined && value !== null) inner(value as Fields)
    })
  )
}
