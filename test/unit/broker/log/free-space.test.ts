// Tests the free space threshold for produce requests, and the reserve file.

import { expect } from 'chai'

import { FreeSpace } from '../../../../broker/log/directory/free-space.ts'
import { PREALLOCATION_BYTES_MAX } from '../../../../src/lib/records/preallocation.ts'
import { FakeLogger, FakeMetrics } from '../../../support/fake-ports.ts'
import { quickDisk } from './log-fixture.ts'

const MIB = 1024 * 1024

async function volume(bytes: number, minFreeBytes: number, volumeWriters = 1) {
  const disk = quickDisk()
  await disk.makeDir('/data')
  disk.setCapacity(bytes)
  const logger = new FakeLogger()
  const metrics = new FakeMetrics()
  const space = new FreeSpace({ disk, dir: '/data', logger, metrics, minFreeBytes, volumeWriters })
  return { disk, logger, metrics, space }
}

describe('free space', () => {
  it('defaults to 5% of a small volume and 256 MiB of a large one', async () => {
    for (const [volumeBytes, limit] of [
      [100 * MIB, 5 * MIB],
      [5 * 1024 * MIB, 256 * MIB],
      [2 ** 45, 256 * MIB]
    ]) {
      const { space } = await volume(volumeBytes!, -1)
      await space.measure()
      space.recordWrite(volumeBytes! - limit!)
      expect(space.isFull, `${volumeBytes}`).to.equal(false)
      space.recordWrite(1)
      expect([space.isFull, space.admitAppend(1)], `${volumeBytes}`).to.deep.equal([true, true])
      expect(space.lowSpaceFault(1)!.message)
        .to.include(`${limit! - 1} bytes free`)
        .and.include(`${limit} bytes`)
        .and.include('log.min.free.bytes=-1')
      space.recordWrite(limit! / 2)
      expect(space.admitAppend(1)).to.equal(false)
    }
  })

  it('has no space for deleted topics before the volume counts as nearly full', async () => {
    const { space } = await volume(100 * 1024 * MIB, -1)
    await space.measure()
    space.recordWrite(89 * 1024 * MIB)
    expect(space.isLow).to.equal(false)
    space.recordWrite(900 * MIB)
    expect(space.isLow).to.equal(true)
  })

  it('uses only its share of a shared volume between two measurements', async () => {
    const { space } = await volume(100 * MIB, 20 * MIB, 4)
    await space.measure()
    space.recordWrite(20 * MIB)
    expect(space.isFull).to.equal(false)
    space.recordWrite(1)
    expect(space.isFull).to.equal(true)
  })

  it('rejects an append that would use the reserved space, and counts as full while it is retried', async () => {
    const { metrics, space } = await volume(MIB, 200_000)
    const required = 100_000 + 900_000 + PREALLOCATION_BYTES_MAX
    await space.measure()
    expect([space.admitAppend(800_000), space.isFull]).to.deep.equal([true, false])
    for (let seconds = 0; seconds < 10; seconds++) {
      expect(space.lowSpaceFault(900_000)!.message).to.include(`at least ${required} bytes`)
      await space.measure()
      expect(space.isFull).to.equal(true)
    }
    expect(metrics.gauges.get('weir_log_volume_min_free_bytes')).to.equal(required)
    for (let seconds = 0; seconds < 4; seconds++) {
      expect(space.lowSpaceFault(1)).to.not.equal(undefined)
      await space.measure()
    }
    expect(space.lowSpaceFault(1)).to.equal(undefined)
  })

  it('reports the free bytes and the threshold as metrics', async () => {
    const { metrics, space } = await volume(100 * MIB, 8 * MIB)
    await space.measure()
    expect([...metrics.gauges]).to.deep.equal([
      ['weir_log_volume_free_bytes', 100 * MIB],
      ['weir_log_volume_min_free_bytes', 8 * MIB]
    ])
  })

  it('accepts records until the disk is full when the threshold is 0', async () => {
    const { disk, space } = await volume(MIB, 0)
    await space.measure()
    space.recordWrite(MIB)
    expect([space.isFull, space.admitAppend(1), space.lowSpaceFault(1)]).to.deep.equal([false, true, undefined])
    await space.measure()
    expect(disk.view()).to.deep.equal([])
  })

  it('releases the reserve file when another program fills the disk, and re-creates it later', async () => {
    const { disk, logger, space } = await volume(100 * MIB, 8 * MIB)
    const reserve = () => disk.view().find(({ path }) => path === '/data/.reserve')?.size
    await space.measure()
    expect(reserve(), 'startup does not wait for the reserve file').to.equal(undefined)
    await space.measure()
    expect(reserve()).to.equal(MIB)
    disk.setCapacity(MIB)
    await space.measure()
    expect([reserve(), space.isFull]).to.deep.equal([undefined, true])
    await space.measure()
    expect(reserve()).to.equal(undefined)
    disk.setCapacity(100 * MIB)
    await space.measure()
    expect([reserve(), space.isFull]).to.deep.equal([MIB, false])
    expect(logger.texts('warn')).to.have.length(2)
  })

  it('assumes that a volume of unknown size has enough space', async () => {
    const { disk, space } = await volume(MIB, 8 * MIB)
    disk.failNext('space', /./, 'ENOSYS')
    await space.measure()
    expect(space.isFull).to.equal(false)
  })

  it('assumes the same of a volume that reports a size of 0', async () => {
    const { space } = await volume(0, 8 * MIB)
    await space.measure()
    space.recordWrite(1)
    expect(space.lowSpaceFault(1)).to.equal(undefined)
  })
})
