// Measures a broker's remote reader, in this process, on generated manifests of 1 GiB segments. All nodes exist. Only the
// segments that are looked up have objects: an index of the usual 1,024 blocks, with one small batch in each block.

import { setTimeout as sleep } from 'node:timers/promises'

import { RemoteReader } from '../../../../broker/features/bucket/read/remote-reader.ts'
import type { Bucket } from '../../../../src/lib/archive/bucket.ts'
import type { ManifestEntry } from '../../../../src/lib/archive/manifest-node.ts'
import { updateManifest } from '../../../../src/lib/archive/manifest-update.ts'
import type { ObjectRef, ObjectSource } from '../../../../src/lib/archive/object-ref.ts'
import { SegmentWriter } from '../../../../src/lib/archive/segment-writer.ts'
import { REMOTE_CACHE_BYTES_MAX } from '../../../../src/lib/base/memory/memory-budget.ts'
import { failOnInternalError, FakeLogger } from '../../../support/fake-ports.ts'
import { median } from '../../../support/numbers.ts'
import { batch, concat } from '../../../unit/broker/log/samples.ts'
import { STATE } from '../../../unit/src/lib/archive/tier-fixture.ts'
import type { Row } from '../comparison.ts'
import { reduced } from '../peers/kafka/options.ts'
import { MIB, openBucket, PORTS, withBucket } from './sides.ts'

const GIB = 2 ** 30
const BLOCKS = 1_024
/** Enough to fill the cache of indexes. */
const LOOKUPS = reduced(300)

interface Generated {
  readonly root: ObjectRef
  /** The offsets that can be read. A record's timestamp equals its offset. */
  readonly offsets: readonly number[]
}

async function generate(sink: Bucket, terabytes: number): Promise<Generated> {
  const { random } = PORTS
  const target = { archiveId: random.id(), topicId: random.id(), partition: 0, sequence: 1 }
  const count = Math.ceil((terabytes * 1e12) / GIB)
  const append: ManifestEntry[] = []
  const offsets: number[] = []
  for (let startOffset = 0; append.length < count; startOffset += BLOCKS) {
    let entry = append.at(-1)!
    if (append.length >= (offsets.length * count) / LOOKUPS) {
      const writer = new SegmentWriter({ sink, random, target, startOffset, blockBytesMax: 1 })
      await writer.append(
        concat(...Array.from({ length: BLOCKS }, (_, at) => batch(startOffset + at, { timestamp: startOffset + at })))
      )
      entry = await writer.finish(STATE, 0)
      offsets.push(startOffset + random.below(BLOCKS))
    }
    const endOffset = startOffset + BLOCKS
    append.push({ ...entry, startOffset, endOffset, bytes: GIB, maxTimestamp: endOffset - 1, newestMs: endOffset - 1 })
  }
  const root = await updateManifest({ sink, random, target, load: () => [] }, undefined, { append })
  return { root: root!.ref, offsets }
}

async function heapMib(): Promise<number> {
  // The previous reader stays reachable until its last callback has returned.
  await sleep(100)
  globalThis.gc!()
  return process.memoryUsage().heapUsed / MIB
}

/** Alternates between lookups by time and by offset, each in a segment that has not been read before. */
async function measure(bucket: Bucket, { offsets, root }: Generated) {
  let requests = 0
  const source: ObjectSource = {
    get: (key, decode, range) => {
      requests++
      return bucket.get(key, decode, range)
    }
  }
  const before = await heapMib()
  const deps = { ...PORTS, source, logger: new FakeLogger(), onInternalError: failOnInternalError }
  const reader = new RemoteReader(deps, REMOTE_CACHE_BYTES_MAX)
  const log = reader.open(() => root)
  const readAt = async (offset: number): Promise<number> => {
    const read = log.read({ offset, endOffset: offset + 1, maxBytes: 1, atLeastOneBatch: true })
    return read instanceof Promise ? read.then(() => readAt(offset)) : read.nextOffset - 1
  }
  const times: number[] = []
  for (const offset of offsets) {
    const startMs = performance.now()
    const found = times.length % 2 === 0 ? await readAt(offset) : (await log.offsetForTimestamp(offset, 0))?.offset
    if (found !== offset) throw new Error(`found offset ${found} instead of ${offset}`)
    times.push(performance.now() - startMs)
  }
  const heap = (await heapMib()) - before
  reader.close()
  return {
    'cold lookup, ms': median(times),
    'requests per lookup': requests / times.length,
    "reader's heap, MiB": heap
  }
}

export function largeManifests(): Promise<Row[]> {
  return withBucket('directory', async ({ url }) => {
    const bucket = openBucket(url, '')
    try {
      const smallest = await generate(bucket, 1)
      await measure(bucket, smallest)
      const base: Record<string, number> = await measure(bucket, smallest)
      const rows: Row[] = []
      for (const terabytes of [10, 100]) {
        for (const [name, value] of Object.entries(await measure(bucket, await generate(bucket, terabytes)))) {
          rows.push({ label: `${terabytes} TB: ${name}`, value, against: ['1 TB', base[name]!], goal: 'flat' })
        }
      }
      return rows
    } finally {
      bucket.close()
    }
  })
}
