// Tests the frames and the state file of the journal, and the scan of a journal file.

import { expect } from 'chai'

import {
  BLOCK_BYTES,
  decodeJournalState,
  encodeJournalState,
  entryHeaderBytes,
  FRAME_HEADER_BYTES,
  roundUpToBlock,
  sealFrame,
  writeEntryHeader,
  type JournalState
} from '../../../../../src/lib/storage/journal-format.ts'
import { scanFrames } from '../../../../../src/lib/storage/journal-scan.ts'

const MIB = 1024 * 1024
const STATE: JournalState = { id: 'a'.repeat(32), firstSequence: 5, firstFile: 1, fences: new Map([['t-0', 2 ** 40]]) }

function frame(sequence: number, length: number, { id = STATE.id, name = 't-0' } = {}): Uint8Array {
  const end = FRAME_HEADER_BYTES + entryHeaderBytes(name) + length
  const bytes = new Uint8Array(roundUpToBlock(end))
  writeEntryHeader(bytes, FRAME_HEADER_BYTES, { name, baseOffset: 7, position: 9 }, length)
  sealFrame(bytes.subarray(0, end), id, sequence)
  return bytes
}

/** Returns the sequence number and the entry size of each frame that a scan finds. */
async function scan(...frames: readonly Uint8Array[]): Promise<string> {
  const file = Buffer.concat(frames)
  const found: string[] = []
  const read = (into: Uint8Array, position: number) => Promise.resolve(file.copy(into, 0, position))
  await scanFrames({ size: () => file.length, read }, STATE, (sequence, [entry]) => {
    expect(entry).to.include({ name: 't-0', baseOffset: 7, position: 9 })
    found.push(`${sequence}:${entry!.bytes.length}`)
  })
  return found.join(' ')
}

describe('journal format', () => {
  it('reads back the state, and rejects every shortened or changed state file', () => {
    const bytes = encodeJournalState(STATE)
    expect(decodeJournalState(bytes)).to.deep.equal(STATE)
    for (let at = 0; at < bytes.length; at++) {
      expect(decodeJournalState(bytes.subarray(0, at))).to.be.a('string')
      expect(decodeJournalState(bytes.map((byte, index) => (index === at ? byte ^ 0x40 : byte)))).to.be.a('string')
    }
  })

  it('finds frames that cross or exceed the read buffer', async () => {
    const frames = [frame(5, 700_000), frame(6, 700_000), frame(7, 3 * MIB), frame(8, 1)]
    expect(await scan(...frames)).to.equal(`5:700000 6:700000 7:${3 * MIB} 8:1`)
  })

  it('skips obsolete frames, frames of another journal, and entries that name no partition', async () => {
    const others = [frame(4, 1), frame(6, 1, { id: 'b'.repeat(32) }), frame(6, 1, { name: 'meta.properties' })]
    expect(await scan(frame(5, 1), ...others, frame(7, 1))).to.equal('5:1 7:1')
  })

  it('continues after a frame that was cut short', async () => {
    const torn = frame(6, 2 * MIB).subarray(0, 3 * BLOCK_BYTES)
    expect(await scan(frame(5, 1), torn, frame(7, 1))).to.equal('5:1 7:1')
    expect(await scan(torn)).to.equal('')
  })
})
