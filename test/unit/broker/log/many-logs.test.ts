// Tests that the cost of startup and periodic tasks depends on log activity, not on the number or size of the logs.

import { expect } from 'chai'
import { dirname } from 'node:path'

import type { Disk, DiskFile } from '../../../../src/lib/ports.ts'
import { buildControlBatch } from '../../../../src/lib/records/builder.ts'
import { RECOVERY_POINTS_FILE } from '../../../../src/lib/storage/file-names.ts'
import { readSmallFile } from '../../../../src/lib/storage/small-file.ts'
import { createDataDirFixture, orders, outline, readAll, TOPIC_ID, type DataDirFixture } from './log-fixture.ts'
import { batch, DIR } from './samples.ts'

const PRODUCED = { producerId: 9, producerEpoch: 0, baseSequence: 0 }
const SMALL = { segmentBytes: 2 * batch(0).length }

/** Records the paths accessed within partition directories, and the number of bytes read from them. */
function watched({ disk }: DataDirFixture) {
  const seen = { paths: [] as string[], bytes: 0 }
  const counted = (file: DiskFile): DiskFile => ({
    ...file,
    read: (into, at) => {
      seen.bytes += into.length
      return file.read(into, at)
    },
    readNow: (into, at) => {
      seen.bytes += into.length
      return file.readNow(into, at)
    }
  })
  const port = new Proxy<Disk>(disk, {
    get:
      (_disk, name: keyof Disk) =>
      (path = '', ...rest: unknown[]) => {
        if (path.includes('orders-')) seen.paths.push(path)
        return name === 'openNow'
          ? counted(disk.openNow(path))
          : ((disk as Disk)[name] as (...all: unknown[]) => unknown)(path, ...rest)
      }
  })
  return { seen, disk: port }
}

async function stopped(logs = 1): Promise<DataDirFixture> {
  const fixture = createDataDirFixture()
  const manager = await fixture.open()
  for (let partition = 0; partition < logs; partition++) {
    const log = await manager.open(orders(SMALL, TOPIC_ID, partition))
    for (const epoch of [1, 2, 3]) log.append(batch(0, epoch === 3 ? PRODUCED : {}), epoch)
    log.setHighWatermark(3)
  }
  await manager.close(1)
  return fixture
}

describe('startup after a clean shutdown', () => {
  it('accesses no partition directory, and neither does the next shutdown', async () => {
    const fixture = await stopped()
    const { disk, seen } = watched(fixture)
    const manager = await fixture.open({ disk })
    const log = await manager.open(orders(SMALL))
    log.beginEpoch(4)
    expect([log.logEndOffset, log.highWatermark, log.epochs.epochAt(1), log.segments.all.length]).to.deep.equal([
      3, 3, 2, 2
    ])
    expect(log.append(batch(0, PRODUCED), 4), 'a retry').to.have.nested.property('value.baseOffset', 2)
    await manager.close(2)
    expect(seen.paths).to.deep.equal([])
    expect(outline(await readAll(await (await fixture.open()).open(orders())))).to.equal('0-0@1 1-1@2 2-2@3')
  })

  it('holds the last stable offset at a transaction whose marker is not replicated', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const log = await manager.open(orders())
    log.append(batch(0, { ...PRODUCED, transactional: true }), 0)
    log.append(buildControlBatch({ ...PRODUCED, type: 'COMMIT', coordinatorEpoch: 0, timestamp: 1 }), 0)
    log.setHighWatermark(1)
    await manager.close(1)
    expect((await (await fixture.open()).open(orders())).lastStableOffset).to.equal(0)
  })

  it('reads the directories when the summaries are corrupt or from an earlier shutdown', async () => {
    for (const reason of ['checksum mismatch', 'the file was written in broker epoch 1, expected 2']) {
      const fixture = await stopped()
      const old = fixture.disk.copyOf('/data/log-summaries')
      const manager = await fixture.open()
      ;(await manager.open(orders())).append(batch(0), 4)
      await manager.close(2)
      fixture.disk.put('/data/log-summaries', reason.includes('checksum') ? old.subarray(0, -1) : old)
      expect((await (await fixture.open()).open(orders())).logEndOffset).to.equal(4)
      expect(fixture.logger.lines.at(-1)?.fields).to.include({ reason })
    }
  })

  it('recovers a log whose files changed while the broker was stopped, and keeps its records', async () => {
    for (const [gone, left] of [
      ['0.log', '2-2@3'],
      ['0.index', '0-0@1 1-1@2 2-2@3']
    ]) {
      const fixture = await stopped()
      await fixture.disk.remove(`${DIR}/0000000000000000000${gone}`)
      const manager = await fixture.open()
      const log = await manager.open(orders())
      await fixture.time.advance(1_000)
      expect([log.offline, log.isLost]).to.deep.equal([true, false])
      const again = await manager.open(orders())
      expect([again.logStartOffset, outline(await readAll(again, again.corruptRanges[0]?.to.offset))]).to.deep.equal([
        0,
        left
      ])
    }
  })

  it('reports data loss and starts an empty log when a directory is deleted before its first use', async () => {
    const fixture = await stopped()
    const manager = await fixture.open()
    const log = await manager.open(orders())
    await fixture.disk.remove(DIR)
    expect(log.append(batch(0), 4).ok).to.equal(false)
    expect([(await manager.open(orders())).logEndOffset, fixture.metrics.lost]).to.deep.equal([0, 1])
  })
})

