// Tests that the cache of header keys never changes the result of decoding.

import { expect } from 'chai'

import { decodeHeaderKey } from '../../../../../src/lib/records/header-key.ts'

describe('decodeHeaderKey', () => {
  it('decodes each key like TextDecoder, whichever key preceded it', () => {
    const texts = ['', 'a', 'b', 'ab', 'ac', '\u00e9', '\u00e9a', '\ufeffa', 'x'.repeat(128), 'x'.repeat(129)]
    // These bytes are malformed UTF-8, but equal the character codes of two of the texts.
    const keys = [...texts.map((text) => Buffer.from(text)), Buffer.of(0xe9), Buffer.of(0xe9, 0x61)]
    const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
    for (const index of [0, 31, 32]) {
      for (const key of keys.flatMap((first) => keys.flatMap((second) => [first, second]))) {
        const bytes = Buffer.concat([Buffer.from('a'), key, Buffer.from('b')])
        expect(decodeHeaderKey(bytes, 1, key.length, index)).to.equal(decoder.decode(key))
      }
    }
  })
})
