// References to immutable objects, and the two operations that the formats need from a bucket.

import type { ByteReader, ByteWriter } from '../base/bytes.ts'
import { crc32c } from '../records/crc32c.ts'

export interface ObjectRef {
  /** The key relative to the bucket's URL. It starts with the archive id (see keys.ts). */
  readonly key: string
  readonly bytes: number
  /** The unsigned CRC-32C of the whole object. */
  readonly crc: number
}

export interface ObjectSource {
  /** Reads exactly `range`, or the whole object, from the archive that `key` names. The caller owns the result. */
  get(key: string, range?: { readonly position: number; readonly length: number }): Promise<Uint8Array>
}

export interface ObjectSink {
  /** Resolves when the object is durable. The caller must not modify `bytes`. */
  put(key: string, bytes: Uint8Array): Promise<void>
}

/** The bytes that were received for an object are invalid. The transfer may be at fault, so a retry can succeed. */
export class CorruptObjectError extends Error {
  readonly key: string
  constructor(key: string, problem: string) {
    super(`cannot read object ${key}: ${problem}`)
    this.name = 'CorruptObjectError'
    this.key = key
  }
}

export async function putObject(sink: ObjectSink, key: string, bytes: Uint8Array): Promise<ObjectRef> {
  const ref = { key, bytes: bytes.length, crc: crc32c(bytes) }
  await sink.put(key, bytes)
  return ref
}

/** Downloads and verifies a whole object. Rejects with CorruptObjectError or an error of `source`. */
export async function getObject(source: ObjectSource, ref: ObjectRef): Promise<Uint8Array> {
  const bytes = await source.get(ref.key, { position: 0, length: ref.bytes })
  verifyBytes(ref.key, bytes, ref)
  return bytes
}

/** Throws CorruptObjectError unless `bytes`, which were read from `key`, have the expected size and checksum. */
export function verifyBytes(key: string, bytes: Uint8Array, expected: Pick<ObjectRef, 'bytes' | 'crc'>): void {
  if (bytes.length !== expected.bytes) {
    throw new CorruptObjectError(key, `received ${bytes.length} bytes, expected ${expected.bytes}`)
  }
  if (crc32c(bytes) !== expected.crc) throw new CorruptObjectError(key, 'the content is corrupt (CRC-32C mismatch)')
}

export function writeRef(writer: ByteWriter, { key, bytes, crc }: ObjectRef): void {
  writer.string(key)
  writer.int32(bytes)
  writer.int32(crc)
}

export function readRef(reader: ByteReader): ObjectRef {
  return { key: reader.string(), bytes: reader.uint32(), crc: reader.uint32() }
}
