// Tests that a power loss cannot undo a truncation once the log accepts new batches.

import { expect } from 'chai'

import { Flusher } from '../../../../broker/log/flusher.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { DiskError } from '../../../../src/lib/ports.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import type { MemoryDisk } from '../../../../src/testing/memory-disk.ts'
import { failureOf } from '../../../support/failures.ts'
import { createLogFixture } from './log-fixture.ts'
import { DIR } from './samples.ts'

const batch = () => buildBatch([{ key: null, value: Buffer.from('v'), headers: [], timestamp: 1 }])
const segmentsOf = (disk: MemoryDisk) => disk.view().flatMap(({ path }) => (path.endsWith('.log') ? [path] : []))

/** Creates a log of five durable batches that is never flushed in the background. */
async function filled(batchesPerSegment: number) {
  const fixture = await createLogFixture({ flusher: Object.assign(new Flusher(1), { request: noop }) })
  const log = await fixture.open({}, { segmentBytes: batchesPerSegment * batch().length })
  for (let count = 0; count < 5; count++) log.append(batch(), 0)
  await log.flusher.flushNow()
  await log.checkpoint.prepare()
  return { fixture, log }
}

for (const [where, batchesPerSegment] of [
  ['within a segment', 10],
  ['across segments', 2]
] as const) {
  describe(`a truncation ${where}`, () => {
    it('survives a power loss, so that a later high watermark cannot cover the removed batches', async () => {
      const { fixture, log } = await filled(batchesPerSegment)
      await log.truncation.truncateTo(1)
      expect((await fixture.disk.list(DIR)).join()).not.to.contain('.tmp')
      log.append(batch(), 1)
      fixture.disk.losePower()
      expect(segmentsOf(fixture.disk)).to.have.length(1)
      expect(await fixture.open({ recoveryPoint: 1, highWatermark: 2 })).to.include({
        logEndOffset: 1,
        highWatermark: 1
      })
    })

    it('is synced by recovery if the process is killed at any step', async () => {
      const ends = new Set<number>()
      for (let steps = 0, isDone = false; !isDone; steps++) {
        const { fixture, log } = await filled(batchesPerSegment)
        const truncation = log.truncation.truncateTo(1).catch(noop)
        let delay: Promise<boolean> = Promise.resolve(false)
        for (let step = 0; step < steps; step++) delay = delay.then(() => false)
        isDone = await Promise.race([truncation.then(() => true), delay])
        // A killed process makes no further calls, so the old log must fail at its next one.
        const restore = failAllCalls(fixture.disk)
        await truncation
        restore()
        const { logEndOffset } = await fixture.open({ recoveryPoint: 1 })
        ends.add(logEndOffset)
        const segments = segmentsOf(fixture.disk)
        fixture.disk.losePower()
        expect(segmentsOf(fixture.disk), `after ${steps} steps`).to.deep.equal(segments)
        expect(await fixture.open({ recoveryPoint: 1 }), `after ${steps} steps`).to.include({ logEndOffset })
      }
      expect([...ends]).to.include.members([1, 5])
    })
  })
}

describe('segments and snapshots that recovery drops after a gap', () => {
  it('do not return after a power loss if the first recovery failed to sync the directory', async () => {
    const { fixture, log } = await filled(2)
    const { disk } = fixture
    await log.close()
    expect((await disk.list(DIR)).join()).to.contain('.snapshot')
    const first = segmentsOf(disk)[0]!
    disk.put(first, disk.copyOf(first).subarray(0, batch().length))
    disk.failNext('syncDir', /./, 'EIO')
    expect(await failureOf(fixture.open({ recoveryPoint: 1 }))).to.be.instanceOf(DiskError)
    expect(await fixture.open({ recoveryPoint: 1 })).to.include({ logEndOffset: 1 })
    disk.losePower()
    expect(segmentsOf(disk).filter((path) => path.startsWith(DIR))).to.deep.equal([first])
    expect((await disk.list(DIR)).join()).not.to.contain('.snapshot')
  })
})

/** Kills the disk's process, and returns a function that lets a new process use the disk. */
function failAllCalls(disk: MemoryDisk): () => void {
  disk.kill()
  const methods = ['open', 'openNow', 'createNow', 'remove', 'rename', 'syncDir'] as const
  for (const method of methods) {
    disk[method] = () => {
      throw new DiskError('EIO', DIR, 'the process was killed')
    }
  }
  return () => {
    for (const method of methods) Reflect.deleteProperty(disk, method)
  }
}
