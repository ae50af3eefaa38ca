// Tests that removed log data reaches the quarantine at every crash point, and that the quarantine stays bounded.

import { expect } from 'chai'

import { FreeSpace } from '../../../../broker/log/directory/free-space.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { Quarantine, QUARANTINE_ENTRIES_MAX } from '../../../../broker/log/quarantine/quarantine.ts'
import { decodeManifest, entryName, type QuarantineKind } from '../../../../src/lib/storage/quarantine-format.ts'
import { ClusterClock } from '../../../../src/lib/time/cluster-clock.ts'
import type { MemoryDisk } from '../../../../src/testing/memory-disk.ts'
import { CrashingDisk, NEVER, type CrashPoint } from '../../../support/crashing-disk.ts'
import { clockOf } from '../../../support/fake-time.ts'
import { createDataDirFixture, createLogFixture, orders, outline, quickDisk, rawLog, readAll } from './log-fixture.ts'
import { batch, DIR } from './samples.ts'

const ROOT = '/data/quarantine'
const FILE = `${DIR}/00000000000000000000.log`
const SMALL = { segmentBytes: 2 * batch(0).length }
const ALL = '0-0@0 1-1@0 2-2@0 3-3@0 4-4@0'
const KIB = 1024
const YEAR_MS = 365 * 86_400_000
const OPTIONS = { quarantine: 'unclean election' }

const kept = (disk: MemoryDisk) => outline(rawLog(disk, ROOT))

function fill(log: PartitionLog): void {
  for (let count = 0; count < 5; count++) log.append(batch(0), 0)
}

describe('quarantine of a truncated log', () => {
  const removals: readonly (readonly [string, string, (log: PartitionLog) => Promise<void>])[] = [
    ['truncation', '1-1@0 2-2@0 3-3@0 4-4@0', (log) => log.truncation.truncateTo(1, OPTIONS)],
    ['clear', ALL, (log) => log.truncation.clearForRebuild(-1, -1, OPTIONS)],
    ['restart', ALL, (log) => log.truncation.truncateFullyAndStartAt(9, OPTIONS)]
  ]
  for (const [name, removed, remove] of removals) {
    it(`has the records of a ${name} before the log loses any, at every crash point`, async () => {
      const attempt = async (point: CrashPoint, crash: 'kill' | 'losePower') => {
        const disk = quickDisk()
        const crashing = new CrashingDisk(disk, point)
        const log = await (await createLogFixture({ disk: crashing }, disk)).open({}, SMALL)
        fill(log)
        await log.flusher.flushNow()
        const first = crashing.effects + 1
        await remove(log)
        disk[crash]()
        const recovered = await (await createLogFixture({}, disk)).open({}, SMALL)
        const isUnchanged = outline(await readAll(recovered)) === ALL
        if (!isUnchanged) expect(kept(disk), `${crash} at ${point.at}`).to.include(removed)
        return { first, last: crashing.effects, isUnchanged, disk }
      }
      const { first, last, isUnchanged, disk } = await attempt(NEVER, 'losePower')
      expect([isUnchanged, kept(disk)]).to.deep.equal([false, removed])
      for (let at = first; at <= last; at++) {
        for (const crash of ['kill', 'losePower'] as const) await attempt({ at, when: 'after' }, crash)
      }
    })
  }

  it('links whole segments, includes unwritten appends, and expires after a restart', async () => {
    const fixture = createDataDirFixture()
    const { disk, logger, metrics, time } = fixture
    let logs = await fixture.open()
    logs.enableJournal()
    const log = await logs.open(orders(SMALL))
    await time.advance(2_000)
    fill(log)
    const segment = '00000000000000000002.log'
    const identity = await disk.identityOf(`${DIR}/${segment}`)
    await log.truncation.truncateTo(1, OPTIONS)
    fill(log)
    const path = `${ROOT}/orders-0.${time.wallMs()}.committed`
    const described = { topic: 'orders', partition: 0, fromOffset: 1, toOffset: 5, reason: 'unclean election' }
    expect(kept(disk)).to.equal('1-1@0 2-2@0 3-3@0 4-4@0')
    expect(await disk.identityOf(`${path}/${segment}`)).to.equal(identity)
    expect(decodeManifest(Buffer.from(disk.copyOf(`${path}/manifest`)).toString())).to.include(described)
    expect(logger.lines.find(({ text }) => text === 'quarantined log data')?.fields).to.include({ ...described, path })
    await logs.close(1)

    logs = await fixture.open({ quarantineLimits: { retentionMs: 10_000, retentionBytes: -1 } })
    await logs.open(orders(SMALL))
    await time.advance(9_000)
    expect(metrics.gauges.get('weir_log_quarantine_bytes'))
      .to.equal(metrics.counts.get('weir_log_quarantined_bytes_total'))
      .and.be.above(0)
    await time.advance(2_000)
    expect([await disk.list(ROOT), metrics.gauges.get('weir_log_quarantine_bytes')]).to.deep.equal([[], 0])
    await logs.close(2)
  })

  it('leaves the log unchanged if the quarantine cannot be written', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, SMALL)
    fill(log)
    fixture.disk.failNext('sync', /quarantine/, 'EIO')
    await log.truncation.truncateTo(1, OPTIONS)
    expect([log.offline, outline(rawLog(fixture.disk)), kept(fixture.disk)]).to.deep.equal([true, ALL, ''])
  })
})

