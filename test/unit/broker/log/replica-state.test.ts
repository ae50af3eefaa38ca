// Tests the replica state: the classification of logs, the migration from the offset files, and repairs at run time.

import { expect } from 'chai'

import { VotersFile } from '../../../../broker/wiring/voters-file.ts'
import { clearMarkerName } from '../../../../src/lib/storage/file-names.ts'
import { decodeReplicaState, type ReplicaState } from '../../../../src/lib/storage/replica-state.ts'
import { failureOf } from '../../../support/failures.ts'
import { abortedTransaction, Broker, createHistory, observe, STOPS, type Files } from './faulty-directory.ts'
import { orders, TOPIC_ID } from './log-fixture.ts'
import { batch } from './samples.ts'

const LOG_STARTS = '/data/log-start-offset-checkpoint'
const OTHER_ID = 'fedcba9876543210fedcba9876543210'
const INTACT = ['intact', 'intact', 'intact']
const UNCERTAIN = ['uncertain', 'uncertain', 'uncertain']

function without(files: Files, pattern: RegExp): Map<string, Uint8Array> {
  return new Map([...files].filter(([path]) => !pattern.test(path)))
}

function edit(files: Files, path: string, from: string | RegExp, to: string): Files {
  const text = Buffer.from(files.get(path)!).toString()
  expect(text.replace(from, to)).to.not.equal(text)
  return new Map(files).set(path, new TextEncoder().encode(text.replace(from, to)))
}

function observeAll(broker: Broker) {
  return broker.wait(Promise.all(broker.logs.map(observe)))
}

