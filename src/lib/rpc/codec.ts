// Builds the encoder and decoder of a protobuf message type from its descriptor.

import protobuf from 'protobufjs'

import { isError } from '../base/realms.ts'
import type { Method, Steps } from '../ports.ts'
import type { WithEncodedRecords } from './record-encoder.ts'
import { RECORDS_FIELD } from './record-fields.ts'
import { CONVERSION, decodeStepwise, isRecordList, type DecodeLimits } from './stepwise-decoder.ts'
import { BoundedReader, WireReader } from './wire-reader.ts'

/** A message up to this size is decoded in one step. Such a message is too small to exceed the limit on elements. */
export const STEP_BYTES = 16 * 1024
/**
 * A message within these limits is decoded in one step, even if it is larger than `STEP_BYTES`. This allows the use of
 * the decoder that protobufjs generates, which cannot pause but is faster than the incremental decoder.
 */
const GENERATED_BYTES_MAX = 4 * 1024 * 1024
const GENERATED_FIELDS_MAX = 48_000
/** One encoding step covers at most `STEP_ITEMS` list items, and aims to produce about `STEP_ENCODED_BYTES` bytes. */
const STEP_ITEMS = 1_000
const STEP_ENCODED_BYTES = 128 * 1024
/**
 * A forwarded message is encoded in steps if a list has more items than this. The threshold is lower than STEP_ITEMS
 * because the items may contain long nested lists.
 */
const FORWARDED_ITEMS_AT_ONCE = 32

/**
 * A writer shared by all encoders. Sharing is safe because `finish` copies the message out of the writer's buffer.
 * Undefined while the writer is in use, and after its buffer has grown too large to keep.
 */
let scratch: protobuf.Writer | undefined
const SCRATCH_BYTES_MAX = 4 * 1024 * 1024

export interface Codec {
  /** Encodes a message, omitting fields that have their default value. The caller owns the returned bytes. */
  readonly encode: (message: unknown) => Uint8Array
  /**
   * Decodes a message, skipping unknown fields. Fields of type `bytes` are views of the input. Throws RangeError for
   * malformed input or an unknown enum value. Also throws RangeError for an int64 outside ±(2^53−1), unless the
   * `clamps` option is set.
   */
  readonly decode: (bytes: Uint8Array) => unknown
  /** Encodes incrementally. Returns undefined unless the message has a long top-level list or a list of large items. */
  readonly encodeInSteps: (message: unknown, hasLargeItems: boolean) => Steps<Uint8Array> | undefined
  /** Decodes incrementally, enforcing `limits`. Returns undefined for a small message. */
  readonly decodeInSteps: (bytes: Uint8Array, limits: DecodeLimits) => Steps<unknown> | undefined
  /** Like `decodeInSteps` for a message of any size, but each list of records becomes a `RecordIndex`. */
  readonly decodeIndexed: (bytes: Uint8Array, limits: DecodeLimits) => Steps<unknown>
}

export interface CodecOptions {
  /** Whether an int64 outside ±(2^53−1) is clamped instead of rejected. */
  readonly clamps?: boolean
  /** True if nodes forward these messages unchanged. For a large message, `encode` then returns the original bytes. */
  readonly isForwarded?: boolean
}

const received = new WeakMap<object, Uint8Array>()

/**
 * Returns a copy of a request to forward, with another request id. A large request is still not encoded again: the id
 * follows its original bytes, and the last value of a protobuf field wins.
 */
export function withRequestId<Req extends { readonly requestId?: string }>(
  method: Method<Req, unknown>,
  request: Req,
  requestId: string
): Req {
  const copy = { ...request, requestId }
  const bytes = received.get(request)
  if (bytes !== undefined) received.set(copy, Buffer.concat([bytes, method.encodeRequest({ requestId } as Req)]))
  return copy
}

