// Tests that the consumer's queue keeps no memory that flow control has already released.

import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

import { expect } from 'chai'

import { noop } from '../../../../src/lib/base/async.ts'
import { ChunkQueue } from '../../../../src/client/consumer/chunk-queue.ts'
import type { FetchSource } from '../../../../src/client/consumer/consumer-fetcher.ts'
import { FetchedPartition } from '../../../../src/client/consumer/fetched-partition.ts'
import { setBaseOffset } from '../../../../src/lib/records/batch.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'

describe('ChunkQueue', () => {
  it('keeps no reference to a chunk whose records have been taken', async () => {
    const partition = new FetchedPartition({ topic: 't', topicId: '', partition: 0 }, 0, Infinity, undefined)
    const queue = new ChunkQueue(false, { released: noop, finished: noop, failed: noop })
    const chunks = [0, 1, 2].map((offset) => {
      const bytes = buildBatch([{ key: null, value: null, headers: [], timestamp: 0 }], {})
      setBaseOffset(bytes, 0, offset)
      queue.push({ partition, generation: 0, bytes, nextOffset: offset + 1, source: {} as FetchSource })
      return new WeakRef(bytes)
    })
    expect([queue.take()?.offset, queue.take()?.offset]).to.deep.equal([0, 1])
    // A WeakRef keeps its target alive until the current job has finished.
    await setImmediate()
    setFlagsFromString('--expose-gc')
    const collectGarbage = runInNewContext('gc') as () => void
    collectGarbage()
    expect(chunks.map((chunk) => chunk.deref() !== undefined)).to.deep.equal([false, true, true])
    expect(queue.take()?.offset).to.equal(2)
  })
})