describe('log integrity', () => {
  it('is uncertain for a log without a trace, but not after a restart', async () => {
    const broker = await Broker.boot()
    expect(broker.conditions).to.deep.equal(UNCERTAIN)
    expect((await Broker.boot(await broker.stop('clean stop'))).conditions).to.deep.equal(INTACT)
  })

  it('is intact after a torn write', async () => {
    const { broker } = await createHistory()
    await broker.append(1, 2, batch(0, { valueBytes: 70_000 }))
    const files = await broker.stop('kill')
    const path = '/data/orders-1/00000000000000000000.log'
    const next = await Broker.boot(files.set(path, files.get(path)!.subarray(0, 100_000)))
    expect([next.logs[1]!.logEndOffset, ...next.conditions]).to.deep.equal([4, ...INTACT])
  })

  for (const stop of STOPS) {
    it(`is incomplete until it is reset if the directory is gone after a ${stop}`, async () => {
      let { broker } = await createHistory()
      broker = await Broker.boot(without(await broker.stop(stop), /orders-0\//))
      expect(broker.logs[1]!.integrity.wasClosedCleanly).to.equal(stop === 'clean stop')
      broker = await Broker.boot(await broker.stop(stop, 10))
      const { integrity, logStartOffset } = broker.logs[0]!
      expect([logStartOffset, integrity.lostEnd]).to.deep.equal([8, 20])
      expect(broker.conditions).to.deep.equal(['incomplete', 'intact', 'intact'])
      integrity.reset()
      await broker.fixture.time.settle()
      expect((await Broker.boot(await broker.stop(stop, 11))).conditions).to.deep.equal(INTACT)
    })
  }

  const REMOVED = { topic: 'orders', partition: 0, topicId: TOPIC_ID }
  for (const [how, remove] of Object.entries({
    deleted: ({ manager }: Broker) => manager.delete(REMOVED),
    'set aside with its records': ({ manager }: Broker) => manager.delete(REMOVED, true),
    'set aside as a stray': async (broker: Broker) => {
      await broker.manager.close(undefined)
      broker.manager = await broker.fixture.open()
      await broker.manager.setAsideStrays((_topic, partition) => partition !== 0)
    }
  })) {
    it(`is not incomplete if a replica returns after a crash while it was being ${how}`, async () => {
      const { broker } = await createHistory()
      await broker.commit()
      const [whole] = await observeAll(broker)
      const crashes: Files[] = []
      const rename = broker.disk.rename.bind(broker.disk)
      broker.disk.rename = async (from, to) => {
        if (from !== '/data/orders-0') return rename(from, to)
        crashes.push(broker.files)
        await rename(from, to)
        crashes.push(broker.files)
      }
      await broker.wait(remove(broker))
      const before = await Broker.boot(crashes[0])
      expect([(await observeAll(before))[0], before.conditions[0]]).to.deep.equal([whole, 'uncertain'])
      const lost = await Broker.boot(without(await before.stop('kill'), /orders-0\//))
      expect(lost.conditions[0], 'a reopened log can be lost at once').to.equal('incomplete')
      const after = await Broker.boot(crashes[1])
      expect(after.conditions).to.deep.equal(['uncertain', 'intact', 'intact'])
      expect(after.fixture.logger.texts('error')).to.deep.equal([])
    })
  }

  it('keeps its damage and its owner if the removal of its directory fails', async () => {
    let { broker } = await createHistory()
    broker = await Broker.boot(without(await broker.stop('clean stop'), /orders-0\//))
    const { damage } = broker.logs[0]!.integrity
    await broker.commit()
    broker.disk.failNext('rename', /orders-0/, 'EIO')
    await failureOf(broker.wait(broker.manager.delete(REMOVED)))
    const { records } = decodeReplicaState(broker.files.get('/data/replica-state.0')!) as ReplicaState
    expect(records.get('orders-0')).to.deep.include({ topicId: TOPIC_ID, damage, isBeingRemoved: true })

    broker = await Broker.boot(await broker.stop('power loss'))
    expect(broker.conditions).to.deep.equal(['incomplete', 'intact', 'intact'])
    broker = await Broker.boot(without(await broker.stop('kill'), /orders-0\//))
    expect(broker.conditions[0], 'a reopened log can be lost again').to.equal('incomplete')
  })

  it('is incomplete if the directory disappears while the log is open', async () => {
    const { broker } = await createHistory()
    await broker.disk.remove('/data/orders-1')
    await broker.logs[1]!.checkFiles()
    expect((await broker.open(1)).integrity).to.include({ condition: 'incomplete', lostEnd: 4 })
  })

  it('does not take a re-created topic for a loss, nor its directory for that of the old topic', async () => {
    const { broker } = await createHistory()
    await broker.stop('clean stop')
    await broker.disk.remove('/data/orders-0')
    await broker.disk.remove('/data/orders-1/partition.metadata')
    broker.manager = await broker.fixture.open()
    for (const partition of [0, 1]) {
      const { integrity, logEndOffset } = await broker.open(partition, OTHER_ID)
      expect([integrity.condition, logEndOffset]).to.deep.equal(['uncertain', 0])
    }
  })

  it('stays uncertain after a corrupt journal, which is quarantined', async () => {
    let { broker } = await createHistory()
    const files = await broker.stop('kill')
    files.get('/data/journal.0')![60]! ^= 1
    broker = await Broker.boot(await (await Broker.boot(files)).stop('power loss'))
    expect(broker.conditions).to.deep.equal(UNCERTAIN)
    const kept = [...broker.files].find(([path]) => /quarantine.*journal\.0$/.test(path))
    expect(Buffer.compare(kept![1], files.get('/data/journal.0')!)).to.equal(0)
  })
})

describe('replica state', () => {
  it('is not replaced by the offset files when both copies are lost', async () => {
    const { broker } = await createHistory()
    const files = edit(await broker.stop('clean stop'), LOG_STARTS, 'orders 0 8', 'orders 0 18')
    const next = await Broker.boot(without(files, /replica-state/))
    expect(next.logs[0]).to.include({ logStartOffset: 6, highWatermark: 6, logEndOffset: 20 })
    expect((await Broker.boot(await next.stop('kill'))).conditions).to.deep.equal(UNCERTAIN)
  })

  for (const level of [2, 3] as const) {
    it(`lowers a stored high watermark before other records take its offsets at level ${level}`, async () => {
      for (const cause of ['truncation', 'power loss']) {
        let broker = await Broker.boot(undefined, { level })
        broker.logs[1]!.setConfig(orders({ flushMode: 'replicated' }).config)
        await broker.append(1, 0, batch(0), batch(0))
        await broker.commit()
        if (cause === 'truncation') await broker.wait(broker.logs[1]!.truncation.truncateTo(0))
        else broker = await Broker.boot(await broker.stop('power loss'), { level })
        await broker.append(1, 1, batch(0), batch(0))
        const next = await Broker.boot(await broker.stop('kill'), { level })
        expect(next.logs[1], cause).to.include({ logEndOffset: 2, highWatermark: 0 })
      }
    })
  }

  it('ignores a clear marker that has come back, and finishes a clear whose marker is lost', async () => {
    const { broker } = await createHistory()
    const revived = broker.files.set(`/data/orders-0/${clearMarkerName(8)}`, new Uint8Array(0))
    expect((await Broker.boot(revived)).logs[0]!.logEndOffset).to.equal(20)
    broker.disk.failNext('remove', /12\.log/, 'EIO')
    await broker.wait(broker.logs[0]!.truncation.clearForRebuild(0))
    expect(broker.logs[0]!.offline).to.equal(true)
    const cleared = await Broker.boot(without(broker.files, /clear/))
    await cleared.append(0, 3, batch(0))
    const next = await Broker.boot(await cleared.stop('kill'))
    expect([next.logs[0]!.logEndOffset, ...next.conditions]).to.deep.equal([9, ...INTACT])
  })

  it('does not believe transaction indexes that are newer than itself', async () => {
    const { broker } = await createHistory()
    for (let sequence = 10; sequence < 14; sequence++) await broker.append(0, 1, ...abortedTransaction(sequence))
    const next = await Broker.boot(without(broker.files, /18\.txnindex/))
    expect(await observeAll(next)).to.deep.equal(await observeAll(broker))
  })

  it('detects a valid producer snapshot of records that were truncated', async () => {
    const produce = async (producerId: number) => {
      const broker = await Broker.boot()
      await broker.append(1, 0, batch(0, { producerId, producerEpoch: 0, baseSequence: 0 }))
      return without(await broker.stop('clean stop'), /summaries/)
    }
    const path = '/data/orders-1/00000000000000000001.snapshot'
    const next = await Broker.boot((await produce(2)).set(path, (await produce(1)).get(path)!))
    expect((await observe(next.logs[1]!)).producers).to.deep.equal(['2:0'])
  })

  it('rejects another node or cluster even without meta.properties', async () => {
    const files = without(await (await Broker.boot()).stop('kill'), /meta\.properties/)
    expect(String(await failureOf(Broker.boot(files, { nodeId: 2 })))).to.contain('belongs to node.id 1')
    expect(String(await failureOf(Broker.boot(files, { clusterId: 'c2' })))).to.contain('belongs to cluster.id c1')
  })

  it('keeps the logs under a new directory id if every copy of the identity is corrupt', async () => {
    const { broker } = await createHistory()
    const files = new Map(edit(await broker.stop('kill'), '/data/meta.properties', 'node.id=1', 'node.id=3'))
    for (const copy of [0, 1]) files.set(`/data/replica-state.${copy}`, Buffer.from('corrupt'))
    const next = await Broker.boot(files)
    expect(next.conditions).to.deep.equal(UNCERTAIN)
    expect(next.logs[0]).to.include({ logEndOffset: 20 })
    expect(Buffer.from(next.files.get('/data/meta.properties')!).toString()).to.contain('node.id=1')
  })

  it('does not believe the epoch of the last batch if every other record of it is lost', async () => {
    const broker = await Broker.boot()
    for (const partition of [1, 2]) await broker.append(partition, 0, batch(0), batch(0))
    const files = new Map(without(await broker.stop('clean stop'), /replica-state|epoch/))
    const path = '/data/orders-1/00000000000000000000.log'
    const segment = Uint8Array.from(files.get(path)!)
    segment[batch(0).length + 14]! ^= 1
    const { logs } = await Broker.boot(files.set(path, segment))
    expect([logs[1]!.logEndOffset, logs[1]!.epochs.latestEpoch, logs[2]!.logEndOffset]).to.deep.equal([1, 0, 2])
  })

  it('overrides the list of voters', async () => {
    const open = ({ disk, fixture, manager }: Broker) =>
      VotersFile.open(
        { disk, logger: fixture.logger, timers: fixture.time, onInternalError: () => {} },
        '/data',
        manager
      )
    const broker = await Broker.boot()
    const voters = [{ id: 7, address: '127.0.0.1:9000' }]
    const file = await open(broker)
    file.save(voters)
    await broker.fixture.time.settle()
    const next = await Broker.boot(edit(await broker.stop('kill'), '/data/quorum-voters', '9000', '9001'))
    expect((await open(next)).loaded).to.deep.equal(voters)
  })

  it('restores the files that are damaged while the broker runs', async () => {
    const { broker } = await createHistory({ scrub: { bytesPerSecond: 10 ** 9, intervalMs: 20_000 } })
    const pattern = /replica-state|checkpoint|properties|metadata|txnindex|18\.snapshot/
    const paths = [...broker.files.keys()].filter((path) => pattern.test(path))
    for (const path of paths) broker.disk.put(path, Uint8Array.of(1))
    await broker.fixture.time.advance(45_000)
    expect(paths.filter((path) => broker.files.get(path)?.length === 1)).to.deep.equal([])
    const next = await Broker.boot(broker.files)
    expect(await observeAll(next)).to.deep.equal(await observeAll(broker))
  })

  it('re-creates a deleted journal file and a deleted reserve file', async () => {
    const { broker } = await createHistory({ minFreeBytes: 4096 })
    const paths = ['/data/journal.0', '/data/.reserve']
    broker.disk.setCapacity(2 ** 30)
    await broker.fixture.time.advance(3_000)
    expect([...broker.files.keys()]).to.include.members(paths)
    for (const path of paths) await broker.disk.remove(path)
    await broker.fixture.time.advance(65_000)
    await broker.append(1, 2, batch(0))
    expect([...broker.files.keys()]).to.include.members(paths)
  })

  it('keeps a log online if a checkpoint finds the disk full, and saves its epochs later', async () => {
    const { broker } = await createHistory()
    const { disk, manager } = broker
    const log = await broker.wait(manager.open(orders({}, TOPIC_ID, 1)))
    const start = log.logEndOffset
    await broker.append(1, 9, batch(0))
    disk.failNext('write', /orders-1.leader-epoch-checkpoint/, 'ENOSPC')
    await broker.wait(manager.checkpoint())
    expect(log.isOpen).to.equal(true)
    expect(log.checkpoint.recoveryPoint).to.be.at.most(start)
    await broker.wait(manager.checkpoint())
    expect(log.checkpoint.recoveryPoint).to.equal(log.logEndOffset)
    const epochs = new TextDecoder().decode(broker.files.get('/data/orders-1/leader-epoch-checkpoint'))
    expect(epochs).to.contain(`9 ${start}`)
  })

  it('restores the damaged epoch file of an idle log after the disk was full', async () => {
    const { broker } = await createHistory()
    const { disk, manager } = broker
    const path = '/data/orders-1/leader-epoch-checkpoint'
    const log = await broker.wait(manager.open(orders({}, TOPIC_ID, 1)))
    await broker.wait(manager.checkpoint())
    const intact = broker.files.get(path)
    disk.put(path, Uint8Array.of(1))
    disk.failNext('write', /orders-1.leader-epoch-checkpoint/, 'ENOSPC')
    await broker.wait(log.checkpoint.scrubFiles(TOPIC_ID))
    await broker.wait(manager.checkpoint())
    expect(broker.files.get(path)).to.deep.equal(intact)
  })

  it('keeps a log online, and replaces no segment, if compaction finds the disk full', async () => {
    const { broker } = await createHistory()
    const log = await broker.wait(broker.manager.open(orders({}, TOPIC_ID, 1)))
    await broker.append(1, 9, batch(0))
    broker.disk.failNext('write', /orders-1.leader-epoch-checkpoint/, 'ENOSPC')
    const outcome = await broker.wait(log.compaction.allowReplacement([]).catch((error: unknown) => error))
    expect(log.isOpen).to.equal(true)
    expect(outcome).to.have.property('code', 'ENOSPC')
  })

  it('does not give a new topic the directory of a deleted one that has reappeared', async () => {
    const { broker } = await createHistory()
    const { disk, files, manager } = broker
    await broker.wait(manager.delete(orders({}, TOPIC_ID, 1)))
    await disk.makeDir('/data/orders-1')
    for (const [path, bytes] of files) if (path.includes('/orders-1/')) disk.put(path, bytes)
    const open = () => manager.open(orders({}, OTHER_ID, 1))
    expect((await broker.wait(open().catch(open))).logEndOffset).to.equal(0)
    expect((await disk.list('/data')).join()).to.match(/orders-1[.]\w+-stray/)
  })

  it('tells a lost lock or identity file from a lost directory', async () => {
    const { disk, manager } = await Broker.boot()
    for (const path of ['/data/.lock', '/data/meta.properties']) {
      await disk.remove(path)
      expect([await manager.findLostFile(), await disk.exists(path)]).to.deep.equal([undefined, true])
    }
    for (const name of await disk.list('/data')) if (name !== '.lock') await disk.remove(`/data/${name}`)
    expect(await manager.findLostFile()).to.equal('/data/meta.properties')
  })
})

describe('migration to the replica state', () => {
  for (const stop of STOPS) {
    for (const when of ['running', 'stopped']) {
      it(`keeps all logs if the upgrade is finalized while the broker is ${when} (${stop})`, async () => {
        let { broker } = await createHistory({ level: 2 })
        const expected = await observeAll(broker)
        expect([...broker.files.keys()].filter((path) => /replica-state|mirror/.test(path))).to.deep.equal([])
        if (when === 'running') broker.manager.enableReplicaState()
        else broker = await Broker.boot(await broker.stop(stop))
        await broker.fixture.time.settle()
        const next = await Broker.boot(without(await broker.stop(stop, 10), /offset-checkpoint|journal\.state/))
        expect(await observeAll(next)).to.deep.equal(expected)
        expect(next.conditions).to.deep.equal(INTACT)
      })
    }
  }

  it('is not needed to survive a flipped log start offset or topic id', async () => {
    const { broker } = await createHistory({ level: 2 })
    const flipped = edit(await broker.stop('kill'), LOG_STARTS, 'orders 0 8', 'orders 0 9')
    const id = Buffer.from(TOPIC_ID, 'hex').toString('base64url')
    const next = await Broker.boot(edit(flipped, '/data/orders-0/partition.metadata', id, `C${id.slice(1)}`), {
      level: 2
    })
    expect(next.logs[0]).to.include({ logStartOffset: 8, logEndOffset: 20 })
  })
})
