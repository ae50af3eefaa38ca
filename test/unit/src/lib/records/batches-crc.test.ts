// Compares the checksum that is derived from batch headers with that of the bytes.

import { expect } from 'chai'

import { seal } from '../../../../../src/lib/records/batch.ts'
import { batchesCrc } from '../../../../../src/lib/records/batches-crc.ts'
import { crc32c } from '../../../../../src/lib/records/crc32c.ts'

function batchOf(bytes: number): Buffer {
  const batch = Buffer.alloc(bytes, `content of ${bytes}`)
  batch.writeInt32BE(bytes - 12, 8)
  seal(batch, 0)
  return batch
}

describe('the checksum of consecutive batches', () => {
  it('equals that of their bytes, for any mix of small and large batches', () => {
    for (const sizes of [[61], [8_191, 8_192], [100, 70_001, 61, 61, 9_000, 200], [2 ** 22 + 20, 2 ** 20 + 21]]) {
      const batches = Buffer.concat(sizes.map(batchOf))
      for (const previous of [undefined, 1, 2 ** 32 - 1])
        expect(batchesCrc(batches, previous), String(sizes)).to.equal(crc32c(batches, previous))
    }
  })
})
