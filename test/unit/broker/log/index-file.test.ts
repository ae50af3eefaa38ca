// Tests lookups, persistence and corruption detection for the offset index and the time index.

import { expect } from 'chai'

import { FilePool } from '../../../../broker/log/segment/file-pool.ts'
import { OffsetIndex, TimeIndex } from '../../../../broker/log/segment/index-file.ts'
import { AssertionError } from '../../../../src/lib/base/assert.ts'
import { writeInt32, writeInt64 } from '../../../../src/lib/base/int64.ts'
import { DIR, diskWithDir } from './samples.ts'

const PATH = `${DIR}/x`
const BASE = 1000

function offsetEntries(...entries: readonly (readonly [number, number])[]): Uint8Array {
  const bytes = new Uint8Array(entries.length * 8)
  for (const [index, [relative, position]] of entries.entries()) {
    writeInt32(bytes, relative, index * 8)
    writeInt32(bytes, position, index * 8 + 4)
  }
  return bytes
}

function timeEntries(...entries: readonly (readonly [number, number])[]): Uint8Array {
  const bytes = new Uint8Array(entries.length * 12)
  for (const [index, [timestamp, relative]] of entries.entries()) {
    writeInt64(bytes, timestamp, index * 12)
    writeInt32(bytes, relative, index * 12 + 8)
  }
  return bytes
}

async function faultOf(index: OffsetIndex | TimeIndex, end: number) {
  return (await index.entries.check()).fault ?? index.endFault(end)
}

describe('offset index', () => {
  it('finds the last entry at or before an offset for any number of entries', async () => {
    const index = new OffsetIndex(new FilePool(await diskWithDir()).create(PATH), BASE)
    expect(index.lookup(5000)).to.deep.equal({ offset: BASE, position: 0 })
    expect(index.positionAtOrAfter(BASE)).to.equal(undefined)
    for (let entry = 0; entry < 1_000; entry++) {
      index.append(BASE + 10 + entry * 10, 500 + entry * 100)
      const last = BASE + 10 + entry * 10
      expect(index.last).to.deep.equal({ offset: last, position: 500 + entry * 100 })
      expect(index.lookup(last)).to.deep.equal(index.last)
      expect(index.lookup(last + 1e6)).to.deep.equal(index.last)
      expect(index.lookup(last - 1).position).to.equal(entry === 0 ? 0 : 400 + entry * 100)
      expect(index.positionAtOrAfter(last)).to.equal(500 + entry * 100)
      expect(index.positionAtOrAfter(last + 1)).to.equal(undefined)
    }
    expect(index.positionAtOrAfter(BASE)).to.equal(500)
    expect(index.positionAtOrAfter(BASE + 11)).to.equal(600)
    expect(index.lookup(BASE + 9)).to.deep.equal({ offset: BASE, position: 0 })
    for (let entry = 0; entry < 1_000; entry++) {
      expect(index.lookup(BASE + 15 + entry * 10).position).to.equal(500 + entry * 100)
    }
    expect(index.entries.sizeBytes).to.equal(8_000)
  })

  it("writes Kafka's file format and reads it back", async () => {
    const disk = await diskWithDir()
    const index = new OffsetIndex(new FilePool(disk).create(PATH), BASE)
    index.append(BASE + 3, 61)
    index.append(BASE + 0x7fffffff, 0xfffffff0)
    await index.entries.sync()
    expect(disk.copyOf(PATH)).to.deep.equal(offsetEntries([3, 61], [0x7fffffff, -16]))
    const again = new OffsetIndex(new FilePool(disk).open(PATH), BASE)
    expect(await faultOf(again, 2 ** 32)).to.equal(undefined)
    expect(again.last).to.deep.equal({ offset: BASE + 0x7fffffff, position: 0xfffffff0 })
    expect(again.entries.count).to.equal(2)
  })

  it('rejects an entry that does not increase or exceeds 31 bits', async () => {
    const index = new OffsetIndex(new FilePool(await diskWithDir()).create(PATH), BASE)
    index.append(BASE + 5, 100)
    for (const [offset, position] of [
      [BASE + 5, 200],
      [BASE + 6, 100],
      [BASE + 2 ** 31, 200],
      [BASE + 6, 2 ** 32]
    ]) {
      expect(() => {
        index.append(offset!, position!)
      }).to.throw(AssertionError)
    }
    expect(index.entries.count).to.equal(1)
  })

  it('truncates entries from an offset, both in memory and in the file', async () => {
    const disk = await diskWithDir()
    const index = new OffsetIndex(new FilePool(disk).create(PATH), BASE)
    for (const relative of [10, 20, 30]) index.append(BASE + relative, relative * 10)
    await index.truncateTo(BASE + 20)
    expect(index.last.offset).to.equal(BASE + 10)
    await index.entries.sync()
    expect(disk.copyOf(PATH)).to.deep.equal(offsetEntries([10, 100]))
    index.append(BASE + 25, 250)
    await index.entries.sync()
    expect(disk.copyOf(PATH)).to.deep.equal(offsetEntries([10, 100], [25, 250]))
  })

  it('reports why a file is invalid until it is cleared', async () => {
    const disk = await diskWithDir()
    const cases: readonly (readonly [Uint8Array, string])[] = [
      [new Uint8Array(13), 'not a multiple of 8'],
      [offsetEntries([5, 10], [5, 20]), 'entry 1'],
      [offsetEntries([5, 10], [6, 10]), 'entry 1'],
      [offsetEntries([5, 10], [0, 0]), 'entry 1'],
      [offsetEntries([5, 10], [6, 990]), 'beyond the segment'],
      [offsetEntries([-1, 10]), 'beyond the segment']
    ]
    for (const [bytes, words] of cases) {
      disk.put(PATH, bytes)
      const index = new OffsetIndex(new FilePool(disk).open(PATH), BASE)
      expect(await faultOf(index, 990)).to.contain(words)
      await index.entries.truncate(0)
      expect(await faultOf(index, 990)).to.equal(undefined)
      expect(disk.copyOf(PATH)).to.have.length(0)
    }
  })
})