describe('startup after a crash', () => {
  it('reads little data before the recovery point and restores the producer state', async () => {
    const fixture = createDataDirFixture()
    const of = orders({ segmentBytes: 2 ** 30, flushMode: 'sync' })
    const manager = await fixture.open()
    const log = await manager.open(of)
    log.append(batch(0, PRODUCED), 0)
    for (let count = 0; count < 2_000; count++) log.append(batch(0, { valueBytes: 10_000, timestamp: 2000 + count }), 0)
    await manager.checkpoint()
    log.append(batch(0), 1)
    await log.flusher.flushNow()
    fixture.disk.losePower()
    const { disk, seen } = watched(fixture)
    const again = await (await fixture.open({ disk })).open(of)
    expect(seen.bytes).to.be.within(1, log.sizeBytes / 20)
    expect([again.logEndOffset, again.epochs.latestEpoch, again.producers.find(9)?.epoch]).to.deep.equal([2_002, 1, 0])
    expect((await again.timestamps.offsetOfMaxTimestamp())?.offset).to.equal(2_000)
  })
})

describe('idle logs', () => {
  it('cause only a few file checks per second regardless of their number, and still expire', async () => {
    const fixture = await stopped(100)
    const { disk, seen } = watched(fixture)
    const manager = await fixture.open({ disk })
    const retentionMs = fixture.time.wallMs() + 100_000
    const logs = await Promise.all(
      Array.from({ length: 100 }, (_, partition) => manager.open(orders({ retentionMs }, TOPIC_ID, partition)))
    )
    await fixture.time.advance(40_000)
    seen.paths.length = 0
    await fixture.time.advance(30_000)
    expect(seen.paths).to.have.length(30 * 8)
    expect(logs.filter(({ logStartOffset }) => logStartOffset > 0)).to.have.length(0)
    await fixture.time.advance(60_000)
    expect(logs.filter(({ logStartOffset }) => logStartOffset === 3)).to.have.length(100)
  })
})

describe('empty log', () => {
  const indexes = async ({ disk }: DataDirFixture) => (await disk.list(DIR)).filter((name) => name.endsWith('index'))

  for (const stop of ['none', 'clean', 'power loss']) {
    it(`creates its indexes with the first batch (preceding shutdown: ${stop})`, async () => {
      const fixture = createDataDirFixture()
      let manager = await fixture.open()
      await manager.open(orders())
      if (stop === 'clean') await manager.close(1)
      if (stop === 'power loss') fixture.disk.losePower()
      if (stop !== 'none') manager = await fixture.open()
      const log = await manager.open(orders())
      await fixture.time.advance(2_000)
      expect(await indexes(fixture)).to.deep.equal([])
      expect(log.append(batch(0), 0).ok).to.equal(true)
      await manager.close(2)
      fixture.disk.losePower()
      expect(await indexes(fixture)).to.have.length(2)
      expect(outline(await readAll(await (await fixture.open()).open(orders())))).to.equal('0-0@0')
    })
  }

  it('is not listed in any checkpoint, so that creating topics does not rewrite the checkpoint files', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const [, used] = await Promise.all([0, 1].map((partition) => manager.open(orders({}, TOPIC_ID, partition))))
    used!.append(batch(0), 0)
    await used!.flusher.flushNow()
    await manager.checkpoint()
    expect(await readSmallFile(fixture.disk, `${dirname(DIR)}/${RECOVERY_POINTS_FILE}`)).to.equal('0\n1\norders 1 1\n')
  })

  it('uses existing index files that an earlier release created', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    await manager.open(orders())
    await manager.close(1)
    for (const suffix of ['index', 'timeindex'])
      fixture.disk.put(`${DIR}/${'0'.repeat(20)}.${suffix}`, new Uint8Array(0))
    const log = await (await fixture.open()).open(orders())
    expect(log.append(batch(0), 0).ok).to.equal(true)
  })
})
