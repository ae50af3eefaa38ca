// Tests the log manager: data directory ownership, clean shutdowns, partition logs and their checkpointed offsets.

import { expect } from 'chai'

import type { LogManager } from '../../../../broker/log/log-manager.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { WeirError } from '../../../../src/lib/base/error-code.ts'
import { DiskError } from '../../../../src/lib/ports.ts'
import { failureOf } from '../../../support/failures.ts'
import { CrashingDisk, NEVER } from '../../../support/crashing-disk.ts'
import {
  CONFIG,
  createDataDirFixture,
  orders,
  outline,
  quickDisk,
  readAll,
  type DataDirFixture
} from './log-fixture.ts'
import { batch } from './samples.ts'

const OTHER_ID = 'fedcba9876543210fedcba9876543210'
/** The topic id of `orders` in the format that Kafka's tools use. */
const TOPIC_ID_TEXT = 'ASNFZ4mrze8BI0VniavN7w'
const MARK = '/data/.kafka_cleanshutdown'
const SUMMARIES = '/data/log-summaries'
const BATCH_BYTES = batch(0).length

function append(log: PartitionLog, count = 1, epoch = 0): void {
  for (let done = 0; done < count; done++) expect(log.append(batch(0), epoch).ok).to.equal(true)
}

function text({ disk }: DataDirFixture, path: string): string {
  return Buffer.from(disk.copyOf(path)).toString()
}

function put({ disk }: DataDirFixture, path: string, content: string): void {
  disk.put(path, new TextEncoder().encode(content))
}

/** Lists the top-level directories of the data directory. */
async function dirs({ disk }: DataDirFixture): Promise<string[]> {
  return (await disk.list('/data'))
    .filter((name) => /-\d+/.test(name))
    .map((name) => name.replace(/\.[0-9a-f]{32}/, '.ID'))
}

/** Simulates kill -9. Written data is kept and locks are released. */
function kill({ disk }: DataDirFixture): DataDirFixture {
  const next = quickDisk()
  for (const { path } of disk.view()) next.put(path, disk.copyOf(path))
  return createDataDirFixture(next)
}

describe('log manager, data directory', () => {
  it('can be locked by only one process at a time', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const error = await failureOf(fixture.open())
    expect(error).to.be.instanceOf(WeirError)
    expect(String(error)).to.match(/in use by another process/)
    await manager.close(undefined)
    await (await fixture.open()).close(undefined)
  })

  it('rejects another node id or cluster id, and releases the lock', async () => {
    const fixture = createDataDirFixture()
    const first = await fixture.open()
    const { directoryId } = first
    await first.close(1)
    for (const [more, name, message] of [
      [{ nodeId: 2 }, 'KAFKA_STORAGE_ERROR', /belongs to node.id 1, but this node is configured for node.id 2/],
      [{ clusterId: 'c2' }, 'INCONSISTENT_CLUSTER_ID', /belongs to cluster.id c1.*configured for c2/]
    ] as const) {
      const error = (await failureOf(fixture.open(more))) as WeirError
      expect(error.name).to.equal(name)
      expect(error.message).to.match(message)
    }
    const second = await fixture.open()
    expect([second.directoryId, second.previousBrokerEpoch], 'a rejected startup keeps the file').to.deep.equal([
      directoryId,
      1
    ])
  })

  it('rejects a corrupt identity file', async () => {
    for (const content of [
      '',
      'version=2\ncluster.id=c1\nnode.id=1\ndirectory.id=x\n',
      'garbage',
      'version=1\nnode.id=1\n'
    ]) {
      const fixture = createDataDirFixture()
      put(fixture, '/data/meta.properties', content)
      expect(String(await failureOf(fixture.open()))).to.match(/is not a valid version 1 identity file/)
    }
  })
})

