// Tests for the known metadata replication bugs C01 to C14. CATALOGUE.md lists those that cannot occur here.

import { expect } from 'chai'

import { MetadataLoader } from '../../../../broker/cluster/metadata-loader.ts'
import { ActiveController, OutcomeUnknown, type CommittedEntry } from '../../../../controller/active-controller.ts'
import { MetadataFeed } from '../../../../controller/metadata-feed.ts'
import { RaftLog } from '../../../../controller/raft/log.ts'
import type { LogEntry } from '../../../../controller/raft/types.ts'
import { AssertionError } from '../../../../src/lib/base/assert.ts'
import { RECORD_KINDS, decodeRecord, encodeRecord, joinRecords } from '../../../../src/lib/metadata/codec.ts'
import { MetadataDelta } from '../../../../src/lib/metadata/delta.ts'
import {
  EMPTY_IMAGE,
  imageHash,
  recordsOf,
  topicByName,
  type MetadataImage
} from '../../../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../../../src/lib/metadata/records.ts'
import { decodeSnapshot, decodeSnapshotWithHistory, encodeSnapshot } from '../../../../src/lib/metadata/snapshot.ts'
import type { WatchResponse } from '../../../../src/lib/rpc/messages.ts'
import { NEWEST_FEATURE_LEVEL } from '../../../../src/lib/metadata/feature-level.ts'
import { RaftFixture } from '../raft-fixture.ts'
import { creation, nameOf, newTopic, registration, StateCluster } from '../state/cluster.ts'
import { EACH_KIND, replayed } from '../../src/lib/metadata/samples.ts'
import {
  change,
  entries as run,
  entry,
  hard,
  memoryStoreFixture,
  rejectionOf,
  snapshot
} from '../store/store-fixture.ts'
import { bytes } from '../../../support/bytes.ts'
import { failureOf } from '../../../support/failures.ts'
import { FakeLogger, noMetrics } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { powerLossAtEachIo } from './power-loss.ts'

const nextTick = () =>
  new Promise<void>((resolve) => {
    setImmediate(resolve)
  })
const topic = (name: string): MetadataRecord => ({ kind: 'topic', topicId: name.padEnd(32, '-'), name })
const batch = (
  fromOffset: number,
  toOffset: number,
  records: readonly MetadataRecord[],
  image = false
): WatchResponse => ({
  fromOffset,
  toOffset,
  image,
  records: records.map(encodeRecord),
  controllerEpoch: 1,
  controllerId: 1,
  status: null,
  fenced: false,
  shouldShutdown: false,
  hasMore: false,
  recordsBefore: 0
})

/** Creates controller 1 on a fake Raft log whose commits and elections the test controls. */
function controllerFixture() {
  const entries: CommittedEntry[] = []
  let committed = 0
  let term = 0
  const controller = new ActiveController({
    wallMs: () => 1_000,
    nodeId: 1,
    logger: new FakeLogger(),
    metrics: noMetrics,
    queueMax: 100,
    addressOf: () => 'c:1',
    propose: (data) => {
      entries.push({ index: entries.length + 1, term, data })
      return true
    },
    lastIndex: () => entries.length,
    readBarrier: () => Promise.resolve(),
    activated: () => undefined,
    deactivated: () => undefined,
    applied: () => undefined,
    restored: () => undefined
  })
  const commit = (upTo = entries.length) => {
    const from = committed
    committed = upTo
    controller.committed(entries.slice(from, upTo))
  }
  const elect = () => {
    controller.leadershipChanged({ leaderId: 1, term: ++term })
    entries.push({ index: entries.length + 1, term, data: new Uint8Array(0) })
  }
  const depose = () => {
    controller.leadershipChanged({ leaderId: 2, term: ++term })
  }
  return { controller, entries, commit, elect, depose }
}

