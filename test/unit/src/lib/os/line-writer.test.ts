// Tests LineWriter with a destination that fills up, accepts partial writes, and recovers.

import { expect } from 'chai'

import { LineWriter } from '../../../../../src/lib/os/line-writer.ts'

const MIB = 1024 * 1024

/** A fake destination that accepts `room` bytes. Further writes throw an error like that of a failed system call. */
class FakeDestination {
  room = Infinity
  code = 'ENOSPC'
  text = ''
  calls = 0
  lost = 0
  readonly gaps: number[] = []
  readonly writer = new LineWriter((bytes) => this.#take(bytes), {
    lost: () => {
      this.lost++
    },
    recovered: (lines) => {
      this.gaps.push(lines)
      this.writer.write(`${lines} lost\n`)
    }
  })

  #take(bytes: Uint8Array): number {
    this.calls++
    const accepted = Math.min(bytes.length, this.room)
    if (accepted === 0) throw Object.assign(new Error(this.code), { code: this.code, syscall: 'write' })
    this.room -= accepted
    this.text += Buffer.from(bytes.subarray(0, accepted)).toString('latin1')
    return accepted
  }
}

describe('LineWriter', () => {
  it('writes each line immediately when possible', () => {
    const destination = new FakeDestination()
    destination.writer.write('a\n')
    expect(destination.text).to.equal('a\n')
    destination.writer.write('b\n')
    expect(destination).to.include({ text: 'a\nb\n', calls: 2, lost: 0 })
  })

  for (const code of ['ENOSPC', 'EIO', 'EAGAIN', 'EPIPE']) {
    it(`buffers lines during ${code}, and resumes in the middle of a partially written line`, () => {
      const destination = new FakeDestination()
      Object.assign(destination, { room: 3, code })
      for (const line of ['one\n', 'two\n', 'three\n']) destination.writer.write(line)
      expect(destination.text).to.equal('one')
      expect(destination.writer.flush()).to.equal(false)
      destination.room = Infinity
      expect(destination.writer.flush()).to.equal(true)
      expect(destination).to.include({ text: 'one\ntwo\nthree\n', lost: 0 })
    })
  }

  it('buffers 1 MiB, counts dropped lines, and reports a single gap', () => {
    const destination = new FakeDestination()
    destination.room = 0
    const line = `${'x'.repeat(1023)}\n`
    for (let count = 0; count < 1024 + 5; count++) destination.writer.write(line)
    expect(destination.lost).to.equal(5)
    // After a partial flush, the writer must keep dropping lines. Otherwise new lines would appear before the message
    // that reports the dropped lines.
    destination.room = MIB / 2
    expect(destination.writer.flush()).to.equal(false)
    destination.writer.write('late\n')
    expect(destination.lost).to.equal(6)
    destination.room = Infinity
    expect(destination.writer.flush()).to.equal(true)
    destination.writer.write('after\n')
    expect(destination.text).to.equal(`${line.repeat(1024)}6 lost\nafter\n`)
    expect(destination.gaps).to.deep.equal([6])
  })

  it('does not delay exit when the reader has closed', () => {
    const destination = new FakeDestination()
    Object.assign(destination, { room: 0, code: 'EPIPE' })
    destination.writer.write('a\n')
    const { calls } = destination
    destination.writer.finish(60_000)
    expect(destination.calls).to.equal(calls + 1)
  })
})