describe('time index', () => {
  it('finds the last entry at or before a timestamp', async () => {
    const index = new TimeIndex(new FilePool(await diskWithDir()).create(PATH), BASE)
    expect(index.lookup(5)).to.deep.equal({ timestamp: -1, offset: BASE })
    for (let entry = 0; entry < 50; entry++) index.append(100 + entry * 10, BASE + 1 + entry)
    expect(index.lookup(99)).to.deep.equal({ timestamp: -1, offset: BASE })
    expect(index.lookup(100)).to.deep.equal({ timestamp: 100, offset: BASE + 1 })
    expect(index.lookup(119)).to.deep.equal({ timestamp: 110, offset: BASE + 2 })
    expect(index.lookup(1e15)).to.deep.equal(index.last)
    expect(index.last).to.deep.equal({ timestamp: 590, offset: BASE + 50 })
    expect(index.entries.sizeBytes).to.equal(600)
  })

  it('adds no entry when the timestamp did not increase', async () => {
    const disk = await diskWithDir()
    const index = new TimeIndex(new FilePool(disk).create(PATH), BASE)
    index.append(100, BASE + 1)
    index.append(100, BASE + 2)
    index.append(-1, BASE + 3)
    await index.entries.sync()
    expect(disk.copyOf(PATH)).to.deep.equal(timeEntries([100, 1]))
    const again = new TimeIndex(new FilePool(disk).open(PATH), BASE)
    expect(again.last).to.deep.equal({ timestamp: 100, offset: BASE + 1 })
  })

  it('truncates entries from an offset, both in memory and in the file', async () => {
    const disk = await diskWithDir()
    const index = new TimeIndex(new FilePool(disk).create(PATH), BASE)
    for (const relative of [10, 20, 30]) index.append(relative, BASE + relative)
    await index.truncateTo(BASE + 21)
    expect(index.entries.count).to.equal(2)
    index.append(25, BASE + 22)
    await index.entries.sync()
    expect(disk.copyOf(PATH)).to.deep.equal(timeEntries([10, 10], [20, 20], [25, 22]))
  })

  it('reports why a file is invalid until it is cleared', async () => {
    const disk = await diskWithDir()
    const cases: readonly (readonly [Uint8Array, string])[] = [
      [new Uint8Array(8), 'not a multiple of 12'],
      [timeEntries([5, 10], [5, 20]), 'entry 1'],
      [timeEntries([5, 10], [6, 10]), 'entry 1'],
      [timeEntries([-5, 10]), 'entry 0'],
      [timeEntries([5, 50]), 'the segment ends at 1050'],
      [new Uint8Array(12).fill(0x7f), '2^53']
    ]
    for (const [bytes, words] of cases) {
      disk.put(PATH, bytes)
      const index = new TimeIndex(new FilePool(disk).open(PATH), BASE)
      expect(await faultOf(index, BASE + 50)).to.contain(words)
      await index.entries.truncate(0)
      expect(await faultOf(index, BASE + 50)).to.equal(undefined)
    }
  })
})