describe('known metadata failures', () => {
  let fixture: RaftFixture | undefined
  afterEach(async () => {
    await fixture?.stop()
    fixture = undefined
  })

  it('C01 a snapshot contains every kind of record', () => {
    expect(new Set(EACH_KIND.map(({ kind }) => kind))).to.deep.equal(new Set(RECORD_KINDS))
    // Every kind of record must change the metadata image, and the changed image must survive a round trip through a
    // snapshot.
    let image = EMPTY_IMAGE
    // The history is kept beside the image, and an origin is stored as the entries that are derived from it.
    const history = EACH_KIND.filter((record) => record.kind === 'history')
    expect(decodeSnapshotWithHistory(encodeSnapshot(image, history), -1)).to.deep.equal({ image, history })
    for (const record of EACH_KIND.filter(({ kind }) => kind !== 'history' && kind !== 'origin')) {
      const next = replayed([record], image)
      expect(imageHash(next), record.kind).to.not.equal(imageHash(image))
      const restored = decodeSnapshot(encodeSnapshot(next), next.offset)
      expect(restored, record.kind).to.deep.equal(next)
      image = next
    }
  })

  it('C02 a snapshot may be taken at any index, including the first', async () => {
    fixture = await new RaftFixture(3, { snapshotEntries: 1 }).start()
    const words: string[] = []
    for (let at = 0; at < 8; at++) {
      await fixture.elected()
      words.push(`w${at}`)
      await fixture.commit(`w${at}`)
      const node = fixture.nodes[at % 3]!
      await node.powerLoss()
      await node.start()
      await fixture.elected()
      await fixture.time.until('the node has applied all entries', () => node.applied.length === words.length)
      for (const { applied } of fixture.nodes) expect(applied).to.deep.equal(words)
    }
  })

  it('C03 the log is never compacted beyond its snapshot', async () => {
    const storage = memoryStoreFixture()
    let store = await storage.open()
    await store.save(change({ hardState: hard(1, 1, 6), entries: run(1, 6, 1) }))
    let error: unknown
    await store.compactTo(snapshot(3, 1), 5).catch((reason: unknown) => {
      error = reason
    })
    expect(error).to.be.instanceOf(AssertionError)
    await store.close()
    store = await storage.open()
    expect(store.loaded.entries[0]!.index).to.equal(1)
    await store.compactTo(snapshot(5, 1), 6)
    await store.close()
    await storage.removeFile('snapshots/5-1.snapshot')
    expect((await rejectionOf(storage.open())).message).to.match(/snapshot .* is missing/)
  })

  it('C04 committed entries are never truncated, neither in memory nor on disk', async () => {
    const log = new RaftLog(undefined, run(1, 5, 1), 4, 4)
    const conflicting: LogEntry[] = [{ index: 4, term: 2, data: bytes('x') }]
    expect(() => log.merge(3, conflicting)).to.throw(AssertionError, 'is committed')
    expect(log.last).to.equal(5)
    const store = await memoryStoreFixture().open()
    await store.save(change({ hardState: hard(2, 1, 4), entries: run(1, 5, 1) }))
    let error: unknown
    await store.save(change({ entries: [entry(4, 2)] })).catch((reason: unknown) => {
      error = reason
    })
    expect(error).to.be.instanceOf(AssertionError)
    await store.close()
  })

  it('C05 a new active controller executes no command before it has applied all committed entries', async () => {
    const { controller, entries, commit, elect } = controllerFixture()
    // An earlier leader created the topic. This node has the entry but does not know that it is committed.
    entries.push({
      index: 1,
      term: 0,
      data: joinRecords([{ kind: 'clusterId', clusterId: 'c' } as const, topic('a')].map(encodeRecord))
    })
    elect()
    const immediate = creation([newTopic('b')])
    expect(await failureOf(controller.submit(immediate))).to.include({ name: 'NOT_CONTROLLER' })
    commit(1)
    expect(controller.isActive).to.equal(false)
    expect(await failureOf(controller.submit(immediate))).to.include({ name: 'NOT_CONTROLLER' })
    commit()
    expect(controller.isActive).to.equal(true)
    const [result] = await controller.submit(creation([newTopic('a')]))
    expect(result!.fault!.message).to.equal('topic a already exists')
  })

  it("C06 a broker that falls behind the feed's ring buffer gets a full image, without gaps or duplicates", () => {
    let image: MetadataImage = { ...EMPTY_IMAGE, offset: 0 }
    const feed = new MetadataFeed(image, { ringEntriesMax: 3, ringBytesMax: 1e6, batchBytes: 40 })
    const commit = () => {
      const record = topic(`t${image.offset + 1}`)
      image = replayed([record], image)
      feed.append(joinRecords([encodeRecord(record)]), image)
    }
    let seen: MetadataImage = EMPTY_IMAGE
    let images = 0
    const reader = feed.open(-1, ({ fromOffset, toOffset, records, image: whole }) => {
      if (whole) images++
      const from = whole ? EMPTY_IMAGE : seen
      expect(fromOffset).to.equal(from.offset)
      const delta = new MetadataDelta(from)
      for (const record of records) delta.replay(decodeRecord(record))
      seen = delta.apply(toOffset)
      return true
    })
    for (let round = 0; round < 6; round++) {
      for (let at = 0; at <= round; at++) commit()
      while (reader.pump()) continue
      expect(recordsOf(seen)).to.deep.equal(recordsOf(image))
    }
    expect(images).to.be.above(1)
  })

  it('C07 the log, the hard state and the snapshot are consistent after a power loss at any moment', async () => {
    const results = await powerLossAtEachIo(
      (store) => store.save(change({ hardState: hard(1, 1, 4), entries: run(1, 4, 1) })),
      async (store) => {
        await store.compactTo(snapshot(3, 1), 4)
        await store.save(change({ hardState: hard(3, 2, 8), snapshot: snapshot(8, 2) }))
        await store.save(change({ hardState: hard(3, 2, 8), entries: run(9, 10, 3) }))
      }
    )
    for (const {
      loaded: { hardState, snapshot: image, entries }
    } of results) {
      const begin = image?.index ?? 0
      expect(hardState.commit).to.be.at.least(begin)
      expect(entries[0]?.index ?? begin + 1).to.be.at.most(begin + 1)
      expect(image === undefined || Buffer.from(image.data).toString() === `image at ${image.index}`).to.equal(true)
    }
    // A newer snapshot can arrive from the leader while a local snapshot is being saved. The local snapshot must not
    // replace the newer one.
    const storage = memoryStoreFixture()
    const store = await storage.open()
    await store.save(change({ hardState: hard(1, 1, 4), entries: run(1, 4, 1) }))
    const own = store.compactTo(snapshot(3, 1), 4)
    const received = store.save(change({ hardState: hard(3, 2, 8), snapshot: snapshot(8, 2) }))
    await Promise.all([own, received])
    await store.close()
    const again = await storage.open()
    expect(again.loaded.snapshot).to.deep.equal(snapshot(8, 2))
    await again.close()
  })

  it('C08 commands with a stale broker epoch are rejected', () => {
    const cluster = new StateCluster().brokers(1, 2, 3)
    const old = cluster.epoch(1)
    cluster.register(1, { incarnationId: 'next' })
    expect(cluster.epoch(1)).to.be.above(old)
    for (const kind of ['fenceBroker', 'unfenceBroker'] as const) {
      expect(nameOf(cluster.try({ kind, brokerId: 1, brokerEpoch: old })), kind).to.equal('STALE_BROKER_EPOCH')
      expect(cluster.records).to.deep.equal([])
    }
  })

  it('C09 a re-created topic gets a new id, and the old id is never reused', () => {
    const cluster = new StateCluster().brokers(1, 2, 3)
    cluster.topic([1, 2, 3])
    const first = topicByName(cluster.image, 't')!
    cluster.run({ kind: 'deleteTopics', names: ['t'] })
    expect(topicByName(cluster.image, 't')).to.equal(undefined)
    cluster.topic([2, 3, 1])
    const second = topicByName(cluster.image, 't')!
    expect(second.id).to.not.equal(first.id)
    expect(cluster.image.topics.has(first.id)).to.equal(false)
    expect(() => replayed([{ kind: 'topic', topicId: second.id, name: 'u' }], cluster.image)).to.throw(AssertionError)
  })

  it('C10 a corrupt snapshot prevents startup, and is never treated as empty', async () => {
    const storage = memoryStoreFixture()
    const store = await storage.open()
    await store.save(change({ hardState: hard(1, 1, 6), entries: run(1, 6, 1) }))
    await store.compactTo(snapshot(5, 1), 6)
    await store.close()
    const name = 'snapshots/5-1.snapshot'
    const whole = storage.readFile(name)
    for (let at = 0; at < whole.length; at++) {
      const bad = whole.slice()
      bad[at]! ^= 1 << (at % 8)
      storage.writeFile(name, bad)
      expect((await rejectionOf(storage.open())).name, `byte ${at}`).to.equal('KAFKA_STORAGE_ERROR')
    }
    const image = encodeSnapshot(replayed(EACH_KIND))
    for (let at = 0; at < image.length; at++) {
      const bad = image.slice()
      bad[at]! ^= 1
      expect(() => decodeSnapshot(bad, 1), `byte ${at}`).to.throw()
    }
  })

  it("C11 a topic that was deleted while a broker was down is absent from the broker's next image", async () => {
    const metadata = new MetadataLoader(new FakeLogger(), new FakeTime(), { soon: setImmediate })
    const shown: string[][] = []
    metadata.subscribe((_delta, _previous, next) => {
      shown.push([...next.topics.values()].map(({ name }) => name))
      return Promise.resolve()
    })
    const both = replayed([topic('a'), topic('b')])
    const one = replayed([{ kind: 'removeTopic', topicId: 'a'.padEnd(32, '-') }], both)
    metadata.accept(batch(-1, 5, recordsOf(both), true))
    metadata.accept(batch(-1, 9, recordsOf(one), true))
    await metadata.idle()
    expect(shown).to.deep.equal([['a', 'b'], ['b']])
    // An older image must not restore the deleted topic.
    metadata.accept(batch(-1, 5, recordsOf(both), true))
    await metadata.idle()
    expect(shown.length).to.equal(2)
  })

  it('C12 a metadata update that arrives several times is applied once', async () => {
    const metadata = new MetadataLoader(new FakeLogger(), new FakeTime(), { soon: setImmediate })
    let published = 0
    metadata.subscribe(() => {
      published++
      return Promise.resolve()
    })
    metadata.accept(batch(-1, 1, [topic('a')], true))
    // Applying this record twice would not change the image, so the test counts the published updates instead.
    const again: MetadataRecord = { kind: 'config', scope: 'broker', name: '', key: 'k', value: 'v' }
    for (let times = 0; times < 3; times++) expect(metadata.accept(batch(1, 2, [again]))).to.equal(true)
    expect(metadata.accept(batch(4, 5, [topic('c')]))).to.equal(false)
    await metadata.idle()
    expect(published).to.equal(2)
    expect(metadata.publishedOffset).to.equal(2)
  })

  it('C13 a deposed controller acknowledges no uncommitted command, and later terms do not see it', async () => {
    const { controller, commit, elect, depose, entries } = controllerFixture()
    elect()
    commit()
    void controller.submit({ kind: 'formCluster', clusterId: 'c', featureLevel: NEWEST_FEATURE_LEVEL })
    commit()
    void controller.submit(registration(1))
    commit()
    await nextTick()
    const { length } = entries
    let state = 'pending'
    const reply = failureOf(
      controller.submit(registration(2)).then(() => {
        state = 'resolved'
      })
    )
    await nextTick()
    expect(state).to.equal('pending')
    depose()
    expect(await reply).to.be.instanceOf(OutcomeUnknown)
    expect(controller.image.brokers.has(2)).to.equal(false)
    // The next leader truncated the entry.
    entries.length = length
    elect()
    commit()
    expect([...controller.image.brokers.keys()]).to.deep.equal([1])
  })

  it('C14 a node whose log does not start at index 1 restores the preceding snapshot', async () => {
    fixture = await new RaftFixture(3, { snapshotEntries: 4, tuning: { tailEntries: 0 } }).start()
    const leader = await fixture.elected()
    const words = Array.from({ length: 10 }, (_unset, at) => `w${at}`)
    for (const word of words) await fixture.commit(word)
    await fixture.time.settle()
    const [follower, emptied] = fixture.others(leader)
    for (const node of [follower!, emptied!]) await node.powerLoss()
    emptied!.wipe()
    await follower!.start()
    await emptied!.start()
    await fixture.time.until('both nodes have caught up', () =>
      [follower!, emptied!].every(({ applied }) => applied.length === 10)
    )
    for (const node of [follower!, emptied!]) {
      expect(node.restores).to.be.at.least(1)
      expect(node.applied).to.deep.equal(words)
    }
    expect(follower!.store.loaded.entries[0]?.index ?? Infinity).to.be.above(4)
    // The metadata feed also begins with the current image, not at offset 1.
    const feed = new MetadataFeed({ ...EMPTY_IMAGE, offset: 7 })
    const offsets: number[][] = []
    const reader = feed.open(3, ({ fromOffset, toOffset }) => {
      offsets.push([fromOffset, toOffset])
      return true
    })
    while (reader.pump()) continue
    expect(offsets).to.deep.equal([[-1, 7]])
  })
})
