// Holds a schema's fingerprints and text outside the JavaScript heap. Small bodies share a slab, because a buffer and
// two strings for each schema would double the heap and the time that a new coordinator needs for loading.

import { DIGEST_BYTES } from './fingerprint.ts'

export const BODY_HEADER_BYTES = 2 * DIGEST_BYTES
const SLAB_BYTES = 16 * 1024
const SHARED_BYTES_MAX = 2 * 1024

let slab = Buffer.alloc(0)
let slabUsed = 0
/** The slabs that contain a released body. A single small body would keep such a slab in memory. */
const fragmented = new WeakSet<Buffer>()

export interface SchemaContent {
  /** Identifies the schema. See `fingerprintOf`. */
  readonly fingerprint: string
  /** A fingerprint that all spellings of the schema share. */
  readonly equivalence: string
  /** Empty after the schema's last version was permanently deleted. */
  readonly text: string
}

export class SchemaBody implements SchemaContent {
  readonly textBytes: number
  #buffer: Buffer
  #start: number

  /** Copies `bytes`: both fingerprints, then the text in UTF-8. */
  constructor(bytes: Uint8Array) {
    const isShared = bytes.length <= SHARED_BYTES_MAX
    if (isShared && slabUsed + bytes.length > slab.length) {
      slab = Buffer.alloc(SLAB_BYTES)
      slabUsed = 0
    }
    this.textBytes = bytes.length - BODY_HEADER_BYTES
    this.#buffer = isShared ? slab : Buffer.alloc(bytes.length)
    this.#start = isShared ? slabUsed : 0
    this.#buffer.set(bytes, this.#start)
    if (isShared) slabUsed += bytes.length
  }

  static of({ equivalence, fingerprint, text }: SchemaContent): SchemaBody {
    return new SchemaBody(Buffer.concat([Buffer.from(fingerprint + equivalence, 'latin1'), Buffer.from(text)]))
  }

  get bytes(): Buffer {
    return this.#buffer.subarray(this.#start, this.#start + BODY_HEADER_BYTES + this.textBytes)
  }

  get fingerprint(): string {
    return this.#buffer.toString('latin1', this.#start, this.#start + DIGEST_BYTES)
  }

  get equivalence(): string {
    return this.#buffer.toString('latin1', this.#start + DIGEST_BYTES, this.#start + BODY_HEADER_BYTES)
  }

  get text(): string {
    return this.bytes.toString('utf8', BODY_HEADER_BYTES)
  }

  /** Equals `hashCodeOf(this.fingerprint)`. */
  get hashCode(): number {
    return this.#buffer.readInt32BE(this.#start)
  }

  /** Marks the body as no longer stored, and returns the bytes that it wastes until its neighbors are repacked. */
  release(): number {
    const { length } = this.bytes
    if (length > SHARED_BYTES_MAX) return 0
    fragmented.add(this.#buffer)
    return length
  }

  repack(): void {
    if (!fragmented.has(this.#buffer)) return
    const moved = new SchemaBody(this.bytes)
    this.#buffer = moved.#buffer
    this.#start = moved.#start
  }

  withoutText(): SchemaBody {
    return new SchemaBody(this.bytes.subarray(0, BODY_HEADER_BYTES))
  }
}

export function hashCodeOf(fingerprint: string): number {
  return Buffer.from(fingerprint, 'latin1').readInt32BE(0)
}
