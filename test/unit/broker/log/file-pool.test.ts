// Tests that logs work under a low file descriptor limit, and that some descriptors remain for client connections.

import { expect } from 'chai'

import { capConnections, maxOpenSegmentFiles } from '../../../../broker/log/directory/file-budget.ts'
import { FilePool } from '../../../../broker/log/segment/file-pool.ts'
import { diskError } from '../../../../src/testing/memory-disk.ts'
import { createLogFixture, quickDisk, readAll, split } from './log-fixture.ts'
import { batch, DIR, diskWithDir } from './samples.ts'

describe('file pool', () => {
  it('divides the open file limit between segments and Kafka clients', () => {
    expect(
      [1_024, 20_000, Infinity].map((max) => [maxOpenSegmentFiles(max), capConnections(max, 1_000)])
    ).to.deep.equal([
      [576, 528],
      [11_961, 1_000],
      [Infinity, 1_000]
    ])
  })

  it('lends descriptors to Kafka connections', async () => {
    expect([2_000, 10_000].map((count) => maxOpenSegmentFiles(20_000, count))).to.deep.equal([11_961, 4_951])
    const files = new FilePool(await diskWithDir(), 10)
    for (let index = 0; index < 10; index++) await files.create(`${DIR}/${index}`).sync()
    files.resize(4)
    expect(files.openFiles).to.equal(4)
  })

  it('serves a log of many segments with four descriptors, and flushed records survive', async () => {
    const disk = quickDisk()
    const files = new FilePool(disk, 4)
    const log = await (await createLogFixture({ files }, disk)).open({}, { segmentBytes: batch(0).length })
    for (let number = 0; number < 20; number++) log.append(batch(0), 0)
    await log.flusher.flushNow()
    expect([log.segments.all.length, files.openFiles]).to.deep.equal([20, 4])
    disk.losePower()
    expect(split(await readAll(await (await createLogFixture({}, disk)).open()))).to.have.length(20)
  })

  it('stays within the limit for any number of concurrent operations', async () => {
    const pool = new FilePool(await diskWithDir(), 4)
    const files = Array.from({ length: 30 }, (_, index) => pool.create(`${DIR}/${index}`))
    for (const file of files) file.writeNow([batch(0)], 0)
    const open = await Promise.all(files.map((file) => file.sync().then(() => pool.openFiles)))
    expect(Math.max(...open)).to.equal(4)
  })

  it('closes a file whose rename is refused, and reads it under either name meanwhile', async () => {
    const disk = await diskWithDir()
    const pool = new FilePool(disk)
    const file = pool.create(`${DIR}/old`)
    file.writeNow([batch(0)], 0)
    const read = () => expect(file.readNow(new Uint8Array(10), 0)).to.equal(10)
    const rename = disk.rename.bind(disk)
    let attempts = 0
    disk.rename = async (from, to) => {
      if (++attempts === 2) read()
      if (pool.openFiles > 0) throw diskError('EBUSY', from, 'rename')
      await rename(from, to)
      read()
    }
    await file.rename(`${DIR}/new`)
    expect([attempts, file.path, file.isSynced]).to.deep.equal([3, `${DIR}/new`, true])
  })

  it('closes idle files unless they have unsynced writes', async () => {
    const pool = new FilePool(await diskWithDir())
    const [cold, used, unsynced] = ['a', 'b', 'c'].map((name) => pool.create(`${DIR}/${name}`))
    unsynced!.writeNow([batch(0)], 0)
    pool.closeCold()
    used!.readNow(new Uint8Array(1), 0)
    pool.closeCold()
    expect(pool.openFiles).to.equal(2)
    cold!.writeNow([batch(0)], 0)
    expect(pool.openFiles).to.equal(3)
  })

  it('rejects a file that was modified or deleted while it was closed', async () => {
    const disk = await diskWithDir()
    disk.put(`${DIR}/a`, new Uint8Array(3))
    const use = (name: string) => () => new FilePool(disk).known(`${DIR}/${name}`, 5).readNow(new Uint8Array(1), 0)
    expect(use('a')).to.throw('has 3 bytes, expected 5').with.property('code', 'ESTALE')
    expect(use('b')).to.throw('is missing').with.property('code', 'ESTALE')
  })
})
