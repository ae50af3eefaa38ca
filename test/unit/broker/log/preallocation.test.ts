// Tests file preallocation for logs with flush.mode=sync.

import { expect } from 'chai'

import { CLEAN, createLogFixture, outline, rawLog, readAll, type LogFixture } from './log-fixture.ts'
import { batch, concat, DIR } from './samples.ts'

const BATCH_BYTES = batch(0).length
const SYNC = { flushMode: 'sync' } as const
const FIRST = `${DIR}/00000000000000000000.log`

function sizes({ disk }: LogFixture): readonly number[] {
  return disk
    .view()
    .filter(({ path }) => path.endsWith('.log'))
    .map(({ path }) => disk.copyOf(path).length)
}

function warnings({ logger }: LogFixture): readonly string[] {
  return logger.lines.filter(({ level }) => level !== 'info').map(({ text }) => text)
}

describe('preallocation', () => {
  it('keeps the file size constant until the preallocated space is used up', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, SYNC)
    const seen = new Set<number>()
    for (let count = 0; count < (4096 / BATCH_BYTES) * 4; count++) {
      log.append(batch(0), 0)
      seen.add(sizes(fixture)[0]!)
    }
    expect([...seen]).to.deep.equal([4096, 12_288, 28_672])
    expect(outline(await readAll(log))).to.equal(outline(rawLog(fixture.disk)))
  })

  it('is at most 68 KiB', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, SYNC)
    const zeros: number[] = []
    for (let written = 0; written < 500_000;) {
      const bytes = batch(0, { valueBytes: 1_000 })
      written += bytes.length
      log.append(bytes, 0)
      zeros.push(sizes(fixture)[0]! - written)
    }
    expect(Math.max(...zeros)).to.be.within(64 * 1024, 68 * 1024)
  })

  it('is skipped after a large append, and always with flush.mode=replicated', async () => {
    const large = batch(0, { valueBytes: 70_000 })
    for (const [config, bytes] of [
      [SYNC, large],
      [{}, batch(0)]
    ] as const) {
      const fixture = await createLogFixture()
      const log = await fixture.open({}, config)
      log.append(Uint8Array.from(bytes), 0)
      expect(sizes(fixture)).to.deep.equal([bytes.length])
    }
  })

  it('is removed when the segment is rolled or the log is closed', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { ...SYNC, segmentBytes: 2 * BATCH_BYTES })
    for (let count = 0; count < 3; count++) log.append(batch(0), 0)
    await log.flusher.flushNow()
    expect(sizes(fixture)).to.deep.equal([2 * BATCH_BYTES, 4096])
    await log.close()
    fixture.disk.losePower()
    expect(sizes(fixture)).to.deep.equal([2 * BATCH_BYTES, BATCH_BYTES])
    expect((await fixture.open({ ...CLEAN, recoveryPoint: 3 }, SYNC)).logEndOffset).to.equal(3)
    expect(warnings(fixture)).to.deep.equal([])
  })

  it('is not mistaken for a torn tail after a crash, even in a sealed segment', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, SYNC)
    for (let count = 0; count < 3; count++) log.append(batch(0), 0)
    await log.flusher.flushNow()
    fixture.disk.losePower()
    fixture.disk.put(`${DIR}/00000000000000000003.log`, batch(3))
    const later = await fixture.open({ recoveryPoint: 3 }, SYNC)
    expect([later.logEndOffset, warnings(fixture)]).to.deep.equal([4, []])
    expect(sizes(fixture)).to.deep.equal([3 * BATCH_BYTES, BATCH_BYTES])
  })

  it('is treated as a torn tail when it contains non-zero bytes', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, SYNC)
    log.append(batch(0), 0)
    await log.flusher.flushNow()
    const bytes = fixture.disk.copyOf(FIRST)
    fixture.disk.put(FIRST, concat(bytes.subarray(0, bytes.length - 1), new Uint8Array([1])))
    expect((await fixture.open({}, SYNC)).logEndOffset).to.equal(1)
    expect(warnings(fixture)).to.deep.equal(['quarantined log data', 'truncated torn log tail during recovery'])
  })
})
