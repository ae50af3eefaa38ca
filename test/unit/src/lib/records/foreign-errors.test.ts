// Under Jest, the errors of Node.js and of native modules belong to another realm, so `instanceof` is false for them.

import { expect } from 'chai'
import { runInNewContext } from 'node:vm'

import { lazyLibc } from '../../../../../src/lib/os/libc.ts'
import { codecByName } from '../../../../../src/lib/records/compression.ts'
import { loadNativeZstd } from '../../../../../src/lib/records/native-zstd.ts'

function inOtherRealm(act: () => void): void {
  const original = { Error, RangeError }
  Object.assign(globalThis, runInNewContext('({ Error, RangeError })'))
  try {
    act()
  } finally {
    Object.assign(globalThis, original)
  }
}

describe('errors from another realm', () => {
  it('do not prevent the fallback for a missing native function', () => {
    inOtherRealm(() => {
      expect(loadNativeZstd).not.to.throw()
      expect(lazyLibc({ missing: 'int weir_missing()' })()).to.equal(undefined)
    })
  })

  it('do not make gzip data over the limit look corrupt', () => {
    const gzip = codecByName('gzip')!
    const bytes = gzip.compress(new Uint8Array(1_000))
    inOtherRealm(() => expect(() => gzip.decompress(bytes, 10)).to.throw(RangeError))
  })
})
