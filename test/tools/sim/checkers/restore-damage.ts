// Finds the offsets that a restore could not read, because a test has damaged their objects. Only those may be lost (V2).

import { parseMarkerKey } from '../../../../src/lib/archive/backup/keys.ts'
import { INDEX_FORMAT } from '../../../../src/lib/archive/backup/partition-index.ts'
import { readRound } from '../../../../src/lib/archive/backup/point.ts'
import { readSliced } from '../../../../src/lib/archive/backup/slices.ts'
import { otherKey } from '../../../../src/lib/archive/duplicates.ts'
import { walkPoint, type ObjectSpan, type Walk } from '../../../../src/lib/archive/walk.ts'
import { dataLosses } from '../../../../src/lib/metadata/data-loss.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { SimObjectStore } from '../sim-object-store.ts'

/** The spans have the topic ids of the restored cluster. */
export async function unreadableSpans(image: MetadataImage, store: SimObjectStore): Promise<ObjectSpan[]> {
  const spans: ObjectSpan[] = []
  for (const topicId of new Set(dataLosses(image).map((loss) => loss.topicId))) {
    const source = image.topics.get(topicId)?.source
    const point = source ?? image.restore
    if (point === undefined) continue
    const marker = [...store.written.keys()]
      .map(keyOf)
      .find((key) => key.startsWith(point.archiveId) && parseMarkerKey(key)?.sequence === point.pointSequence)
    for await (const span of marker === undefined ? [] : damageOf(store, marker))
      if (span.topicId === (source?.sourceTopicId ?? topicId)) spans.push({ ...span, topicId })
  }
  return spans
}

async function* damageOf({ servedDamage, written }: SimObjectStore, marker: string): AsyncGenerator<ObjectSpan> {
  const intact = bucketWith(written)
  const served = new Map(Array.from(servedDamage, ([url, bytes]) => [keyOf(url), bytes]))
  // An object with an intact copy excuses no loss.
  for (const key of served.keys()) if (!served.has(otherKey(key) ?? key)) served.delete(key)
  for (const index of (await readRound(intact, marker)).indexes.filter(({ key }) => served.has(key))) {
    for await (const entries of readSliced(intact, INDEX_FORMAT, index))
      yield* entries.map(({ partition, topicId }) => ({
        key: index.key,
        topicId,
        partition,
        fromOffset: -Infinity,
        toOffset: Infinity
      }))
  }
  const walk: Walk = { bucketOf: () => intact, depth: 'structure', pace: () => Promise.resolve() }
  for await (const needed of walkPoint(walk, marker)) {
    const { bytes, key, position } = needed
    const read = served.get(key)?.subarray(position, position + bytes)
    if (read && (await intact.get(key, (own) => Buffer.compare(own, read) !== 0, { position, length: bytes })))
      yield needed
  }
}

function bucketWith(byUrl: ReadonlyMap<string, Uint8Array>): ReturnType<Walk['bucketOf']> {
  const objects = new Map(Array.from(byUrl, ([url, bytes]) => [keyOf(url), bytes]))
  return {
    get: (key, decode, range) =>
      Promise.resolve(decode(objects.get(key)!.slice(range?.position, range && range.position + range.length))),
    async *listSizes() {}
  }
}

function keyOf(url: string): string {
  return url.slice(url.search(/[0-9a-f]{32}\//))
}
