// Tests the position, range and byte order of stored checksums, with the standard check value of CRC-32C.

import { expect } from 'chai'

import { isSealed, seal } from '../../../../../src/lib/records/crc32c.ts'

describe('seal', () => {
  it('covers the bytes after the checksum by default', () => {
    const bytes = Buffer.from('v....123456789')
    seal(bytes, 1)
    expect(bytes.toString('hex', 1, 5)).to.equal('e3069283')
    for (let at = 0; at < bytes.length; at++) {
      const changed = bytes.map((byte, index) => (index === at ? byte ^ 1 : byte))
      expect(isSealed(changed, 1)).to.equal(at === 0)
    }
  })

  it('covers a given range', () => {
    const bytes = Buffer.from('123456789....')
    seal(bytes, 9, bytes.subarray(0, 9))
    expect(bytes.toString('hex', 9)).to.equal('e3069283')
    expect(isSealed(bytes, 9, bytes.subarray(0, 9))).to.equal(true)
  })

  it('rejects a truncated checksum', () => {
    expect(isSealed(new Uint8Array(3), 0)).to.equal(false)
  })
})