describe('log manager, clean shutdown', () => {
  it('is recorded in a file that exists from shutdown until a log is opened again', async () => {
    const fixture = createDataDirFixture()
    const first = await fixture.open()
    expect(first.previousBrokerEpoch).to.equal(-1)
    append(await first.open(orders()), 3)
    await first.close(41)
    fixture.disk.losePower()
    expect(text(fixture, MARK)).to.equal('{"version":0,"brokerEpoch":41}')
    const unregistered = await fixture.open()
    await unregistered.checkpoint()
    await unregistered.close(undefined)
    const second = await fixture.open()
    expect(second.previousBrokerEpoch).to.equal(41)
    await second.open(orders())
    fixture.disk.losePower()
    const third = await fixture.open()
    expect(third.previousBrokerEpoch).to.equal(-1)
    expect((await third.open(orders())).logEndOffset).to.equal(3)
  })

  it('skips the recovery scan, unlike an unclean shutdown', async () => {
    for (const [brokerEpoch, corrupted] of [
      [41, 0],
      [undefined, 1]
    ] as const) {
      const fixture = createDataDirFixture()
      const manager = await fixture.open()
      append(await manager.open(orders()), 3)
      await manager.close(brokerEpoch)
      const path = '/data/orders-0/00000000000000000000.log'
      const bytes = fixture.disk.copyOf(path)
      bytes[BATCH_BYTES + 65]! ^= 1
      fixture.disk.put(path, bytes)
      const log = await (await fixture.open()).open(orders())
      expect([log.logEndOffset, log.corruptRanges.length]).to.deep.equal([3, corrupted])
    }
  })

  it('is not assumed when the clean-shutdown file is corrupt', async () => {
    for (const content of ['', '{}', '{"version":0,"brokerEpoch":-1}', '{"version":1,"brokerEpoch":4}']) {
      const fixture = createDataDirFixture()
      put(fixture, MARK, content)
      expect((await fixture.open()).previousBrokerEpoch).to.equal(-1)
    }
  })

  it('is not recorded if the broker never registered or has not recovered every log', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    append(await manager.open(orders()), 3)
    await manager.close(undefined)
    expect(await fixture.disk.exists(MARK)).to.equal(false)
    // Stop the broker before it opens any partition. The logs are still unrecovered, so this shutdown is not clean.
    const early = await fixture.open()
    await early.close(42)
    expect(await fixture.disk.exists(MARK)).to.equal(false)
    const whole = await fixture.open()
    await whole.open(orders())
    await whole.close(43)
    const clean = await fixture.open()
    // The log manager does not open the log before it shuts down again, so the log still counts as cleanly closed.
    await clean.close(44)
    expect((await fixture.open()).previousBrokerEpoch).to.equal(44)
  })

  it('is not recorded when a log failed to open or close', async () => {
    const prepared = async () => {
      const fixture = createDataDirFixture()
      const manager = await fixture.open()
      append(await manager.open(orders()), 3)
      await manager.close(1)
      await fixture.disk.remove(SUMMARIES)
      return fixture
    }
    const unopened = await prepared()
    const manager = await unopened.open()
    unopened.disk.failNext('open', /timeindex$/, 'EIO')
    expect(await failureOf(manager.open(orders()))).to.be.instanceOf(DiskError)
    await manager.close(2)
    expect(await unopened.disk.exists(MARK)).to.equal(false)

    const unclosed = await prepared()
    const second = await unclosed.open()
    append(await second.open(orders()))
    unclosed.disk.failNext('sync', /\.log$/, 'EIO')
    await second.close(2)
    expect(await unclosed.disk.exists(MARK)).to.equal(false)
    expect((await unclosed.open()).previousBrokerEpoch).to.equal(-1)

    const retried = await prepared()
    const third = await retried.open()
    retried.disk.failNext('open', /timeindex$/, 'EIO')
    await failureOf(third.open(orders()))
    expect((await third.open({ ...orders() })).logEndOffset, 'tried again').to.equal(3)
    await third.close(2)
    expect((await retried.open()).previousBrokerEpoch).to.equal(2)
  })

  it('is not recorded when the checkpoints cannot be written, but the lock is released', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    append(await manager.open(orders()), 3)
    fixture.disk.failNext('rename', /recovery-point/, 'ENOSPC')
    await manager.close(9)
    expect(fixture.logger.texts('error')).to.have.length(1)
    const next = await fixture.open()
    expect(next.previousBrokerEpoch).to.equal(-1)
    expect((await next.open(orders())).logEndOffset).to.equal(3)
  })
})

