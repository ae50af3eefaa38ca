// A pack is an object that holds pieces of partitions' logs, and an extent is one such piece. A long list of
// extents is folded into pages, which are stored in packs too, so an index stays small however large the log is.

import type { ByteReader, ByteWriter } from '../../base/bytes.ts'
import { batchBytes, checkBatch, lastOffset } from '../../records/batch.ts'
import { getOrDuplicate } from '../duplicates.ts'
import { decodeObject, readList, writeList, type ObjectFormat } from '../envelope.ts'
import { corruptObject, verifyBytes, type ObjectSource } from '../object-ref.ts'

export interface Pack {
  readonly key: string
  /** Its size. In a page, this is only a lower bound. */
  readonly bytes: number
}

/** A byte range of a pack. It covers the offsets from the end of the previous extent to `endOffset`. */
export interface Extent {
  readonly pack: Pack
  readonly position: number
  readonly bytes: number
  /** The unsigned CRC-32C of the range. */
  readonly crc: number
  /** With 0, the range holds whole batches. Otherwise it holds a page, which lists extents of lower levels. */
  readonly level: number
  /** The total size of the batches that the extent holds or lists. */
  readonly batchBytes: number
  /** The offset after the last batch. */
  readonly endOffset: number
  /** The leader epoch of the last batch. */
  readonly lastEpoch: number
}

/** Returns a function that writes lists of extents. Each pack is written once, and later referred to by number. */
export function extentWriter(writer: ByteWriter): (extents: readonly Extent[]) => void {
  const numbers = new Map<string, number>()
  const write = ({ pack, ...extent }: Extent) => {
    writer.uvarint(numbers.get(pack.key) ?? 0)
    if (!numbers.has(pack.key)) {
      numbers.set(pack.key, numbers.size + 1)
      writer.string(pack.key)
      writer.uvarint(pack.bytes)
    }
    writer.uvarint(extent.position)
    writer.uvarint(extent.bytes)
    writer.int32(extent.crc)
    writer.uvarint(extent.level)
    writer.varlong(extent.batchBytes)
    writer.varlong(extent.endOffset)
    writer.varint(extent.lastEpoch)
  }
  return (extents) => writeList(writer, extents, write)
}

export function extentReader(reader: ByteReader): () => Extent[] {
  const packs: Pack[] = []
  const read = (): Extent => {
    const number = reader.uvarint() || packs.push({ key: reader.string(), bytes: reader.uvarint() })
    if (number > packs.length) reader.fail(`an extent refers to pack ${number} of ${packs.length}`)
    return {
      pack: packs[number - 1]!,
      position: reader.uvarint(),
      bytes: reader.uvarint(),
      crc: reader.uint32(),
      level: reader.uvarint(),
      batchBytes: reader.varlong(),
      endOffset: reader.varlong(),
      lastEpoch: reader.varint()
    }
  }
  return () => readList(reader, read)
}

export const PAGE_FORMAT: ObjectFormat<readonly Extent[]> = {
  kind: 'backup-page',
  version: 1,
  write: (writer, extents) => extentWriter(writer)(extents),
  read: (reader) => extentReader(reader)()
}

export function batchBytesOf(extents: readonly Extent[]): number {
  return extents.reduce((sum, extent) => sum + extent.batchBytes, 0)
}

function downloadExtent<T>(source: ObjectSource, extent: Extent, decode: (bytes: Uint8Array) => T): Promise<T> {
  const verified = (bytes: Uint8Array) => {
    verifyBytes(bytes, extent)
    return decode(bytes)
  }
  return getOrDuplicate(source, extent.pack.key, verified, { position: extent.position, length: extent.bytes })
}

/** Yields the extents that end after `fromOffset`, in order. A page precedes the extents that it lists. */
export async function* walkExtents(
  source: ObjectSource,
  extents: readonly Extent[],
  fromOffset: number
): AsyncGenerator<Extent> {
  for (const extent of extents) {
    if (extent.endOffset <= fromOffset) continue
    yield extent
    if (extent.level === 0) continue
    yield* walkExtents(source, await readPage(source, extent), fromOffset)
  }
}

/** Returns the extents that an extent above level 0 lists. */
export function readPage(source: ObjectSource, extent: Extent): Promise<readonly Extent[]> {
  return downloadExtent(source, extent, (bytes) => {
    const page = decodeObject(PAGE_FORMAT, bytes)
    if (page.every(({ level }) => level < extent.level)) return page
    throw corruptObject(`a page of level ${extent.level} lists one that is not lower`)
  })
}

/** Returns the verified batches of an extent of level 0, without those that end before `fromOffset`. */
export function readExtent(source: ObjectSource, extent: Extent, fromOffset: number): Promise<Uint8Array> {
  return downloadExtent(source, extent, (bytes) => {
    let start = 0
    for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
      const wrong = checkBatch(bytes, at, bytes.length)
      if (wrong !== undefined) throw corruptObject(`a batch is corrupt: ${wrong}`)
      if (lastOffset(bytes, at) < fromOffset) start = at + batchBytes(bytes, at)
    }
    return bytes.subarray(start)
  })
}
