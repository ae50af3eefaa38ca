// Reads the simulated bucket for the checkers, without faults and without virtual time passing.

import type { Chain, PartitionBackup } from '../../../../../src/lib/archive/backup/partition-index.ts'
import type { RestorePoint } from '../../../../../src/lib/archive/backup/point.ts'
import type { Bucket } from '../../../../../src/lib/archive/bucket.ts'
import { decodeObject } from '../../../../../src/lib/archive/envelope.ts'
import { partKey } from '../../../../../src/lib/archive/keys.ts'
import { MANIFEST_NODE } from '../../../../../src/lib/archive/manifest-node.ts'
import { verifyBytes, type ObjectRef } from '../../../../../src/lib/archive/object-ref.ts'
import { SEGMENT_INDEX, type SegmentIndex } from '../../../../../src/lib/archive/segment-index.ts'
import { tierHeadOf } from '../../../../../src/lib/metadata/remote.ts'
import { batchBytes, lastOffset } from '../../../../../src/lib/records/batch.ts'
import { batchesIn } from '../../../../../src/lib/records/record.ts'
import { readBatches } from '../../../../support/backup-chains.ts'
import type { SimObjectStore } from '../../sim-object-store.ts'
import { BUCKET_URLS } from './bucket-plan.ts'

export interface RemoteSegment extends SegmentIndex {
  readonly key: string
  readonly batches: readonly Uint8Array[]
}

/** Every method throws if an object is missing or corrupt, unless the simulation itself has damaged it. */
export class BucketContents {
  /** The keys that have been read. */
  readonly keys = new Set<string>()
  readonly #store: SimObjectStore

  constructor(store: SimObjectStore) {
    this.#store = store
  }

  readonly get: Bucket['get'] = (key, decode, range) =>
    Promise.resolve().then(() =>
      decode(this.#object(key).slice(range?.position, range && range.position + range.length))
    )

  segments(root: ObjectRef | undefined): readonly RemoteSegment[] {
    if (root === undefined) return []
    const node = decodeObject(MANIFEST_NODE, verifyBytes(this.#object(root.key), root))
    return node.flatMap(({ level, ref }) => (level > 0 ? this.segments(ref) : this.#segment(ref.key)))
  }

  async chainBatches(chain: Chain): Promise<Uint8Array[]> {
    const batches: Uint8Array[] = []
    for await (const bytes of readBatches(this, chain)) batches.push(...splitBatches(bytes))
    return batches
  }

  /** Returns the batches that a point has of one partition, from its segments and its chain. */
  async batchesOf({ image }: RestorePoint, backup: PartitionBackup): Promise<Uint8Array[]> {
    const { baseOffset, logStartOffset, partition, topicId } = backup
    const segments = this.segments(baseOffset > logStartOffset ? tierHeadOf(image, topicId, partition).root : undefined)
    const batches = segments.flatMap((one) => one.batches).filter((batch) => lastOffset(batch) < baseOffset)
    return [...batches, ...(await this.chainBatches(backup))]
  }

  #segment(key: string): RemoteSegment {
    const index = decodeObject(SEGMENT_INDEX, this.#object(key))
    const blocks = index.blocks.map(({ bytes, part, position }) =>
      this.#object(partKey(key, part)).subarray(position, position + bytes)
    )
    return { ...index, key, batches: blocks.flatMap(splitBatches) }
  }

  #object(key: string): Uint8Array {
    const { damaged, objects } = this.#store
    const bytes = BUCKET_URLS.map((url) => damaged.get(`${url}/${key}`) ?? objects.get(`${url}/${key}`)).find(Boolean)
    if (bytes === undefined) throw new Error(`object ${key} is missing`)
    this.keys.add(key)
    return bytes
  }
}

export function keyOf(url: string): string {
  return url.slice(BUCKET_URLS.find((base) => url.startsWith(base))!.length + 1)
}

export function splitBatches(bytes: Uint8Array): Uint8Array[] {
  return Array.from(batchesIn(bytes), (at) => bytes.subarray(at, at + batchBytes(bytes, at)))
}
