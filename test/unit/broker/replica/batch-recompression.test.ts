// Tests the recompression of batches for topics that set compression.type.

import { expect } from 'chai'

import { compressionThread, recompressInline } from '../../../../broker/wiring/compression-thread.ts'
import { BatchRecompression } from '../../../../broker/replica/produce/batch-recompression.ts'
import * as batch from '../../../../src/lib/records/batch.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { CODECS } from '../../../../src/lib/records/compression.ts'
import { recordsIn } from '../../../../src/lib/records/record.ts'

const utf8 = (text: string) => new TextEncoder().encode(text)

function batchOf(text: string, codec = CODECS[0]!): Uint8Array {
  return buildBatch(
    Array.from({ length: 5 }, (_unset, index) => ({
      key: utf8(`${text} ${index}`),
      value: utf8('x'.repeat(100)),
      headers: [],
      timestamp: 1_000 + index
    })),
    { codec, producerId: 5, producerEpoch: 1, baseSequence: 7 }
  )
}

describe('batch recompression', () => {
  it('preserves records and producer fields between all codecs in the worker thread', async () => {
    const recompress = compressionThread()
    for (const from of CODECS) {
      for (const to of CODECS) {
        const before = batchOf('a', from)
        const after = await recompress(before, to.name)
        expect(batch.checkBatch(after, 0, after.length), `${from.name} to ${to.name}`).to.equal(undefined)
        expect(batch.codecOf(after)).to.equal(to.id)
        expect([...recordsIn(after)]).to.deep.equal([...recordsIn(before)])
        expect({ ...batch.headerOf(after, 0), attributes: 0, batchBytes: 0 }).to.deep.equal({
          ...batch.headerOf(before, 0),
          attributes: 0,
          batchBytes: 0
        })
      }
    }
  })

  it('keeps batches in order and continues after a failure', async () => {
    const waiting: (() => void)[] = []
    const recompression = new BatchRecompression(async (bytes, codec) => {
      await new Promise<void>((resolve) => {
        waiting.push(resolve)
      })
      if (recordsIn(bytes).next().value!.key![0] === 'b'.charCodeAt(0)) throw new Error('out of memory')
      return recompressInline(bytes, codec)
    })
    const gzip = CODECS.find(({ name }) => name === 'gzip')!
    const stored: string[] = []
    const run = (text: string, codec = CODECS[0]!) =>
      recompression.run(batchOf(text, codec), 'gzip', (result) => {
        stored.push(result instanceof Uint8Array ? `${text} ${batch.codecOf(result)}` : `${text} ${result.message}`)
      })
    expect(recompression.mustWait(batchOf('a', gzip), 'gzip')).to.equal(false)
    expect(recompression.mustWait(batchOf('a'), 'producer')).to.equal(false)
    expect(recompression.mustWait(batchOf('a'), 'gzip')).to.equal(true)
    const runs = [run('a'), run('b'), run('c', gzip), run('d')]
    expect(recompression.mustWait(batchOf('e', gzip), 'gzip'), 'earlier batches are queued').to.equal(true)
    for (let done = 0; done < 3; done++) {
      while (waiting.length === 0) await Promise.resolve()
      waiting.shift()!()
    }
    await Promise.all(runs)
    expect(stored).to.deep.equal(['a 1', 'b failed to compress the batch: Error: out of memory', 'c 1', 'd 1'])
  })

  it('queues at most 100 batches', async () => {
    let release: () => void = () => undefined
    const held = new Promise<void>((resolve) => {
      release = resolve
    })
    const recompression = new BatchRecompression(async (bytes) => {
      await held
      return bytes
    })
    const runs = Array.from({ length: 100 }, () => recompression.run(batchOf('a'), 'zstd', () => undefined))
    expect(recompression.isFull).to.equal(true)
    release()
    await Promise.all(runs)
    expect(recompression.isFull).to.equal(false)
  })
})
