// Tests CRC-32C against the standard check value.

import { expect } from 'chai'

import { crc32c } from '../../../../../src/lib/records/crc32c.ts'

describe('crc32c', () => {
  it('returns the check value of the Castagnoli polynomial as an unsigned integer', () => {
    expect(crc32c(Buffer.from('123456789'))).to.equal(0xe3069283)
    expect(crc32c(new Uint8Array(0))).to.equal(0)
  })

  it('covers only the bytes within a view', () => {
    expect(crc32c(Buffer.from('xx123456789xx').subarray(2, 11))).to.equal(0xe3069283)
  })
})
