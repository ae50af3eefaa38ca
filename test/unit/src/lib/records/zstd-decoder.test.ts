// Tests that produce validation rejects the corrupt zstd frames that native builds of the library accept.

import { expect } from 'chai'

import { codecByName } from '../../../../../src/lib/records/compression.ts'
import { hex, text } from './samples.ts'

const decompress = (frame: Uint8Array) => codecByName('zstd')!.decompressShared(frame, 2 ** 20, true)

/** A frame without a content size whose literals are in four Huffman streams. The streams hold 260 literals. */
function huffmanFrame(declaredLiterals: number): Uint8Array {
  return hex(
    `28b52ffd 0048 b40300 ${(declaredLiterals - 256).toString(16)}6901c 07f00d9999399f7b 190019001900` +
      '720149c7e0a435b1f6d2de09cffbdc05e289dead1a0be88a09 c5a021af80c4fb86b24deb2b6fef68a09a3a6d1ebd525a2709' +
      'c4d0ed6496361f533843c1d28c73edeadf4e334e5b3b35340a a2f88b3261cf62892bc8e0c8149f31125317da8559895c7b0f 00 010000'
  )
}

/** A frame without a content size that has four sequences. The arguments are the first bytes after their count. */
function sequenceFrame({ modes = '00', bitstream = '753e' }): Uint8Array {
  return hex(`28b52ffd 0058 bc0000 50 77656972206c6f672073 04 ${modes} ${bitstream}8849d0722f897204 010000`)
}

describe('the strictness of the zstd decoder', () => {
  it('accepts the frames from which the corrupt ones are derived', () => {
    expect(decompress(huffmanFrame(260))).to.have.length(260)
    expect(decompress(sequenceFrame({}))).to.deep.equal(text('weir log weir logs weir'.repeat(3)))
  })

  const corrupt = {
    // The 64-bit builds of 1.5.4 and 1.5.7 accept these, also with ZSTD_d_disableHuffmanAssembly.
    'Huffman streams that continue after their last literal': huffmanFrame(256),
    'Huffman streams that end before their last literal': huffmanFrame(268),
    // Version 1.5.4 accepts these.
    'reserved bits in the compression modes of the sequences': sequenceFrame({ modes: '01' }),
    'a bitstream that does not end with its last sequence': sequenceFrame({ bitstream: 'f53e' })
  }
  for (const [what, frame] of Object.entries(corrupt)) {
    it(`rejects ${what}`, () => {
      expect(() => decompress(frame)).to.throw('corrupt zstd frame')
    })
  }
})
