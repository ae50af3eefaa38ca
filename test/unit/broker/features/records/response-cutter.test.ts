// Tests when the buffer of a transcoded chunk is freed.

import { expect } from 'chai'
import { mock } from 'node:test'
import { MessagePort } from 'node:worker_threads'

import { ResponseCutter } from '../../../../../broker/features/records/subscribe/response-cutter.ts'
import { recompressInline } from '../../../../../broker/wiring/compression-thread.ts'
import type { FetchedPartition } from '../../../../../src/client/consumer/fetched-partition.ts'
import { TaskQueue } from '../../../../../src/lib/base/task-queue.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

async function cutterOf(valueBytes: number): Promise<ResponseCutter> {
  const record = { key: null, value: Buffer.alloc(valueBytes), headers: [], timestamp: 1 }
  const partition = { position: 0, until: Infinity } as FetchedPartition
  const cutter = new ResponseCutter({ decodings: new TaskQueue(new FakeTime()), recompress: recompressInline })
  cutter.select({ partition, generation: 0, bytes: buildBatch([record, record]), nextOffset: 2 })
  await cutter.transcode(Infinity)
  return cutter
}

describe('ResponseCutter', () => {
  it('frees a large buffer when the last of its lists has been sent', async () => {
    const cutter = await cutterOf(50_000)
    const first = cutter.cut(1)
    const second = cutter.cut(1)
    second.sent!(1)
    expect(first.encodedRecords.length).to.be.above(50_000)
    first.sent!(1)
    expect(first.encodedRecords.length).to.equal(0)
  })

  it('does not try to free the Buffer pool, which has 64 KiB in Node.js 24 and later', async () => {
    const transfer = mock.method(MessagePort.prototype, 'postMessage')
    try {
      const list = (await cutterOf(10)).cut(2)
      list.sent?.(2)
      expect(transfer.mock.callCount()).to.equal(0)
    } finally {
      transfer.mock.restore()
    }
  })
})
