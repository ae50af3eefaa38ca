// Tests freeing a buffer explicitly. Large buffers are freed, but small buffers and partial views are left intact.

import { markAsUntransferable } from 'node:worker_threads'

import { expect } from 'chai'

import { free } from '../../../../../src/lib/base/free.ts'

describe('free', () => {
  it('empties every view of a large buffer, and is idempotent', () => {
    const bytes = Buffer.allocUnsafeSlow(65_536)
    const view = bytes.subarray(10, 20)
    free(bytes)
    free(bytes)
    expect([bytes.length, view.length]).to.deep.equal([0, 0])
  })

  it('does not free an untransferable buffer', () => {
    const bytes = Buffer.allocUnsafeSlow(65_536)
    markAsUntransferable(bytes.buffer)
    free(bytes)
    expect(bytes.length).to.equal(65_536)
  })

  it('does not free partial views or small buffers', () => {
    const all = [Buffer.allocUnsafeSlow(65_536).subarray(1), Buffer.allocUnsafe(100), new Uint8Array(1_000)]
    for (const bytes of all) free(bytes)
    expect(all.map(({ length }) => length)).to.deep.equal([65_535, 100, 1_000])
  })
})
