// Tests the checkers' view of a log whose directory has leftover segments.

import { expect } from 'chai'

import { writeInt64 } from '../../../../src/lib/base/int64.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { LOG_SUFFIX, offsetFileName } from '../../../../src/lib/storage/file-names.ts'
import { encodeLayout } from '../../../../src/lib/storage/log-layout.ts'
import { EMPTY_RECORD, ReplicaStateEncoder } from '../../../../src/lib/storage/replica-state.ts'
import { SimFile } from '../sim-file.ts'
import { DurableJournal } from './durable-journal.ts'
import { KnownBatches, ReplicaLogReader } from './known-batches.ts'
import { LogScanner } from './log-scanner.ts'
import type { DiskView } from './observed-cluster.ts'

const DIR = '/d/t-0'

/** Maps the base offset of each segment to its end offset. */
type Segments = Readonly<Record<number, number>>

interface Directory {
  readonly own: Segments
  readonly revived: Segments
  readonly listed: readonly number[]
  readonly recoveryPoint: number
  readonly isClean?: boolean
}

function fileOf(bytes: Uint8Array, isRevived = false): SimFile {
  const file = new SimFile()
  file.write(bytes, 0)
  file.endSync(file.beginSync())
  return Object.assign(file, { isRevived })
}

function segmentFiles(segments: Segments, isRevived: boolean): (readonly [string, SimFile])[] {
  return Object.entries(segments).map(([key, end]) => {
    const base = Number(key)
    const batches = Array.from({ length: end - base }, (_unset, index) => {
      const batch = buildBatch([{ key: null, value: Uint8Array.of(1), headers: [], timestamp: 0 }])
      writeInt64(batch, base + index, 0)
      return batch
    })
    return [`${DIR}/${offsetFileName(base, LOG_SUFFIX)}`, fileOf(Buffer.concat(batches), isRevived)]
  })
}

function diskOf({ isClean = false, listed, own, recoveryPoint, revived }: Directory): DiskView {
  const segments = listed.map((baseOffset) => ({ baseOffset, mayHaveGaps: false, replacement: undefined }))
  const layout = encodeLayout({ startOffset: 0, epochs: [], sealed: [], segments })
  const encoder = new ReplicaStateEncoder({
    sequence: 1,
    identity: { clusterId: 'c', nodeId: 1, directoryId: 'd' },
    cleanEpoch: isClean ? 1 : -1,
    voters: '',
    directoryEpoch: 0,
    verifiedLogs: []
  })
  encoder.add('t-0', { ...EMPTY_RECORD, recoveryPoint, layout })
  const state = encoder.finish()
  const logs = [...segmentFiles(own, false), ...segmentFiles(revived, true)]
  const files = new Map([...logs, ['/d/replica-state.1', fileOf(state)]])
  return {
    names: () => logs.map(([path]) => path.slice(DIR.length + 1)).sort(),
    peek: (path) => files.get(path),
    peekDurable: (path) => files.get(path),
    isNameDurable: () => true
  }
}

function durableEnd(directory: Directory): number {
  const disk = diskOf(directory)
  const scanner = new LogScanner(disk, DIR, { disk, journal: new DurableJournal(disk, '/d') })
  scanner.advance(Infinity)
  return scanner.next
}

function violationsAfterRestart(directory: Directory, end: number): string[] {
  const violations: string[] = []
  const fail = (what: string) => void violations.push(what)
  const reader = new ReplicaLogReader('b1', diskOf(directory), DIR, new KnownBatches(fail, () => false), fail)
  reader.advance({ start: directory.listed[0]!, end, highWatermark: end }, false)
  return violations
}

describe('the checkers of a log with leftover segments', () => {
  // Swarm seed 9122 with record ids and schedules revived the segments of an earlier replica of the same partition.
  const COPY = { own: { 2: 7, 7: 14 }, revived: { 5: 7, 10: 12 }, listed: [2, 7], recoveryPoint: 14, isClean: true }

  const ACCEPTED: Record<string, readonly [Directory, number]> = {
    'within its segments': [COPY, 14],
    'across its start': [{ ...COPY, revived: { 0: 4 } }, 14],
    'at its end after a clean shutdown': [{ ...COPY, revived: { 14: 16 } }, 14],
    'within a segment after the recovery point': [{ ...COPY, listed: [2], recoveryPoint: 3, isClean: false }, 14],
    'that continues it after a crash': [{ ...COPY, revived: { 14: 16 }, isClean: false }, 16],
    'that it has listed since': [{ ...COPY, own: { 7: 14 }, revived: { 2: 7 } }, 14]
  }
  for (const [name, [directory, end]] of Object.entries(ACCEPTED)) {
    it(`find its end despite a leftover ${name}`, () => {
      expect(durableEnd(directory)).to.equal(end)
      expect(violationsAfterRestart(directory, end)).to.deep.equal([])
    })
  }

  const REJECTED: Record<string, readonly [Directory, number]> = {
    'missing batches that only a leftover has': [{ ...COPY, own: { 2: 5, 7: 14 } }, 5],
    'an overlap that the broker itself has left': [{ ...COPY, own: { ...COPY.own, 5: 7 }, revived: {} }, 7],
    'an overlap that the broker has listed': [{ ...COPY, listed: [2, 5, 7] }, 7]
  }
  for (const [name, [directory, end]] of Object.entries(REJECTED)) {
    it(`report ${name}`, () => {
      expect(durableEnd(directory)).to.equal(end)
      expect(violationsAfterRestart(directory, 14).join()).to.include(`offset 14, but its files end at ${end} `)
    })
  }
})
