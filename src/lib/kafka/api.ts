// Defines a Kafka API by its key, supported versions and message schemas, and encodes and decodes its request and
// response frames.

import { ByteReader } from '../base/bytes.ts'
import type { ResponsePart } from '../base/file-range.ts'
import {
  compile,
  startDecoding,
  EXCEEDS_ONE_SLICE,
  type KafkaCodec,
  type DecodeState,
  type MessageLimits,
  UNLIMITED
} from './message-codec.ts'
import { PartsWriter } from './parts-writer.ts'
import type { Received, Sent, Shape } from './schema.ts'
import { readSliced, writeSliced, type Sliced } from './sliced-codec.ts'

export interface ApiDescription<Req extends Shape, Res extends Shape> {
  /** The API's name and key in the Kafka protocol. */
  readonly name: string
  readonly key: number
  /** The range of supported versions, inclusive. */
  readonly first: number
  readonly last: number
  /** The lowest version advertised in ApiVersions responses. Defaults to `first`. */
  readonly listedFrom?: number
  /** True for an API of Weir's own. It is not advertised, and its responses keep Weir's error codes. */
  readonly isPrivate?: true
  /** The first flexible version (KIP-482), in which lengths are varints and structs end with tagged fields. */
  readonly flexibleFrom: number
  /** Replaces the default limits on the contents of a request. */
  readonly limits?: MessageLimits
  readonly request: Req
  readonly response: Res
}

export interface Api<Req extends Shape = Shape, Res extends Shape = Shape> extends ApiDescription<Req, Res> {
  readonly listedFrom: number
  /** Returns the request or response codec for a supported version. */
  codec(direction: 'request' | 'response', version: number): KafkaCodec
}

export function api<const Req extends Shape, const Res extends Shape>(
  description: ApiDescription<Req, Res>
): Api<Req, Res> {
  const compiled = { request: new Map<number, KafkaCodec>(), response: new Map<number, KafkaCodec>() }
  return {
    ...description,
    listedFrom: description.listedFrom ?? description.first,
    codec: (direction, version) => {
      const cached = compiled[direction].get(version)
      if (cached !== undefined) return cached
      const codec = compile(description[direction], {
        version,
        flexible: version >= description.flexibleFrom,
        isRequest: direction === 'request'
      })
      compiled[direction].set(version, codec)
      return codec
    }
  }
}

export function supportsVersion(definition: Api, version: number): boolean {
  return definition.first <= version && version <= definition.last
}

// ---- frames -----------------------------------------------------------------------------------------------

export interface RequestHeader {
  readonly apiKey: number
  readonly version: number
  readonly correlationId: number
  readonly clientId: string | null
}

/** The maximum size of a request other than Produce, whose byte fields are copied or hashed without yielding. */
const BODY_BYTES_MAX = 32 * 1024 * 1024
const PRODUCE = 0
const API_VERSIONS = 18
const LENGTH_BYTES = 4
/** A response starts in a slice of Node's buffer pool, which is much cheaper than a buffer of its own. */
const POOLED_RESPONSE_BYTES = 256

/**
 * Reads the header fields that are common to all versions. `readRequest` reads the rest of the header. A client id that
 * equals `likelyClientId` is not decoded again.
 */
export function readRequestHeader(reader: ByteReader, likelyClientId = ''): RequestHeader {
  const apiKey = reader.int16()
  const version = reader.int16()
  const correlationId = reader.int32()
  const length = reader.int16()
  if (length === likelyClientId.length && reader.isNext(likelyClientId)) {
    reader.skip(length)
    return { apiKey, version, correlationId, clientId: likelyClientId }
  }
  return { apiKey, version, correlationId, clientId: length < 0 ? null : reader.lenientUtf8(length) }
}

/**
 * Reads the request that follows the header. The caller must check `reader.fault` before using the result. Byte fields
 * in the result are views of the frame. As in Kafka, trailing bytes after the last field are ignored.
 */
export function readRequest<Req extends Shape>(
  definition: Api<Req>,
  version: number,
  reader: ByteReader
): Received<Req> {
  return definition.codec('request', version).read(startRequest(definition, version, reader, false)) as Received<Req>
}

/**
 * Like `readRequest`, but returns undefined if the request is too large to decode in one event loop iteration. The
 * caller must then call `readLargeRequest` with a new reader.
 */
export function readSmallRequest(definition: Api, version: number, reader: ByteReader): Received<Shape> | undefined {
  const request = definition
    .codec('request', version)
    .read(startRequest(definition, version, reader, true)) as Received<Shape>
  return reader.fault?.startsWith(EXCEEDS_ONE_SLICE) === true ? undefined : request
}

export function readLargeRequest(definition: Api, version: number, reader: ByteReader): Sliced<Received<Shape>> {
  return readSliced(definition.codec('request', version), startRequest(definition, version, reader, false)) as Sliced<
    Received<Shape>
  >
}

