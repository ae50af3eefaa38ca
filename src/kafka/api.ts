// One API of Kafka: its key, the versions served, and its messages; and the frames that carry them.

import { ByteReader } from '../base/bytes.ts'
import { compile, startDecoding, TOO_LARGE_FOR_ONE_TURN, type Codec, type DecodeState } from './message-codec.ts'
import { PartsWriter } from './parts-writer.ts'
import type { Received, Sent, Shape } from './schema.ts'
import { readSliced, writeSliced, type Sliced } from './sliced-codec.ts'

export interface ApiDescription<Req extends Shape, Res extends Shape> {
  /** As Kafka names and numbers it. */
  readonly name: string
  readonly key: number
  /** Versions served, both inclusive. */
  readonly first: number
  readonly last: number
  /** First version that ApiVersions lists. Default: `first`. */
  readonly listedFrom?: number
  /** First flexible version: lengths are varints, and structs end with tagged fields. */
  readonly flexibleFrom: number
  readonly request: Req
  readonly response: Res
}

export interface Api<Req extends Shape = Shape, Res extends Shape = Shape> extends ApiDescription<Req, Res> {
  readonly listedFrom: number
  /** The codec of one direction for a version within `first` and `last`. */
  codec(direction: 'request' | 'response', version: number): Codec
}

export function api<const Req extends Shape, const Res extends Shape>(
  description: ApiDescription<Req, Res>
): Api<Req, Res> {
  const compiled = { request: new Map<number, Codec>(), response: new Map<number, Codec>() }
  return {
    ...description,
    listedFrom: description.listedFrom ?? description.first,
    codec: (direction, version) => {
      const known = compiled[direction].get(version)
      if (known !== undefined) return known
      const made = compile(description[direction], {
        version,
        flexible: version >= description.flexibleFrom,
        isRequest: direction === 'request'
      })
      compiled[direction].set(version, made)
      return made
    }
  }
}

export function serves(of: Api, version: number): boolean {
  return of.first <= version && version <= of.last
}

// ---- frames -----------------------------------------------------------------------------------------------

export interface RequestHeader {
  readonly apiKey: number
  readonly version: number
  readonly correlationId: number
  readonly clientId: string | null
}

const API_VERSIONS = 18
const LENGTH_BYTES = 4

/** Reads the part of the header that is the same in every version. `readRequest` reads the rest. */
export function readRequestHeader(reader: ByteReader): RequestHeader {
  const apiKey = reader.int16()
  const version = reader.int16()
  const correlationId = reader.int32()
  const length = reader.int16()
  return { apiKey, version, correlationId, clientId: length < 0 ? null : reader.lenientUtf8(length) }
}

/**
 * Reads a request after its header. Check `reader.fault` first: after a fault the result is meaningless. Bytes in the
 * result are views of the frame. As in Kafka, bytes after the last field are ignored.
 */
export function readRequest<Req extends Shape>(of: Api<Req>, version: number, reader: ByteReader): Received<Req> {
  return of.codec('request', version).read(startRequest(of, version, reader, false)) as Received<Req>
}

/** As `readRequest`, but undefined for a request that needs `readLargeRequest` and a new reader. */
export function readSmallRequest(of: Api, version: number, reader: ByteReader): Received<Shape> | undefined {
  const request = of.codec('request', version).read(startRequest(of, version, reader, true)) as Received<Shape>
  return reader.fault?.startsWith(TOO_LARGE_FOR_ONE_TURN) === true ? undefined : request
}

export function readLargeRequest(of: Api, version: number, reader: ByteReader): Sliced<Received<Shape>> {
  return readSliced(of.codec('request', version), startRequest(of, version, reader, false)) as Sliced<Received<Shape>>
}

function startRequest({ flexibleFrom }: Api, version: number, reader: ByteReader, isOneSlice: boolean): DecodeState {
  const source = startDecoding(reader, isOneSlice)
  if (version >= flexibleFrom) NO_FIELDS.read(source)
  return source
}

/** A frame with its length prefix. Long bytes are not copied, so they must not change until it is sent. */
export function writeResponse<Res extends Shape>(
  of: Api<Shape, Res>,
  version: number,
  correlationId: number,
  response: Sent<Res>
): readonly Uint8Array[] {
  const to = startResponse(of, version, correlationId)
  of.codec('response', version).write(to, response)
  return framed(to)
}

/** As `writeResponse`. The response must not change until it is written. */
export function* writeLargeResponse(
  of: Api,
  version: number,
  correlationId: number,
  response: Sent<Shape>
): Sliced<readonly Uint8Array[]> {
  const to = startResponse(of, version, correlationId)
  yield* writeSliced(of.codec('response', version), to, response)
  return framed(to)
}

function startResponse(of: Api, version: number, correlationId: number): PartsWriter {
  const to = new PartsWriter()
  to.small.int32(0)
  to.small.int32(correlationId)
  if (hasFlexibleResponseHeader(of, version)) to.small.uvarint(0)
  return to
}

/** The client's side: a request as a frame with its length prefix. */
export function writeRequest<Req extends Shape>(
  of: Api<Req>,
  header: Omit<RequestHeader, 'apiKey'>,
  request: Sent<Req>
): readonly Uint8Array[] {
  const to = new PartsWriter()
  to.small.int32(0)
  to.small.int16(of.key)
  to.small.int16(header.version)
  to.small.int32(header.correlationId)
  if (header.clientId === null) to.small.int16(-1)
  else to.small.string(header.clientId)
  if (header.version >= of.flexibleFrom) to.small.uvarint(0)
  of.codec('request', header.version).write(to, request)
  return framed(to)
}

/** The client's side: reads a response from a frame without its length prefix. Throws RangeError if malformed. */
export function readResponse<Res extends Shape>(
  of: Api<Shape, Res>,
  version: number,
  frame: Uint8Array
): {
  readonly correlationId: number
  readonly response: Received<Res>
} {
  const reader = new ByteReader(frame)
  const source = startDecoding(reader)
  const correlationId = reader.int32()
  if (hasFlexibleResponseHeader(of, version)) NO_FIELDS.read(source)
  const response = of.codec('response', version).read(source) as Received<Res>
  if (reader.fault === undefined && reader.remaining > 0) reader.fail(`${reader.remaining} bytes too many`)
  if (reader.fault !== undefined) throw new RangeError(`${of.name} response v${version}: ${reader.fault}`)
  return { correlationId, response }
}

/** Skips the tagged fields of a header: we use none. */
const NO_FIELDS = compile({}, { version: 0, flexible: true })

/** ApiVersions responses have the old header in every version: the client does not know our versions yet (KIP-511). */
function hasFlexibleResponseHeader(of: Api, version: number): boolean {
  return version >= of.flexibleFrom && of.key !== API_VERSIONS
}

function framed(to: PartsWriter): readonly Uint8Array[] {
  to.small.patchInt32(0, to.length - LENGTH_BYTES)
  return to.finish()
}
