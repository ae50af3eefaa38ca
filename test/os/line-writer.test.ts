// Tests LineWriter with a destination that fills up, accepts partial writes, and recovers.

import { expect } from 'chai'

import { LineWriter } from '../../src/os/line-writer.ts'

const MIB = 1024 * 1024

/** A destination that accepts `room` bytes and then fails like a system call. */
class Place {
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
    const taken = Math.min(bytes.length, this.room)
    if (taken === 0) throw Object.assign(new Error(this.code), { code: this.code, syscall: 'write' })
    this.room -= taken
    this.text += Buffer.from(bytes.subarray(0, taken)).toString('latin1')
    return taken
  }
}

describe('LineWriter', () => {
  it('writes each line immediately when possible', () => {
    const place = new Place()
    place.writer.write('a\n')
    expect(place.text).to.equal('a\n')
    place.writer.write('b\n')
    expect(place).to.include({ text: 'a\nb\n', calls: 2, lost: 0 })
  })

  for (const code of ['ENOSPC', 'EIO', 'EAGAIN', 'EPIPE']) {
    it(`buffers lines during ${code}, and resumes in the middle of a partially written line`, () => {
      const place = new Place()
      Object.assign(place, { room: 3, code })
      for (const line of ['one\n', 'two\n', 'three\n']) place.writer.write(line)
      expect(place.text).to.equal('one')
      expect(place.writer.flush()).to.equal(false)
      place.room = Infinity
      expect(place.writer.flush()).to.equal(true)
      expect(place).to.include({ text: 'one\ntwo\nthree\n', lost: 0 })
    })
  }

  it('buffers 1 MiB, counts dropped lines, and reports a single gap', () => {
    const place = new Place()
    place.room = 0
    const line = `${'x'.repeat(1023)}\n`
    for (let count = 0; count < 1024 + 5; count++) place.writer.write(line)
    expect(place.lost).to.equal(5)
    // Partial progress must not end the gap, or new lines would appear before the report of the dropped ones.
    place.room = MIB / 2
    expect(place.writer.flush()).to.equal(false)
    place.writer.write('late\n')
    expect(place.lost).to.equal(6)
    place.room = Infinity
    expect(place.writer.flush()).to.equal(true)
    place.writer.write('after\n')
    expect(place.text).to.equal(`${line.repeat(1024)}6 lost\nafter\n`)
    expect(place.gaps).to.deep.equal([6])
  })

  it('does not delay exit when the reader has closed', () => {
    const place = new Place()
    Object.assign(place, { room: 0, code: 'EPIPE' })
    place.writer.write('a\n')
    const { calls } = place
    place.writer.finish(60_000)
    expect(place.calls).to.equal(calls + 1)
  })
})