export function codecOf(type: protobuf.Type, { clamps = false, isForwarded = false }: CodecOptions = {}): Codec {
  const checkEnums = enumCheck(type)
  const lists = type.fieldsArray.filter(({ repeated }) => repeated).map(({ name }) => name)
  const encode = (message: unknown) => {
    const writer = scratch ?? protobuf.Writer.create()
    scratch = undefined
    const bytes = type.encode(message as MessageFields, writer.reset()).finish()
    if (bytes.length <= SCRATCH_BYTES_MAX) scratch = writer
    return bytes
  }
  function* decodeInSteps(bytes: Uint8Array, limits: DecodeLimits, indexesRecords = false): Steps<unknown> {
    try {
      const message =
        (indexesRecords ? undefined : decodeOrdinary(type, bytes, clamps)) ??
        ((yield* decodeStepwise(type, new WireReader(bytes, clamps), limits, indexesRecords)) as MessageFields)
      checkEnums?.(message)
      if (isForwarded) {
        received.set(message, bytes)
        // A command is atomic, so its handler needs a whole slice.
        yield
      }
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
      const long = lists.filter(
        (name) => (((message as MessageFields)[name] as RepeatedField | undefined)?.length ?? 0) > atOnce
      )
      return long.length === 0 ? undefined : encodeInSlices(encode, message as MessageFields, long)
    },
    decodeInSteps: (bytes, limits) => (bytes.length <= STEP_BYTES ? undefined : decodeInSteps(bytes, limits)),
    decodeIndexed: (bytes, limits) => decodeInSteps(bytes, limits, true)
  }
}

/** Extends the generated encoder if the type can carry encoded records. Call it only once for each type. */
export function enableEncodedRecords(type: protobuf.Type): void {
  if (!type.fieldsArray.some((field) => field.id === RECORDS_FIELD && isRecordList(field))) return
  const encodeFields = type.setup().encode.bind(type)
  type.encode = (message, ...rest) => {
    const writer = encodeFields(message, ...rest)
    const { encodedRecords } = message as WithEncodedRecords
    return encodedRecords === undefined ? writer : writer.raw(encodedRecords)
  }
}

/**
 * Decodes a message with the generated decoder. Returns undefined if it is malformed or needs incremental decoding. A
 * message that this function accepts is always within the request limits.
 */
function decodeOrdinary(type: protobuf.Type, bytes: Uint8Array, clamps: boolean): MessageFields | undefined {
  if (bytes.length > GENERATED_BYTES_MAX) return undefined
  try {
    return type.toObject(type.decode(new BoundedReader(bytes, clamps, GENERATED_FIELDS_MAX)), CONVERSION)
  } catch (error) {
    if (!isError(error, RangeError)) throw error
    return undefined
  }
}

/** Wraps a decoding error in a RangeError. protobufjs also throws Error and TypeError for malformed input. */
function malformed(type: protobuf.Type, error: unknown): RangeError {
  return new RangeError(`${type.name}: ${isError(error) ? error.message : String(error)}`, { cause: error })
}

/** Encodes lists in slices. This works because protobuf merges concatenated messages and appends their lists. */
function* encodeInSlices(encode: Codec['encode'], message: MessageFields, lists: readonly string[]): Steps<Uint8Array> {
  const parts = [encode({ ...message, ...Object.fromEntries(lists.map((list) => [list, []])) })]
  for (const list of lists) {
    const items = message[list] as RepeatedField
    for (let from = 0, count = 1; from < items.length;) {
      yield
      const part = encode({ [list]: items.slice(from, (from += count)) })
      parts.push(part)
      count = Math.min(Math.ceil((count * STEP_ENCODED_BYTES) / part.length), STEP_ITEMS)
    }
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

type RepeatedField = readonly unknown[]
type MessageFields = Readonly<Record<string, unknown>>
type EnumValidator = (message: MessageFields) => void

/**
 * Returns a validator that throws RangeError if a message has an unknown enum value. Returns undefined if the type has
 * no enums.
 */
function enumCheck(type: protobuf.Type): EnumValidator | undefined {
  const checks = type.fieldsArray.flatMap((field) => fieldCheck(field.resolve()) ?? [])
  return checks.length === 0
    ? undefined
    : (message) => {
        for (const check of checks) check(message)
      }
}

function fieldCheck(field: protobuf.Field): EnumValidator | undefined {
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
      throw new RangeError(`invalid ${resolvedType.name} ${String(value)} in field ${field.name}: expected ${expected}`)
    }
  }
  if (!(resolvedType instanceof protobuf.Type)) return undefined
  const inner = enumCheck(resolvedType)
  return (
    inner &&
    ((value) => {
      if (value !== undefined && value !== null) inner(value as MessageFields)
    })
  )
}
