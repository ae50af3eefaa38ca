// Collects batches and pages in packs, and uploads a few packs at a time.

import { PAGE_FORMAT, batchBytesOf, type Extent, type Pack } from '../../../../src/lib/archive/backup/extent.ts'
import type { PackSuffix } from '../../../../src/lib/archive/backup/keys.ts'
import { putWithDuplicate } from '../../../../src/lib/archive/duplicates.ts'
import { encodeObject } from '../../../../src/lib/archive/envelope.ts'
import type { ObjectSink } from '../../../../src/lib/archive/object-ref.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { batchBytes, lastOffset, partitionLeaderEpoch } from '../../../../src/lib/records/batch.ts'
import { batchesCrc } from '../../../../src/lib/records/batches-crc.ts'
import { crc32c } from '../../../../src/lib/records/crc32c.ts'
import { releaseBuffer } from '../../../log/buffer-pool.ts'

export const PACK_BYTES = 8 * 1024 * 1024
const UPLOADS_MAX = 16

/**
 * An `own` pack has the batches of one partition. Pages have a pack for each level, because moving an extent replaces
 * the page above it, which would make a common pack sparse again and again.
 */
type PackKind = 'own' | 'shared' | number

interface OpenPack {
  /** Its extents share this object, so they get its final size. */
  readonly pack: { readonly key: string; bytes: number }
  readonly parts: Uint8Array[]
}

export function endOf(batches: Uint8Array): Pick<Extent, 'endOffset' | 'lastEpoch'> {
  let at = 0
  while (at + batchBytes(batches, at) < batches.length) at += batchBytes(batches, at)
  return { endOffset: lastOffset(batches, at) + 1, lastEpoch: partitionLeaderEpoch(batches, at) }
}

export class PackWriter {
  totalBytes = 0
  readonly #sink: ObjectSink
  readonly #newKey: (suffix: PackSuffix) => string
  readonly #uploadBytesMax: number
  readonly #uploads: (Pack & { readonly done: Promise<void> })[] = []
  readonly #open = new Map<PackKind, OpenPack>()

  /** One upload at a time is allowed however low `memoryBytes` is. */
  constructor(sink: ObjectSink, newKey: (suffix: PackSuffix) => string, memoryBytes: number) {
    this.#sink = sink
    this.#newKey = newKey
    // One pack is being filled, and a store may copy the parts of the others.
    this.#uploadBytesMax = Math.max(PACK_BYTES, (memoryBytes - PACK_BYTES) / 2)
  }

  /** Returns `extents` with `batches` at the end. Releases the buffer of `batches` when it is no longer needed. */
  async append(extents: readonly Extent[], batches: Uint8Array, kind: 'own' | 'shared'): Promise<Extent[]> {
    const end = endOf(batches)
    const { pack, part, position } = await this.#add(batches, kind)
    const last = extents.at(-1)
    const joined = last?.level === 0 && last.pack === pack && last.position + last.bytes === position ? last : undefined
    const bytes = (joined?.bytes ?? 0) + part.length
    const crc = batchesCrc(part, joined?.crc)
    const extent = { pack, position: joined?.position ?? position, bytes, crc, level: 0, batchBytes: bytes, ...end }
    return [...(joined ? extents.slice(0, -1) : extents), extent]
  }

  /** Stores a list of extents of one level. For a pack that is not finished, the page has the size so far. */
  async addPage(extents: readonly Extent[]): Promise<Extent> {
    const last = extents.at(-1)!
    const { pack, part, position } = await this.#add(encodeObject(PAGE_FORMAT, extents), last.level)
    return {
      ...last,
      pack,
      position,
      bytes: part.length,
      crc: crc32c(part),
      level: last.level + 1,
      batchBytes: batchBytesOf(extents)
    }
  }

  /** Call this before another partition appends to its own pack. */
  closeOwn(): Promise<void> {
    return this.#upload('own')
  }

  /** Call this before reading a pack that this writer may have created. */
  async ensureStored(key: string): Promise<void> {
    for (const [kind, { pack }] of this.#open) if (pack.key === key) await this.#upload(kind)
    await this.#uploads.find((upload) => upload.key === key)?.done
  }

  /** Resolves when all packs are stored. Like the other methods, it rejects with ObjectStoreError. */
  async finish(): Promise<void> {
    for (const kind of this.#open.keys()) await this.#upload(kind)
    await Promise.all(this.#uploads.map(({ done }) => done))
  }

  async #add(bytes: Uint8Array, kind: PackKind) {
    // Thousands of short reads must not each keep a large buffer.
    const part = 2 * bytes.length < bytes.buffer.byteLength ? new Uint8Array(bytes) : bytes
    if (part !== bytes) releaseBuffer(bytes)
    if ((this.#open.get(kind)?.pack.bytes ?? 0) + part.length > PACK_BYTES) await this.#upload(kind)
    const { pack, parts } = getOrCreate(
      this.#open,
      kind,
      (): OpenPack => ({
        pack: { key: this.#newKey(typeof kind === 'number' ? 'pages.pack' : 'pack'), bytes: 0 },
        parts: []
      })
    )
    parts.push(part)
    pack.bytes += part.length
    this.totalBytes += part.length
    return { pack, part, position: pack.bytes - part.length }
  }

  async #upload(kind: PackKind): Promise<void> {
    const open = this.#open.get(kind)
    if (open === undefined) return
    this.#open.delete(kind)
    const { pack, parts } = open
    while (this.#uploads.length > 0 && !this.#hasRoomFor(pack.bytes)) await this.#uploads.shift()!.done
    const done = putWithDuplicate(this.#sink, pack.key, parts).then(() => parts.forEach(releaseBuffer))
    done.catch(noop)
    this.#uploads.push({ ...pack, done })
  }

  #hasRoomFor(packBytes: number): boolean {
    const total = this.#uploads.reduce((sum, { bytes }) => sum + bytes, packBytes)
    return this.#uploads.length < UPLOADS_MAX && total <= this.#uploadBytesMax
  }
}
