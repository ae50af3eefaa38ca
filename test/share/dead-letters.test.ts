// Tests one pass of the dead-letter writer over large and compressed source batches.

import { expect } from 'chai'

import { DeadLetterWriter, type DeadLetterDependencies } from '../../broker/share/dead-letters.ts'
import { recompressInline } from '../../broker/wiring/compression-thread.ts'
import { ErrorCode } from '../../src/base/error-code.ts'
import { EMPTY_IMAGE, type MetadataImage, type TopicImage } from '../../src/metadata/image.ts'
import { buildBatch } from '../../src/records/builder.ts'
import { FakeTime } from '../support/fake-time.ts'

const MIB = 1024 * 1024
const DEAD_LETTER_TOPIC = { id: 'id', name: 'dlq', partitions: [{ leader: 1 }] } as unknown as TopicImage
const IMAGE: MetadataImage = {
  ...EMPTY_IMAGE,
  topics: new Map([['id', DEAD_LETTER_TOPIC]]),
  topicIdByName: new Map([['dlq', 'id']])
}

describe('DeadLetterWriter', () => {
  /** Writes the dead letters of `count` small records, each of which shares its batch with a record of 1 MiB. */
  async function write(count: number, codec: 'gzip' | 'none', recompress = recompressInline) {
    const records = [1, MIB].map((size) => ({ key: null, value: Buffer.alloc(size), headers: [], timestamp: 0 }))
    const batch = await recompressInline(buildBatch(records), codec)
    const done: number[] = []
    let [reads, heldBatchesMax] = [0, 0]
    const brokerCalls = { call: () => Promise.resolve({ partitions: [{ status: null }] }) }
    const fault = await new DeadLetterWriter(
      { clock: new FakeTime(), image: () => IMAGE, recompress, brokerCalls } as DeadLetterDependencies,
      {
        groupId: 'g',
        topic: 'source',
        topicId: 'source',
        partition: 0,
        read: (offset) => {
          heldBatchesMax = Math.max(heldBatchesMax, ++reads - done.length)
          const part = Buffer.from(batch)
          part.writeBigInt64BE(BigInt(offset))
          return Promise.resolve({
            fault: undefined,
            highWatermark: 2 * count,
            lastStableOffset: 2 * count,
            logStartOffset: 0,
            aborted: [],
            parts: [part],
            bytes: part.length,
            nextOffset: offset + 2,
            isFull: false
          })
        }
      },
      { deadLetterTopic: 'dlq', copiesRecords: true, onDone: (offsets) => done.push(...offsets) }
    ).write(Array.from({ length: count }, (_, at) => ({ first: 2 * at, last: 2 * at, deliveryCount: 1, reason: '' })))
    return { fault, done, heldBatchesMax }
  }

  for (const codec of ['none', 'gzip'] as const) {
    it(`keeps only a few source batches in memory, with compression ${codec}`, async () => {
      const { done, fault, heldBatchesMax } = await write(20, codec)
      expect(fault).to.equal(undefined)
      expect(done).to.deep.equal(Array.from({ length: 20 }, (_, at) => 2 * at))
      expect(heldBatchesMax).to.be.at.most(4)
    })
  }

  it('reports an error that can be retried if the compression thread exits', async () => {
    const { done, fault } = await write(1, 'gzip', () => Promise.reject(new Error('the thread has exited')))
    expect(fault?.code).to.equal(ErrorCode.KAFKA_STORAGE_ERROR)
    expect(done).to.deep.equal([])
  })
})
