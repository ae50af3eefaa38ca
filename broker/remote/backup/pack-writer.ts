// Collects the batches of many partitions in packs, and uploads a few packs at a time.

import { PAGE_FORMAT, batchBytesOf, type Extent } from '../../../src/archive/backup/extent.ts'
import { encodeObject } from '../../../src/archive/envelope.ts'
import type { ObjectSink } from '../../../src/archive/object-ref.ts'
import { noop } from '../../../src/base/async.ts'
import { batchBytes, lastOffset, partitionLeaderEpoch } from '../../../src/records/batch.ts'
import { crc32c } from '../../../src/records/crc32c.ts'
import { releaseBuffer } from '../../log/buffer-pool.ts'

const PACK_BYTES = 8 * 1024 * 1024
const UPLOADS_MAX = 3

export class PackWriter {
  totalBytes = 0
  readonly #sink: ObjectSink
  readonly #newKey: () => string
  readonly #uploads: Promise<void>[] = []
  /** Its extents share this object, so they get its final size. */
  #pack: { readonly key: string; bytes: number } | undefined
  #parts: Uint8Array[] = []

  constructor(sink: ObjectSink, newKey: () => string) {
    this.#sink = sink
    this.#newKey = newKey
  }

  /** Returns `extents` with `batches` at the end. Releases the buffer of `batches` when it is no longer needed. */
  async append(extents: readonly Extent[], batches: Uint8Array): Promise<Extent[]> {
    let at = 0
    while (at + batchBytes(batches, at) < batches.length) at += batchBytes(batches, at)
    const end = { endOffset: lastOffset(batches, at) + 1, lastEpoch: partitionLeaderEpoch(batches, at) }
    const { pack, part, position } = await this.#add(batches)
    const last = extents.at(-1)
    const joined = last?.level === 0 && last.pack === pack && last.position + last.bytes === position ? last : undefined
    const bytes = (joined?.bytes ?? 0) + part.length
    const crc = crc32c(part, joined?.crc)
    const extent = { pack, position: joined?.position ?? position, bytes, crc, level: 0, batchBytes: bytes, ...end }
    return [...(joined ? extents.slice(0, -1) : extents), extent]
  }

  /** Stores a list of extents of one level. For a pack that is not finished, the page has the size so far. */
  async addPage(extents: readonly Extent[]): Promise<Extent> {
    const last = extents.at(-1)!
    const { pack, part, position } = await this.#add(encodeObject(PAGE_FORMAT, extents))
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

  /** Resolves when all packs are stored. Like the other methods, it rejects with ObjectStoreError. */
  async finish(): Promise<void> {
    await this.#upload()
    await Promise.all(this.#uploads)
  }

  async #add(bytes: Uint8Array) {
    // Thousands of short reads must not each keep a large buffer.
    const part = 2 * bytes.length < bytes.buffer.byteLength ? new Uint8Array(bytes) : bytes
    if (part !== bytes) releaseBuffer(bytes)
    if ((this.#pack?.bytes ?? 0) + part.length > PACK_BYTES) await this.#upload()
    const pack = (this.#pack ??= { key: this.#newKey(), bytes: 0 })
    this.#parts.push(part)
    pack.bytes += part.length
    this.totalBytes += part.length
    return { pack, part, position: pack.bytes - part.length }
  }

  async #upload(): Promise<void> {
    const [pack, parts] = [this.#pack, this.#parts]
    if (pack === undefined) return
    this.#pack = undefined
    this.#parts = []
    if (this.#uploads.length >= UPLOADS_MAX) await this.#uploads.shift()
    const upload = this.#sink.put(pack.key, parts).then(() => parts.forEach(releaseBuffer))
    upload.catch(noop)
    this.#uploads.push(upload)
  }
}
