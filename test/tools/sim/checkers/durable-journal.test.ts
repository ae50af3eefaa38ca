// Tests the checkers' view of the journal against hand-written files.

import { expect } from 'chai'

import { buildBatch } from '../../../../src/lib/records/builder.ts'
import {
  BLOCK_BYTES,
  encodeJournalState,
  entryHeaderBytes,
  FRAME_HEADER_BYTES,
  sealFrame,
  writeEntryHeader,
  type JournalState
} from '../../../../src/lib/storage/journal-format.ts'
import { SimFile } from '../sim-file.ts'
import { DurableJournal } from './durable-journal.ts'
import { LogScanner } from './log-scanner.ts'
import type { DiskView } from './observed-cluster.ts'

const ID = 'a'.repeat(32)
const LOG = 't-0'
const SEGMENT = '00000000000000000000.log'
const STATE = '/d/journal.state'
const BATCH = buildBatch([{ key: null, value: Buffer.from('x'), headers: [], timestamp: 0 }])

function sync(file: SimFile): void {
  file.endSync(file.beginSync())
}

function stateFile(changes: Partial<JournalState>): SimFile {
  const file = new SimFile()
  file.write(encodeJournalState({ id: ID, firstSequence: 0, firstFile: 0, fences: new Map(), ...changes }), 0)
  sync(file)
  return file
}

function frameOf(sequence: number): Uint8Array {
  const at = FRAME_HEADER_BYTES + entryHeaderBytes(LOG)
  const frame = new Uint8Array(BLOCK_BYTES)
  writeEntryHeader(frame, FRAME_HEADER_BYTES, { name: LOG, baseOffset: 0, position: 0 }, BATCH.length)
  frame.set(BATCH, at)
  sealFrame(frame.subarray(0, at + BATCH.length), ID, sequence)
  return frame
}

/** Returns a disk with one batch, which is in a segment file and in the journal. Neither is synced. */
function fixture() {
  const segment = new SimFile()
  const frames = new SimFile()
  segment.write(BATCH, 0)
  frames.write(frameOf(0), 0)
  const files = new Map([
    [`/d/${LOG}/${SEGMENT}`, segment],
    ['/d/journal.0', frames],
    [STATE, stateFile({})]
  ])
  const durableFiles = new Map(files)
  const disk: DiskView = {
    names: () => [SEGMENT],
    peek: (path) => files.get(path),
    peekDurable: (path) => durableFiles.get(path),
    isNameDurable: (path) => files.get(path) === durableFiles.get(path)
  }
  const journal = new DurableJournal(disk, '/d')
  const scanner = new LogScanner(disk, `/d/${LOG}`, { disk, journal })
  const durableEnd = () => {
    scanner.advance(1)
    return scanner.next
  }
  const staleEntry = () => {
    journal.update()
    return journal.findStaleEntry(LOG, disk)
  }
  return { durableEnd, durableFiles, files, frames, segment, staleEntry }
}

describe('the durable part of a journal', () => {
  it('includes a frame once it is synced', () => {
    const { durableEnd, frames } = fixture()
    expect(durableEnd()).to.equal(0)
    sync(frames)
    expect(durableEnd()).to.equal(1)
  })

  it('is empty until the name of the state file is durable', () => {
    const { durableEnd, durableFiles, frames } = fixture()
    sync(frames)
    durableFiles.delete(STATE)
    expect(durableEnd()).to.equal(0)
  })

  const endings: Record<string, (disk: ReturnType<typeof fixture>) => unknown> = {
    'a checkpoint': ({ files }) => files.set(STATE, stateFile({ firstSequence: 1, firstFile: 1 })),
    'a fence': ({ files }) => files.set(STATE, stateFile({ fences: new Map([[LOG, 1]]) })),
    'the deletion of the state file': ({ files }) => files.delete(STATE),
    'a write over its frame': ({ frames }) => frames.write(frameOf(7), 0)
  }
  for (const [name, end] of Object.entries(endings)) {
    it(`loses an entry with ${name}, even before that is synced`, () => {
      const disk = fixture()
      sync(disk.frames)
      expect(disk.durableEnd()).to.equal(1)
      end(disk)
      expect(disk.durableEnd()).to.equal(0)
      sync(disk.segment)
      expect(disk.durableEnd()).to.equal(1)
    })
  }

  it('reports a live entry whose batch was truncated or replaced', () => {
    const { frames, segment, staleEntry } = fixture()
    sync(frames)
    expect(staleEntry()).to.equal(undefined)
    segment.truncate(0)
    expect(staleEntry()).to.include('at position 0')
    segment.write(BATCH.toReversed(), 0)
    expect(staleEntry()).to.include('at position 0')
  })
})
