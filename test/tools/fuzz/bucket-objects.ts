// Fuzzes the decoders of the objects in a bucket. The checksum is valid, so that the corrupted content is parsed.

import { deepStrictEqual } from 'node:assert'

import { PAGE_FORMAT, type Extent } from '../../../src/lib/archive/backup/extent.ts'
import { INDEX_FORMAT } from '../../../src/lib/archive/backup/partition-index.ts'
import { METADATA_FORMAT, ROUND_FORMAT } from '../../../src/lib/archive/backup/point.ts'
import { decodeObject, encodeObject, type ObjectFormat } from '../../../src/lib/archive/envelope.ts'
import { ARCHIVE_IDENTITY } from '../../../src/lib/archive/identity.ts'
import { MANIFEST_NODE } from '../../../src/lib/archive/manifest-node.ts'
import { SEGMENT_INDEX } from '../../../src/lib/archive/segment-index.ts'
import { NO_TIER } from '../../../src/lib/metadata/remote.ts'
import { ObjectStoreError } from '../../../src/lib/ports.ts'
import { crc32c } from '../../../src/lib/records/crc32c.ts'
import { STATE } from '../../unit/src/lib/archive/tier-fixture.ts'
import { inProcessFuzzer, mutate } from './in-process.ts'

const ID = 'a'.repeat(32)
const REF = { key: `${ID}/key`, bytes: 100, crc: 7 }
const PARTITION = { topicId: ID, partition: 1 }
const NAMES = { archiveId: ID, clusterId: 'cluster' }
const SPANS = [0, 5].map((at) => ({
  startOffset: at,
  endOffset: at + 5,
  position: at,
  bytes: 5,
  crc: 7,
  level: 0,
  lastEpoch: 1,
  maxTimestamp: 9
}))
const EXTENTS: Extent[] = SPANS.map((span) => ({ ...span, pack: REF, batchBytes: 5 }))
const CHAIN = { baseOffset: 0, appliedOffset: 0, extents: EXTENTS }

function sample<T>(
  format: ObjectFormat<T>,
  value: NoInfer<T>
): { name: string; format: ObjectFormat<unknown>; bytes: Uint8Array } {
  return { name: format.kind, format, bytes: encodeObject(format, value) }
}

export const SAMPLES = [
  sample(ARCHIVE_IDENTITY, { ...NAMES, createdMs: 1 }),
  sample(
    MANIFEST_NODE,
    SPANS.map((span) => ({ ...span, ref: REF, segments: 1, newestMs: 9 }))
  ),
  sample(SEGMENT_INDEX, {
    ...STATE,
    startOffset: 0,
    blocks: SPANS.map((span) => ({ ...span, part: 0 })),
    aborted: [{ producerId: 1, firstOffset: 2, lastOffset: 3, lastStableOffset: 4 }]
  }),
  sample(PAGE_FORMAT, EXTENTS),
  sample(INDEX_FORMAT, [
    {
      ...PARTITION,
      ...CHAIN,
      logStartOffset: 0,
      endOffset: 10,
      lastEpoch: 1,
      purgedOffset: -1,
      isExcluded: false,
      omittedSources: ['a'],
      rewrite: CHAIN
    }
  ]),
  sample(ROUND_FORMAT, {
    ...NAMES,
    sequence: 1,
    timeMs: 2,
    endTimeMs: 3,
    metadataOffset: 4,
    metadata: REF,
    indexes: [REF]
  }),
  sample(METADATA_FORMAT, [{ kind: 'tierHead', ...PARTITION, head: { ...NO_TIER, root: REF } }])
]

/** An object must either be rejected as corrupt, or decode to a value that survives being written again. */
export const fuzzBucket = inProcessFuzzer('bucket', SAMPLES, ({ bytes, format }, random, conversation) => {
  const object = Buffer.concat([bytes.subarray(0, 8), mutate(bytes.subarray(8), random)])
  object.writeUInt32BE(crc32c(object.subarray(8)), 4)
  conversation.push(`${format.kind} ${object.toString('hex')}`)
  let value: unknown
  try {
    value = decodeObject(format, new Uint8Array(object))
  } catch (error) {
    if (error instanceof ObjectStoreError && error.code === 'corrupt') return 'rejected'
    throw error
  }
  deepStrictEqual(decodeObject(format, encodeObject(format, value)), value)
  return 'accepted'
})