describe('log manager, partitions', () => {
  it('detects deleted directories immediately and deleted segments soon after, and re-creates only the lost logs', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const logs = await Promise.all([0, 1, 2].map((partition) => manager.open(orders({}, undefined, partition))))
    for (const log of logs) append(log, 3)
    const file = (await fixture.disk.list('/data/orders-1')).find((name) => name.endsWith('.log'))
    await fixture.disk.remove('/data/orders-0')
    await fixture.time.advance(1_100)
    expect(logs.map(({ isLost }) => isLost)).to.deep.equal([true, false, false])
    await fixture.disk.remove(`/data/orders-1/${file}`)
    await fixture.time.advance(11_000)
    expect(logs.map(({ offline }) => offline)).to.deep.equal([true, true, false])
    const again = await Promise.all([0, 1, 2].map((partition) => manager.open(orders({}, undefined, partition))))
    expect(again.map(({ logEndOffset }) => logEndOffset)).to.deep.equal([0, 0, 3])
    for (const log of again) append(log, 2)
    await manager.close(1)
    const next = await fixture.open()
    expect(next.previousBrokerEpoch).to.equal(1)
    expect((await next.open(orders())).logEndOffset).to.equal(2)
  })

  it('opens a single log for concurrent requests for the same partition', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const [one, two, other] = await Promise.all([
      manager.open(orders()),
      manager.open(orders()),
      manager.open(orders({}, undefined, 1))
    ])
    expect(one).to.equal(two)
    expect(one).not.to.equal(other)
    expect(await manager.open(orders())).to.equal(one)
    expect(text(fixture, '/data/orders-0/partition.metadata')).to.equal(`version: 0\ntopic_id: ${TOPIC_ID_TEXT}\n`)
  })

  it('waits for pending opens on close and rejects later ones', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const opening = manager.open(orders())
    await Promise.resolve()
    await Promise.resolve()
    await manager.close(3)
    const log = await opening
    expect(log.append(batch(0), 0).ok).to.equal(false)
    expect(await log.close(), 'the log was already closed cleanly').to.equal(true)
    expect(await fixture.disk.exists(MARK)).to.equal(true)
    expect(await failureOf(manager.open(orders({}, undefined, 1)))).to.be.instanceOf(DiskError)
    expect(fixture.time.pending).to.equal(0)
  })

  it('deletes the files of a deleted partition and lets pending operations finish', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const log = await manager.open(orders({ flushMode: 'sync' }))
    append(log, 5)
    const deleting = manager.delete(orders())
    expect(log.append(batch(0), 0).ok).to.equal(true)
    await deleting
    await manager.delete(orders())
    await manager.delete(orders({}, OTHER_ID, 7))
    expect(await dirs(fixture)).to.deep.equal([])
    expect(log.append(batch(0), 0).ok).to.equal(false)
    await fixture.time.settle()
    expect([fixture.metrics.offline, log.offline]).to.deep.equal([0, false])
    await manager.checkpoint()
    expect(text(fixture, '/data/recovery-point-offset-checkpoint')).to.equal('0\n0\n')
  })

  it('leaves a log either intact or deleted at the next startup after a crash at any point of a deletion', async () => {
    const startOn = async (at: number) => {
      const fixture = createDataDirFixture()
      let deleting = false
      const crashing = new CrashingDisk(fixture.disk, { ...NEVER, at })
      try {
        const manager = await fixture.open({ disk: crashing })
        append(await manager.open(orders()), 3)
        await manager.checkpoint()
        deleting = true
        await manager.delete(orders())
      } catch (error) {
        if (!(error instanceof DiskError)) throw error
      }
      await crashing.releaseLocks()
      return { fixture, deleting, effects: crashing.effects }
    }
    const { effects } = await startOn(-1)
    let deaths = 0
    for (let at = effects; at > 0; at--) {
      const { fixture, deleting } = await startOn(at)
      if (!deleting) break
      deaths++
      fixture.disk.losePower()
      const manager = await fixture.open()
      await manager.setAsideStrays(() => true)
      expect(await dirs(fixture), `effect ${at}`).to.be.deep.oneOf([[], ['orders-0']])
      expect((await manager.open(orders({}, OTHER_ID))).logEndOffset, `effect ${at}`).to.equal(0)
    }
    expect(deaths).to.equal(3)
  })

  it('starts a re-created topic without any state from the old topic', async () => {
    const remains: readonly (readonly [string, (manager: LogManager) => Promise<void>])[] = [
      ['deleted', (manager) => manager.delete(orders())],
      ['deleted while the broker was down', (manager) => manager.close(3)],
      ['deleted after a kill', () => Promise.resolve()]
    ]
    for (const [what, end] of remains) {
      const first = createDataDirFixture()
      const manager = await first.open()
      const log = await manager.open(orders())
      append(log, 9)
      await log.flusher.flushNow()
      log.setHighWatermark(8)
      log.retention.deleteRecordsBefore(7)
      await manager.checkpoint()
      await end(manager)
      const fixture = kill(first)
      const next = await fixture.open()
      const anew = await next.open(orders({ segmentBytes: BATCH_BYTES }, OTHER_ID))
      expect([anew.logStartOffset, anew.logEndOffset, anew.highWatermark, anew.epochs.latestEpoch], what).to.deep.equal(
        [0, 0, 0, -1]
      )
      // The old log may have left a checkpoint. At the next startup, that checkpoint must not cause the new log to drop
      // records or to treat unsynced records as durable.
      append(anew, 4)
      const crashed = kill(fixture)
      const found = await (await crashed.open()).open(orders({}, OTHER_ID))
      expect([found.logStartOffset, found.logEndOffset, crashed.metrics.lost], what).to.deep.equal([0, 4, 0])
      expect(await dirs(crashed), what).to.deep.equal(
        what === 'deleted' ? ['orders-0'] : ['orders-0', 'orders-0.ID-stray']
      )
    }
  })

  it('starts a topic re-created within the same process without any old state', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const log = await manager.open(orders())
    append(log, 9)
    await log.flusher.flushNow()
    await manager.checkpoint()
    await manager.delete(orders())
    append(await manager.open(orders({ segmentBytes: BATCH_BYTES }, OTHER_ID)), 4)
    const crashed = kill(fixture)
    expect(text(crashed, '/data/recovery-point-offset-checkpoint')).to.equal('0\n0\n')
    expect((await (await crashed.open()).open(orders({}, OTHER_ID))).logEndOffset).to.equal(4)
    expect(crashed.metrics.lost).to.equal(0)
  })

  it('reads the hex ids of format version 1', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    append(await manager.open(orders()), 5)
    await manager.close(3)
    const { directoryId } = manager
    expect(directoryId).to.match(/^[0-9a-f]{32}$/)
    const inBase64 = Buffer.from(directoryId, 'hex').toString('base64url')
    const properties = text(fixture, '/data/meta.properties')
    expect(properties).to.contain(`\ndirectory.id=${inBase64}\n`)
    put(fixture, '/data/meta.properties', properties.replace(inBase64, directoryId))
    put(fixture, '/data/orders-0/partition.metadata', `version: 0\ntopic_id: ${orders().topicId}\n`)
    const next = await fixture.open()
    expect(next.directoryId).to.equal(directoryId)
    expect((await next.open(orders())).logEndOffset).to.equal(5)
    expect(fixture.logger.lines.filter(({ level }) => level !== 'info')).to.deep.equal([])
  })

  it('adopts a log whose partition.metadata is missing or corrupt, and logs an error', async () => {
    for (const content of [
      undefined,
      '',
      'garbage',
      `version: 1\ntopic_id: ${OTHER_ID}\n`,
      'version: 0\ntopic_id: x\n'
    ]) {
      const first = createDataDirFixture()
      const manager = await first.open()
      const log = await manager.open(orders({ segmentBytes: 3 * BATCH_BYTES }))
      append(log, 5)
      log.setHighWatermark(4)
      await manager.close(3)
      const fixture = kill(first)
      await fixture.disk.remove(SUMMARIES)
      const path = '/data/orders-0/partition.metadata'
      if (content === undefined) await fixture.disk.remove(path)
      else put(fixture, path, content)
      const found = await (await fixture.open()).open(orders())
      expect([outline(await readAll(found)), found.highWatermark]).to.deep.equal(['0-0@0 1-1@0 2-2@0 3-3@0 4-4@0', 4])
      expect(fixture.logger.texts('error')).to.deep.equal([
        'partition.metadata is missing or corrupt; the broker assumes that the log belongs to this topic'
      ])
      expect(text(fixture, path)).to.equal(`version: 0\ntopic_id: ${TOPIC_ID_TEXT}\n`)
    }
  })

  it('sets aside a directory with another topic id, keeping its content', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    append(await manager.open(orders()), 5)
    await manager.close(3)
    const next = await fixture.open()
    await next.open(orders({}, OTHER_ID))
    expect(await dirs(fixture)).to.deep.equal(['orders-0', 'orders-0.ID-stray'])
    const warning = fixture.logger.lines.find(({ level }) => level === 'warn')
    expect(warning?.fields).to.deep.include({ name: 'orders-0', owner: orders().topicId })
    const kept = fixture.disk.view().find(({ path }) => path.includes('stray') && path.endsWith('.log'))
    expect(kept?.size).to.equal(5 * BATCH_BYTES)
  })

  it('recovers from a crash at any point while creating a partition', async () => {
    const startOn = async (at: number) => {
      const disk = quickDisk()
      const fixture = createDataDirFixture(disk)
      const crashing = new CrashingDisk(disk, { ...NEVER, at })
      try {
        const log = await (await fixture.open({ disk: crashing })).open(orders())
        log.append(batch(0), 0)
        log.append(batch(0), 0)
      } catch (error) {
        if (!(error instanceof DiskError)) throw error
      }
      await crashing.releaseLocks()
      return { fixture, effects: crashing.effects }
    }
    const { effects } = await startOn(-1)
    for (let at = 1; at <= effects; at++) {
      for (const crash of ['kill', 'power loss']) {
        const { fixture } = await startOn(at)
        if (crash === 'power loss') fixture.disk.losePower()
        fixture.logger.lines.length = 0
        const log = await (await fixture.open()).open(orders())
        expect(log.logEndOffset, `${crash} before effect ${at}`).to.be.at.most(crash === 'kill' ? 2 : 0)
        expect(
          fixture.logger.lines.filter(({ level }) => level === 'error'),
          `effect ${at}`
        ).to.deep.equal([])
        expect(await dirs(fixture)).to.deep.equal(['orders-0'])
        append(log)
        await log.flusher.flushNow()
        fixture.disk.losePower()
        expect((await (await fixture.open()).open(orders())).logEndOffset).to.equal(log.logEndOffset)
      }
    }
  })
})