function startRequest(
  { flexibleFrom, key, limits }: Api,
  version: number,
  reader: ByteReader,
  isOneSlice: boolean
): DecodeState {
  const source = startDecoding(reader, isOneSlice, limits)
  if (key !== PRODUCE && reader.remaining > BODY_BYTES_MAX) {
    reader.fail(`the request has ${reader.remaining} bytes, but only Produce may exceed ${BODY_BYTES_MAX}`)
  }
  if (version >= flexibleFrom) NO_FIELDS.read(source)
  return source
}

/**
 * Encodes a response as a length-prefixed frame. Large byte fields are not copied, so they must not be modified until
 * the frame has been sent.
 */
export function writeResponse<Res extends Shape>(
  definition: Api<Shape, Res>,
  version: number,
  correlationId: number,
  response: Sent<Res>
): readonly ResponsePart[] {
  const to = startResponse(definition, version, correlationId)
  definition.codec('response', version).write(to, response)
  return withLength(to).finishResponse()
}

/**
 * Like `writeResponse`, but encodes the response in parts and yields after each part. The response must not be modified
 * until encoding completes.
 */
export function* writeLargeResponse(
  definition: Api,
  version: number,
  correlationId: number,
  response: Sent<Shape>
): Sliced<readonly ResponsePart[]> {
  const to = startResponse(definition, version, correlationId)
  yield* writeSliced(definition.codec('response', version), to, response)
  return withLength(to).finishResponse()
}

function startResponse(definition: Api, version: number, correlationId: number): PartsWriter {
  const to = new PartsWriter(Buffer.allocUnsafe(POOLED_RESPONSE_BYTES))
  to.small.int32(0)
  to.small.int32(correlationId)
  if (hasFlexibleResponseHeader(definition, version)) to.small.uvarint(0)
  return to
}

/** Encodes a request as a length-prefixed frame. For use by clients. */
export function writeRequest<Req extends Shape>(
  definition: Api<Req>,
  header: Omit<RequestHeader, 'apiKey'>,
  request: Sent<Req>
): readonly Uint8Array[] {
  const to = new PartsWriter()
  to.small.int32(0)
  to.small.int16(definition.key)
  to.small.int16(header.version)
  to.small.int32(header.correlationId)
  if (header.clientId === null) to.small.int16(-1)
  else to.small.string(header.clientId)
  if (header.version >= definition.flexibleFrom) to.small.uvarint(0)
  definition.codec('request', header.version).write(to, request)
  return withLength(to).finish()
}

/** Decodes a response frame, without its length prefix. For use by clients. Throws RangeError if it is malformed. */
export function readResponse<Res extends Shape>(
  definition: Api<Shape, Res>,
  version: number,
  frame: Uint8Array
): {
  readonly correlationId: number
  readonly response: Received<Res>
} {
  const reader = new ByteReader(frame)
  const source = startDecoding(reader, false, UNLIMITED)
  const correlationId = reader.int32()
  if (hasFlexibleResponseHeader(definition, version)) NO_FIELDS.read(source)
  const response = definition.codec('response', version).read(source) as Received<Res>
  if (reader.fault === undefined && reader.remaining > 0) reader.fail(`${reader.remaining} unexpected trailing bytes`)
  if (reader.fault !== undefined) throw new RangeError(`${definition.name} response v${version}: ${reader.fault}`)
  return { correlationId, response }
}

/** Enough for the metadata of 200,000 partitions with three replicas each. */
const RESPONSE_ELEMENTS_MAX = 1_500_000

/** Like `readResponse`, but limits the decoded size, yields after each slice, and returns a string if it is malformed. */
export function* readUntrustedResponse<Res extends Shape>(
  definition: Api<Shape, Res>,
  { version, correlationId }: Pick<RequestHeader, 'version' | 'correlationId'>,
  frame: Uint8Array
): Sliced<Received<Res> | string> {
  const reader = new ByteReader(frame)
  const source = { ...startDecoding(reader), elementsMax: RESPONSE_ELEMENTS_MAX }
  if (reader.int32() !== correlationId) return 'the correlation id does not match the request'
  if (hasFlexibleResponseHeader(definition, version)) NO_FIELDS.read(source)
  const response = (yield* readSliced(definition.codec('response', version), source)) as Received<Res>
  return reader.fault ?? (reader.remaining > 0 ? `${reader.remaining} unexpected trailing bytes` : response)
}

/** A codec that skips the tagged fields of a header, none of which Weir uses. */
const NO_FIELDS = compile({}, { version: 0, flexible: true })

/**
 * ApiVersions responses always use the non-flexible header, because the client does not yet know which versions the
 * broker supports (KIP-511).
 */
function hasFlexibleResponseHeader(definition: Api, version: number): boolean {
  return version >= definition.flexibleFrom && definition.key !== API_VERSIONS
}

function withLength(to: PartsWriter): PartsWriter {
  to.small.patchInt32(0, to.length - LENGTH_BYTES)
  return to
}
