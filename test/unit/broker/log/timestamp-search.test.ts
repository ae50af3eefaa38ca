// Tests that a lookup by timestamp searches large batches off the event loop.

import { expect } from 'chai'

import { searchTimestamp } from '../../../../broker/log/segment/timestamp-search.ts'
import { searchThread } from '../../../../broker/wiring/compression-thread.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { codecByName } from '../../../../src/lib/records/compression.ts'

describe('a search by timestamp', () => {
  const thread = searchThread()
  for (const [codec, size, expectedCalls] of [
    ['gzip', 1_000, 0],
    ['gzip', 2_000_000, 1],
    ['none', 2_000_000, 1]
  ] as const) {
    it(`makes ${expectedCalls} calls to the worker thread for records of ${size} bytes (${codec})`, async () => {
      const records = [1, 5].map((timestamp) => ({ key: null, value: new Uint8Array(size), headers: [], timestamp }))
      const search = { bytes: buildBatch(records, { codec: codecByName(codec) }), timestamp: 2, fromOffset: 0 }
      let calls = 0
      const found = await searchTimestamp(search, async (large) => {
        const result = await thread(large)
        calls++
        return result
      })
      expect([found, calls]).to.deep.equal([{ offset: 1, timestamp: 5 }, expectedCalls])
      expect(await searchTimestamp(search, () => Promise.reject(new Error('out of memory')))).to.deep.equal(found)
    })
  }
})
