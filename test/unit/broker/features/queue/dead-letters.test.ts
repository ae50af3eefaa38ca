// Tests one pass of the dead-letter writer over large and compressed source batches.

import { expect } from 'chai'

import { LetterTopics, type LetterTopicsDependencies } from '../../../../../broker/features/queue/dead/letter-topics.ts'
import { DeadLetterWriter } from '../../../../../broker/features/queue/dead/letter-writer.ts'
import { recompressInline } from '../../../../../broker/wiring/compression-thread.ts'
import { OPEN_ACCESS } from '../../../../../src/lib/access/authorizer.ts'
import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { EMPTY_IMAGE, type MetadataImage, type TopicImage } from '../../../../../src/lib/metadata/image.ts'
import type { Timers } from '../../../../../src/lib/ports.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

const MIB = 1024 * 1024
const DEAD_LETTER_TOPIC = { id: 'id', name: 'dlq', partitions: [{ leader: 1 }] } as unknown as TopicImage
const IMAGE: MetadataImage = {
  ...EMPTY_IMAGE,
  topics: new Map([['id', DEAD_LETTER_TOPIC]]),
  topicIdByName: new Map([['dlq', 'id']])
}

describe('DeadLetterWriter', () => {
  /** Writes a dead letter for the last record of each of `count` batches, whose values have the given sizes. */
  async function write(count: number, sizes: readonly number[], codec: 'gzip' | 'none', recompress = recompressInline) {
    const records = sizes.map((size) => ({ key: null, value: Buffer.alloc(size), headers: [], timestamp: 0 }))
    const { length } = records
    const dead = Array.from({ length: count }, (_, at) => (at + 1) * length - 1)
    const batch = await recompressInline(buildBatch(records), codec)
    const done: number[] = []
    let reads = 0
    let heldBatchesMax = 0
    let yields = 0
    const timers = {
      soon: (run: () => void) => {
        yields++
        setImmediate(run)
      }
    } as Timers
    const brokerCalls = { call: () => Promise.resolve({ partitions: [{ status: null }] }) }
    const deps = { access: OPEN_ACCESS, image: () => IMAGE, recompress, brokerCalls, requestBytesMax: MIB }
    const fault = await new DeadLetterWriter(
      { clock: new FakeTime(), timers, letters: new LetterTopics(deps as unknown as LetterTopicsDependencies) },
      {
        groupId: 'g',
        topic: 'source',
        topicId: 'source',
        partition: 0,
        read: (offset) => {
          heldBatchesMax = Math.max(heldBatchesMax, ++reads - done.length)
          const part = Buffer.from(batch)
          part.writeBigInt64BE(BigInt(offset + 1 - length))
          return Promise.resolve({
            fault: undefined,
            highWatermark: length * count,
            lastStableOffset: length * count,
            logStartOffset: 0,
            aborted: [],
            parts: [part],
            bytes: part.length,
            nextOffset: offset + 1,
            isFull: false
          })
        }
      },
      {
        deadLetterTopic: 'dlq',
        copiesRecords: true,
        isIndexed: true,
        canWait: true,
        onWritten: (entries) => done.push(...entries.map(({ offset }) => offset)),
        onGaps: () => expect.fail('a record was not found'),
        onMissing: () => undefined,
        onRestricted: () => expect.fail('a record was withheld')
      }
    ).write(dead.map((offset) => ({ first: offset, last: offset, deliveryCount: 1, reason: '' })))
    return { fault, done, heldBatchesMax, yields }
  }

  for (const codec of ['none', 'gzip'] as const) {
    it(`keeps only a few source batches in memory, with compression ${codec}`, async () => {
      const { done, fault, heldBatchesMax } = await write(20, [MIB, 1], codec)
      expect(fault).to.equal(undefined)
      expect(done).to.deep.equal(Array.from({ length: 20 }, (_, at) => 2 * at + 1))
      expect(heldBatchesMax).to.be.at.most(4)
    })
  }

  it('yields to the event loop while it searches a batch with many records', async () => {
    const { done, yields } = await write(1, new Array<number>(60_000).fill(0), 'gzip')
    expect(done).to.deep.equal([59_999])
    expect(yields).to.be.at.least(2)
  })

  it('reports an error that can be retried if the compression thread exits', async () => {
    const { done, fault } = await write(1, [1], 'gzip', () => Promise.reject(new Error('the thread has exited')))
    expect(fault?.code).to.equal(ErrorCode.KAFKA_STORAGE_ERROR)
    expect(done).to.deep.equal([])
  })
})