describe('quarantine', () => {
  function create() {
    const { disk, logger, metrics, time } = createDataDirFixture()
    const quarantineLimits = { retentionMs: 10_000, retentionBytes: -1 }
    const deps = { dir: '/data', disk, clock: time, logger, metrics, quarantineLimits, minFreeBytes: KIB }
    const space = new FreeSpace(deps)
    const quarantine = new Quarantine(deps, space)
    disk.put(FILE, new Uint8Array(12 * KIB).fill(7))
    const keep = async (...kinds: readonly QuarantineKind[]) => {
      for (const kind of kinds) await quarantine.keep({ kind, reason: 'test', ranges: [{ path: FILE, position: 0 }] })
    }
    const leaveFree = async (bytes: number) => {
      disk.setCapacity(disk.view().reduce((sum, { size }) => sum + size, bytes))
      await space.measure()
    }
    const copies = () => disk.view().filter(({ path }) => path.startsWith(ROOT) && path.endsWith('.log'))
    const kinds = () => copies().map(({ path }) => /\.(\w+)\//.exec(path)![1])
    const discarded = () => metrics.counts.get('weir_log_quarantine_discarded_bytes_total') ?? 0
    return { deps, discarded, disk, logger, time, quarantineLimits, space, quarantine, keep, leaveFree, copies, kinds }
  }

  it('frees space before the disk counts as full, and deletes committed records last', async () => {
    const { keep, kinds, leaveFree, quarantine, space } = create()
    await keep('committed', 'replaced', 'tail')
    for (const left of [['committed', 'replaced'], ['committed'], []]) {
      await leaveFree(1.5 * KIB)
      expect(space.isFull).to.equal(false)
      await quarantine.prune()
      expect(kinds()).to.have.members(left)
    }
  })

  it('deletes a tail to make room for committed records, but not the reverse', async () => {
    const { keep, kinds, leaveFree, logger } = create()
    await keep('committed', 'tail')
    await leaveFree(6 * KIB)
    await keep('committed', 'tail')
    expect(kinds()).to.deep.equal(['committed', 'committed'])
    expect(logger.lines.filter(({ text }) => text === 'no disk space to quarantine log data')).to.have.length(1)
  })

  it('counts the data that it skips or evicts, unless it has expired or another replica has it', async () => {
    const { discarded, keep, kinds, leaveFree, quarantine, time } = create()
    await keep('committed')
    await time.advance(11_000)
    await keep('committed', 'replaced')
    for (const bytes of [0, 0, 12 * KIB]) {
      await quarantine.prune()
      expect(discarded()).to.equal(bytes)
      await leaveFree(1.5 * KIB)
    }
    await keep('committed')
    expect([kinds(), discarded()]).to.deep.equal([[], 24 * KIB])
  })

  for (const errorMs of [-YEAR_MS, 0, YEAR_MS]) {
    it(`keeps an entry for its lifetime if recovery made it by a clock that was ${errorMs} ms off`, async () => {
      const { deps, disk, kinds, space, time } = create()
      const machine = clockOf({ monotonicMs: () => time.monotonicMs(), wallMs: () => time.wallMs() + errorMs })
      const clock = new ClusterClock(machine)
      const start = () => new Quarantine({ ...deps, clock }, space)
      await start().keep({ kind: 'committed', reason: 'test', files: [FILE] })
      const restarted = start()
      await restarted.prune()
      clock.follow({ agreed: true, timeMs: time.wallMs() })
      await restarted.prune()
      await time.advance(9_000)
      await start().prune()
      expect(kinds()).to.deep.equal(['committed'])
      await time.advance(2_000)
      await start().prune()
      expect(await disk.list(ROOT)).to.deep.equal([])
    })
  }

  it('keeps to log.quarantine.retention.bytes, deleting the oldest entry of a kind first', async () => {
    const { copies, keep, quarantine, quarantineLimits } = create()
    await keep('committed', 'committed', 'tail')
    const newest = copies().at(-1)
    quarantineLimits.retentionBytes = 12 * KIB
    await quarantine.prune()
    expect(copies()).to.deep.equal([newest])
  })

  it('limits the number of entries, and ignores other files', async () => {
    const { disk, keep, kinds, quarantine, time } = create()
    await keep('committed')
    await disk.makeDir(`${ROOT}/notes`)
    for (let index = 1; index <= QUARANTINE_ENTRIES_MAX + 1; index++) {
      await disk.makeDir(`${ROOT}/${entryName({ source: 'a-0', createdMs: time.wallMs() + index, kind: 'tail' })}`)
    }
    await quarantine.prune()
    expect(await disk.list(ROOT))
      .to.have.length(QUARANTINE_ENTRIES_MAX + 1)
      .and.include('notes')
    expect(kinds()).to.deep.equal(['committed'])
  })

  it('copies a file that cannot be linked, with zeros for an unreadable block', async () => {
    const { copies, disk, quarantine } = create()
    disk.failNext('rename', /orders/, 'EPERM')
    disk.failNext('read', /orders/, 'EIO')
    disk.failNext('read', /orders/, 'EIO')
    await quarantine.keep({ kind: 'committed', reason: 'test', files: [`${DIR}/missing`, FILE] })
    expect(disk.copyOf(copies()[0]!.path)).to.deep.equal(new Uint8Array(12 * KIB).fill(7, 4 * KIB))
  })

  it('does not fail its caller if the disk fills during a copy', async () => {
    const { discarded, disk, keep } = create()
    disk.setCapacity(13 * KIB)
    await keep('tail')
    expect(discarded()).to.equal(12 * KIB)
    expect(await disk.list(ROOT)).to.deep.equal([])
  })
})
