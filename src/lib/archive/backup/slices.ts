// Encodes and decodes long lists in slices, so that they do not block the event loop.

import { ByteReader, ByteWriter } from '../../base/bytes.ts'
import { ObjectStoreError } from '../../ports.ts'
import { encodeObject, readBlob, readList, readObject, writeBlob, writeList, type ObjectFormat } from '../envelope.ts'
import type { ObjectRef, ObjectSource } from '../object-ref.ts'

const ITEMS_PER_SLICE = 256

/** Called between slices of work. A broker yields to the event loop. */
export type Pause = () => Promise<void>

function slicesOf<T>({ kind, version }: ObjectFormat<T>): ObjectFormat<{ slices: Uint8Array[]; version: number }> {
  return {
    kind,
    version,
    write: (writer, { slices }) => writeList(writer, slices, (slice) => writeBlob(writer, slice)),
    read: (reader, found) => ({ slices: readList(reader, () => readBlob(reader)), version: found })
  }
}

/** `format` describes one slice. */
export async function encodeSliced<T>(
  format: ObjectFormat<readonly T[]>,
  items: readonly T[],
  pause?: Pause
): Promise<Uint8Array> {
  const slices: Uint8Array[] = []
  for (let at = 0; at < items.length; at += ITEMS_PER_SLICE) {
    if (at > 0) await pause?.()
    const writer = new ByteWriter()
    format.write(writer, items.slice(at, at + ITEMS_PER_SLICE))
    slices.push(writer.finish())
  }
  return encodeObject(slicesOf(format), { slices, version: format.version })
}

export async function* readSliced<T>(
  source: ObjectSource,
  format: ObjectFormat<readonly T[]>,
  ref: ObjectRef,
  pause?: Pause
): AsyncGenerator<readonly T[]> {
  const { slices, version } = await readObject(source, ref, slicesOf(format))
  for (const [index, slice] of slices.entries()) {
    if (index > 0) await pause?.()
    const reader = new ByteReader(slice)
    const items = format.read(reader, version)
    if (reader.remaining > 0) reader.fail(`${reader.remaining} unexpected bytes`)
    if (reader.fault !== undefined)
      throw new ObjectStoreError('corrupt', `cannot read object ${ref.key}: ${reader.fault}`)
    yield items
  }
}
