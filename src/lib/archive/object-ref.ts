// References to immutable objects, and the two operations that the formats need from a bucket.

import type { ByteReader, ByteWriter } from '../base/bytes.ts'
import { ObjectStoreError } from '../ports.ts'
import { crc32c } from '../records/crc32c.ts'
import type { Bucket } from './bucket.ts'
import { getOrDuplicate, putWithDuplicate } from './duplicates.ts'

export interface ObjectRef {
  /** The key relative to the bucket's URL. It starts with the archive id (see keys.ts). */
  readonly key: string
  readonly bytes: number
  /** The unsigned CRC-32C of the whole object. */
  readonly crc: number
}

/** A bucket, or a router that selects one by the archive id in the key. */
export type ObjectSource = Pick<Bucket, 'get'>
export type ObjectSink = Pick<Bucket, 'put'>

/** `Bucket.get` repeats the download after this error, and adds the key to the message. */
export function corruptObject(problem: string): ObjectStoreError {
  return new ObjectStoreError('corrupt', problem)
}

export async function putObject(sink: ObjectSink, key: string, bytes: Uint8Array): Promise<ObjectRef> {
  const ref = { key, bytes: bytes.length, crc: crc32c(bytes) }
  await putWithDuplicate(sink, key, bytes)
  return ref
}

/** Downloads, verifies and decodes a whole object. Rejects with ObjectStoreError. */
export function getObject<T>(source: ObjectSource, ref: ObjectRef, decode: (bytes: Uint8Array) => T): Promise<T> {
  return getOrDuplicate(source, ref.key, (bytes) => decode(verifyBytes(bytes, ref)))
}

/** Returns `bytes`. Throws ObjectStoreError unless they have the expected size and checksum. */
export function verifyBytes(bytes: Uint8Array, expected: Pick<ObjectRef, 'bytes' | 'crc'>): Uint8Array {
  if (bytes.length !== expected.bytes) throw corruptObject(`got ${bytes.length} instead of ${expected.bytes} bytes`)
  if (crc32c(bytes) !== expected.crc) throw corruptObject('the content is corrupt (CRC-32C mismatch)')
  return bytes
}

export function writeRef(writer: ByteWriter, { key, bytes, crc }: ObjectRef): void {
  writer.string(key)
  writer.int32(bytes)
  writer.int32(crc)
}

export function readRef(reader: ByteReader): ObjectRef {
  return { key: reader.string(), bytes: reader.uint32(), crc: reader.uint32() }
}