describe('log manager, strays and checkpoints', () => {
  it('opens its logs even if the directory of a deleted partition cannot be removed', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    append(await manager.open(orders()), 2)
    await manager.close(3)
    put(fixture, `/data/gone-1.${OTHER_ID}-delete/file`, 'x')
    const remove = fixture.disk.remove.bind(fixture.disk)
    fixture.disk.remove = (path) =>
      path.endsWith('-delete') ? Promise.reject(new DiskError('EACCES', path, 'remove')) : remove(path)
    const log = await (await fixture.open()).open(orders())
    expect(log.logEndOffset).to.equal(2)
    fixture.disk.losePower()
    expect(await fixture.disk.exists(MARK)).to.equal(false)
  })

  it('sets aside unexpected partitions and leaves all other entries alone', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    for (const partition of [0, 1, 2]) append(await manager.open(orders({}, undefined, partition)), 2)
    await manager.checkpoint()
    await manager.close(3)
    for (const dir of ['lost+found', `old-1.${OTHER_ID}-stray`]) put(fixture, `/data/${dir}/file`, 'x')
    put(fixture, `/data/gone-1.${OTHER_ID}-delete/file`, 'x')
    const next = await fixture.open()
    await next.open(orders())
    await next.setAsideStrays((topic, partition) => topic === 'orders' && partition < 2)
    fixture.disk.losePower()
    expect(await dirs(fixture)).to.deep.equal(['old-1.ID-stray', 'orders-0', 'orders-1', 'orders-2.ID-stray'])
    expect(await fixture.disk.exists('/data/lost+found/file')).to.equal(true)
    const again = await fixture.open()
    await again.open(orders())
    await again.checkpoint()
    expect(text(fixture, '/data/recovery-point-offset-checkpoint'), 'stray partitions are not listed').to.equal(
      '0\n3\norders 0 2\norders 1 2\norders 2 2\n'
    )
    await again.setAsideStrays((topic, partition) => topic === 'orders' && partition < 2)
    await again.checkpoint()
    expect(text(fixture, '/data/recovery-point-offset-checkpoint')).to.equal('0\n2\norders 0 2\norders 1 2\n')
  })

  it('keeps the checkpointed offsets of logs that are not open yet', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    for (const partition of [0, 1]) {
      const log = await manager.open(orders({}, undefined, partition))
      append(log, 5)
      log.setHighWatermark(4)
      log.retention.deleteRecordsBefore(partition + 1)
    }
    await manager.close(3)
    const next = await fixture.open()
    const log = await next.open(orders({}, undefined, 1))
    append(log, 1)
    await log.flusher.flushNow()
    await next.checkpoint()
    expect(text(fixture, '/data/recovery-point-offset-checkpoint')).to.equal('0\n2\norders 0 5\norders 1 6\n')
    expect(text(fixture, '/data/log-start-offset-checkpoint')).to.equal(`0\n4\n${'orders 0 1\norders 1 2\n'.repeat(2)}`)
    expect(text(fixture, '/data/replication-offset-checkpoint')).to.equal('0\n2\norders 0 4\norders 1 4\n')
    fixture.disk.losePower()
    const last = await (await fixture.open()).open(orders())
    expect([last.logStartOffset, last.highWatermark, last.logEndOffset]).to.deep.equal([1, 4, 5])
  })

  it('does not open a new log until the name of its directory is durable, even on a retry', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    await manager.open(orders({}, undefined, 1))
    for (const attempt of ['first attempt', 'retry']) {
      fixture.disk.failNext('syncDir', /^\/data$/, 'EIO')
      expect(await failureOf(manager.open(orders())), attempt).to.be.instanceOf(DiskError)
    }
    append(await manager.open(orders()))
    await manager.close(1)
  })

  it('keeps the checkpointed offsets of a log that failed to open', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const log = await manager.open(orders())
    append(log, 5)
    log.setHighWatermark(4)
    log.retention.deleteRecordsBefore(2)
    await manager.close(3)
    await fixture.disk.remove(SUMMARIES)
    const next = await fixture.open()
    fixture.disk.failNext('list', /orders-0/, 'EIO')
    expect(await failureOf(next.open(orders()))).to.be.instanceOf(DiskError)
    await next.checkpoint()
    const again = await next.open(orders())
    expect([again.logStartOffset, again.highWatermark, again.logEndOffset]).to.deep.equal([2, 4, 5])
  })

  it('rescans the logs without losing records when a checkpoint file is corrupt', async () => {
    for (const file of [
      'recovery-point-offset-checkpoint',
      'log-start-offset-checkpoint',
      'replication-offset-checkpoint'
    ]) {
      for (const content of ['', 'garbage', '0\n9\norders 0 3\n', '0\n1\norders 0 -3\n', '\u0000\u0000\u0000']) {
        const first = createDataDirFixture()
        const manager = await first.open()
        append(await manager.open(orders()), 5)
        await manager.checkpoint()
        const fixture = kill(first)
        put(fixture, `/data/${file}`, content)
        const log = await (await fixture.open()).open(orders())
        expect(log.logEndOffset).to.equal(5)
        expect(fixture.logger.texts('error')).to.deep.equal([
          'ignoring corrupt checkpoint file, logs will be scanned from the start'
        ])
      }
    }
  })

  it('treats an unreadable checkpoint file as corrupt', async () => {
    const first = createDataDirFixture()
    const manager = await first.open()
    append(await manager.open(orders()), 5)
    await manager.checkpoint()
    const fixture = kill(first)
    for (let attempt = 0; attempt < 3; attempt++) fixture.disk.failNext('read', /recovery-point/, 'EIO')
    expect((await (await fixture.open()).open(orders())).logEndOffset).to.equal(5)
    expect(fixture.logger.texts('error').join()).to.include('ignoring corrupt checkpoint file')
  })

  it('writes checkpoints periodically, but only when an offset has changed', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const log = await manager.open(orders({ flushMode: 'sync' }))
    append(log, 3)
    await fixture.time.advance(10_000)
    expect(text(fixture, '/data/recovery-point-offset-checkpoint')).to.equal('0\n1\norders 0 3\n')
    fixture.disk.failNext('sync', /checkpoint/, 'EIO')
    await fixture.time.advance(10_000)
    expect(fixture.logger.texts('error'), 'nothing to write').to.deep.equal([])
    append(log, 1)
    await fixture.time.advance(10_000)
    expect(fixture.logger.texts('error')).to.deep.equal(['checkpoint failed'])
    await fixture.time.advance(10_000)
    expect(text(fixture, '/data/recovery-point-offset-checkpoint')).to.equal('0\n1\norders 0 4\n')
    await manager.close(undefined)
    expect(fixture.time.pending).to.equal(0)
  })

  it('shares one checkpoint write among logs that are truncated concurrently', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const logs = await Promise.all(
      [0, 1, 2, 3, 4, 5].map((partition) => manager.open(orders({}, undefined, partition)))
    )
    for (const log of logs) {
      append(log, 4)
      await log.flusher.flushNow()
    }
    await manager.checkpoint()
    const busy = await manager.open(orders({}, undefined, 6))
    let writes = 0
    const rename = fixture.disk.rename.bind(fixture.disk)
    fixture.disk.rename = async (from, to) => {
      if (to.includes('recovery-point')) {
        writes++
        append(busy)
        await busy.flusher.flushNow()
      }
      await rename(from, to)
    }
    await Promise.all(logs.map((log) => log.truncation.truncateTo(2)))
    expect(writes).to.be.within(1, 2)
    expect(text(fixture, '/data/recovery-point-offset-checkpoint').match(/ 2\n/g)?.length).to.equal(6)
    for (const log of logs) append(log, 2)
    await Promise.all(logs.map((log) => log.truncation.truncateTo(3)))
    expect(writes, 'no durable record was truncated').to.be.within(1, 2)
  })

  it('makes a truncation also wait for a higher recovery point that is still being written', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const log = await manager.open(orders())
    append(log, 2)
    await manager.checkpoint()
    append(log, 2)
    await log.flusher.flushNow()
    let cutting: Promise<void> | undefined
    const rename = fixture.disk.rename.bind(fixture.disk)
    fixture.disk.rename = async (from, to) => {
      if (to.includes('recovery-point')) {
        cutting ??= log.truncation.truncateTo(3)
        await fixture.time.settle()
      }
      await rename(from, to)
    }
    await Promise.all([manager.checkpoint(), fixture.time.settle().then(() => cutting)])
    expect(text(fixture, '/data/recovery-point-offset-checkpoint')).to.equal('0\n1\norders 0 3\n')
  })

  it('runs retention periodically', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const log = await manager.open({ ...orders(), config: { ...CONFIG, segmentBytes: BATCH_BYTES, retentionBytes: 0 } })
    append(log, 4)
    log.setHighWatermark(3)
    await fixture.time.advance(30_000)
    expect(log.logStartOffset).to.equal(3)
    await manager.close(undefined)
  })
})
