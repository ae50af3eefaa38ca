// Tests how the reports of a drill's group members are evaluated.

import { expect } from 'chai'

import { GroupReaders, type MemberReport } from '../../src/drill/group-readers.ts'
import { Silences } from '../../src/drill/silences.ts'

describe('consumer group drills', () => {
  function readersTold(...reports: readonly MemberReport[]): GroupReaders {
    const readers = new GroupReaders(
      (report) => {
        for (const one of reports) report(one)
        return { kill: () => {}, stop: () => Promise.resolve() }
      },
      () => 0
    )
    readers.add()
    return readers
  }

  const read = (offset: number, end: number): MemberReport => ({ kind: 'read', partition: 0, offset, end })
  const ends = new Map([[0, 4]])

  it('detect records that no member consumed', () => {
    expect(readersTold(read(0, 2), read(3, 4)).judge(ends)).to.deep.equal({
      unread: 1,
      readAgain: 0,
      wentBack: 0,
      crashed: 0
    })
  })

  it('count redelivered records', () => {
    expect(readersTold(read(0, 3), read(1, 4)).judge(ends)).to.deep.equal({
      unread: 0,
      readAgain: 2,
      wentBack: 0,
      crashed: 0
    })
  })

  it('detect committed offsets that moved backwards', () => {
    const began = (offset: number): MemberReport => ({ kind: 'began', partition: 0, offset })
    const readers = readersTold(
      began(0),
      read(0, 4),
      { kind: 'committed', partition: 0, offset: 4 },
      began(4),
      began(3)
    )
    expect(readers.judge(ends).wentBack).to.equal(1)
  })

  it('count members that exited unexpectedly', () => {
    expect(readersTold(read(0, 4), { kind: 'crashed' }).judge(ends).crashed).to.equal(1)
  })

  it('measure the longest gap in any partition since the fault', () => {
    const silences = new Silences()
    silences.heard(0, 100)
    silences.heard(1, 100)
    silences.watch([0, 1], 110)
    silences.heard(0, 400)
    silences.heard(0, 410)
    silences.heard(1, 200)
    expect(silences.longestMs(420)).to.equal(300)
    expect(silences.longestMs(900)).to.equal(700)
  })
})
