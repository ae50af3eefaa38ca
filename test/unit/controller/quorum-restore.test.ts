// Tests the download of a backup, the checks of its file, and how inventories change the restored metadata.

import { expect } from 'chai'

import { MetadataHistory } from '../../../controller/history/metadata-history.ts'
import { decodeBackup, planRestore, type BrokerInventory } from '../../../controller/quorum/quorum-restore.ts'
import { QuorumBackups } from '../../../controller/service/backup-service.ts'
import { CancellableDelays } from '../../../controller/service/cancellable-delays.ts'
import { handle } from '../../../controller/state/commands.ts'
import { LOG } from './state/cluster.ts'
import { MirrorCluster, sourceTopic } from './state/mirror-cluster.ts'
import { downloadBackup } from '../../../src/client/admin/backup-download.ts'
import { MetadataDelta } from '../../../src/lib/metadata/delta.ts'
import { NEWEST_FEATURE_LEVEL } from '../../../src/lib/metadata/feature-level.ts'
import { EMPTY_IMAGE, imageHash, topicByName, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../../src/lib/metadata/records.ts'
import { awaitsLogEnds } from '../../../src/lib/metadata/recovered-partition.ts'
import { systemRandom, systemTimers } from '../../../src/lib/os/system.ts'
import { encodeBackupFile } from '../../../src/lib/storage/quorum-backup.ts'
import { failOnInternalError, FakeMetrics } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'

const NOW_MS = Date.UTC(2027, 0, 1)
const OLD = 'a'.repeat(32)
const NEW = 'b'.repeat(32)

/** Returns metadata at feature level 1, with brokers 1 to 3 and a topic `t` that has no in-sync replicas. */
function imageWith(assignment: readonly (readonly number[])[]): MetadataImage {
  const addresses = { address: 'host:1', httpAddress: '', kafkaAddress: '', rack: '', incarnationId: 'i' }
  const state = { isr: [], leader: -1, leaderEpoch: 7, partitionEpoch: 7, adding: [], removing: [] }
  const records: MetadataRecord[] = [
    { kind: 'clusterId', clusterId: 'c' },
    ...[1, 2, 3].map(
      (id) => ({ kind: 'registerBroker', brokerId: id, brokerEpoch: id, directoryId: `d${id}`, ...addresses }) as const
    ),
    { kind: 'topic', topicId: OLD, name: 't' },
    ...assignment.map(
      (replicas, partition) =>
        ({ kind: 'partition', topicId: OLD, partition, replicas, leaderRecovering: false, ...state }) as const
    )
  ]
  const delta = new MetadataDelta(EMPTY_IMAGE)
  for (const record of records) delta.replay(record)
  return delta.apply(100)
}

describe('downloading a quorum backup', () => {
  const image = imageWith(Array.from({ length: 12_000 }, () => [1, 2, 3]))
  const controller = (time = new FakeTime(), metadata = image) =>
    new QuorumBackups({
      controller: {
        read: () => Promise.resolve(metadata),
        leadership: { leaderId: 1, term: 3 },
        history: new MetadataHistory()
      },
      boundary: { spawn: (task) => void task.catch(failOnInternalError) },
      delays: new CancellableDelays(time),
      clock: time,
      timers: systemTimers(),
      random: systemRandom(),
      metrics: new FakeMetrics()
    })

  it('assembles the pages, and starts over after a failover', async () => {
    const first = controller()
    const second = controller()
    const positions: number[] = []
    const { data } = await downloadBackup(
      (request) => (positions.push(request.position) === 1 ? first : second).page(request),
      {}
    )
    expect(positions).to.deep.equal([0, 524_288, 0, 524_288])
    expect(imageHash(decodeBackup(data, 'f').image)).to.equal(imageHash(image))
  })

  it("omits a mirror's secrets, so that it stays paused until it gets them again", async () => {
    const cluster = MirrorCluster.with(sourceTopic('t'))
    const connection = cluster.mirror
    const { data } = await controller(new FakeTime(), cluster.image).page({ backupId: '', position: 0 })
    expect(['kafka:9092', 'hunter2'].map((text) => Buffer.from(data).includes(text))).to.deep.equal([true, false])
    cluster.image = planRestore(decodeBackup(data, 'f'), undefined, NOW_MS).image
    expect(cluster.alter({ action: 'setPaused', paused: false })).to.equal('INVALID_REQUEST')
    cluster.alter({ action: 'update', connection })
    expect(cluster.alter({ action: 'setPaused', paused: false })).to.equal('')
  })

  it('discards a download after a minute without a request', async () => {
    const time = new FakeTime()
    const backups = controller(time)
    const { backupId } = await backups.page({ backupId: '', position: 0 })
    const outcomeAfter = async (ms: number) => {
      await time.advance(ms)
      return backups.page({ backupId, position: 1 }).then(
        () => 'served',
        (error: Error) => error.name
      )
    }
    expect([await outcomeAfter(59_000), await outcomeAfter(59_000)]).to.deep.equal(['served', 'served'])
    expect(await outcomeAfter(60_000)).to.equal('RESOURCE_NOT_FOUND')
    expect(time.pending).to.equal(0)
  })

  it('keeps at most four unfinished downloads, and rejects a position outside the backup', async () => {
    const backups = controller()
    const ids: string[] = []
    while (ids.length < 5) ids.push((await backups.page({ backupId: '', position: 0 })).backupId)
    const outcome = (index: number, position: number) =>
      backups.page({ backupId: ids[index]!, position }).then(
        () => 'served',
        (error: Error) => error.name
      )
    expect([await outcome(0, 1), await outcome(1, 1), await outcome(1, -1), await outcome(1, 1e9)]).to.deep.equal([
      'RESOURCE_NOT_FOUND',
      'served',
      'INVALID_REQUEST',
      'INVALID_REQUEST'
    ])
  })
})

describe('decoding a quorum backup', () => {
  const file = { featureLevel: 1, offset: 5, term: 1, createdMs: NOW_MS, records: Uint8Array.of(1, 2, 3) }

  it('rejects every truncation and every changed byte', () => {
    const bytes = encodeBackupFile(file)
    for (let at = 0; at < bytes.length; at++) {
      expect(() => decodeBackup(bytes.subarray(0, at), 'f')).to.throw('f is truncated')
      expect(() => decodeBackup(bytes.with(at, bytes[at]! ^ 1), 'f')).to.throw(/is corrupt|not a quorum|format version/)
    }
  })

  it('rejects a feature level or a record of a later release', () => {
    const decode = (change: object) => () => decodeBackup(encodeBackupFile({ ...file, ...change }), 'f')
    expect(decode({ featureLevel: NEWEST_FEATURE_LEVEL + 1 })).to.throw(
      `supports at most level ${NEWEST_FEATURE_LEVEL}`
    )
    expect(decode({ records: Uint8Array.of(2, 120, 0) })).to.throw('cannot be read by this release')
  })
})

describe('planning a restore', () => {
  const backup = { image: imageWith([[2, 1], [3]]), term: 1, createdMs: NOW_MS }
  type Stored = readonly [topicId: string, partition: number, lastEpoch: number]
  const broker = (brokerId: number, ...replicas: readonly Stored[]): BrokerInventory => ({
    clusterId: 'c',
    brokerId,
    directoryId: `d${brokerId}`,
    replicas: replicas.map(([topicId, partition, lastEpoch]) => ({ topic: 't', topicId, partition, lastEpoch }))
  })
  const plan = (inventories: readonly BrokerInventory[], lostBrokers: readonly number[] = []) =>
    planRestore(backup, { inventories, lostBrokers }, NOW_MS)
  const assignmentOf = (image: MetadataImage) => topicByName(image, 't')?.partitions.map(({ replicas }) => replicas)

  it('finalizes the feature level, and compares the logs even of partitions that had no in-sync replica', () => {
    const { image } = planRestore(backup, undefined, NOW_MS)
    expect(image.featureLevel).to.equal(NEWEST_FEATURE_LEVEL)
    expect(topicByName(image, 't')!.partitions.map(awaitsLogEnds)).to.deep.equal([true, true])
  })

  it('assigns partitions to the brokers that have them, including new brokers, and reports those without any', () => {
    const { differences, image } = plan([broker(1, [OLD, 0, 7]), broker(2), broker(4, [OLD, 0, 9], [OLD, 2, 0])], [3])
    expect(assignmentOf(image)).to.deep.equal([[1, 4], [2, 4], [4]])
    expect([...image.brokers.keys()]).to.deep.equal([1, 2])
    expect(differences).to.deep.equal([
      { topic: 't', change: 'partitions added', partitions: [2] },
      { topic: 't', change: 'replicas moved', partitions: [0] },
      { topic: 't', change: 'no replica left', partitions: [1] }
    ])
  })

  it('chooses the newer of two topics with one name, whichever the backup has', () => {
    const chosen = (epoch: number) =>
      topicByName(plan([broker(1, [OLD, 0, -1]), broker(2, [NEW, 0, epoch])], [3]).image, 't')
    expect([chosen(150)?.id, chosen(3)?.id]).to.deep.equal([NEW, OLD])
  })

  it('keeps every record of a topic whose settings are unknown', () => {
    expect(Object.fromEntries(plan([broker(1, [NEW, 0, 150])], [2, 3]).image.configs.topics.get(NEW)!)).to.deep.equal({
      'cleanup.policy': 'delete',
      'retention.ms': '-1',
      'retention.bytes': '-1'
    })
  })

  it('gives an internal topic that is newer than the backup small segments, so that its coordinator loads quickly', () => {
    const replicas = [{ topic: '__consumer_offsets', topicId: NEW, partition: 0, lastEpoch: 0 }]
    const { image } = plan([{ ...broker(1), replicas }], [2, 3])
    expect(image.configs.topics.get(NEW)!.get('segment.bytes')).to.equal('2097152')
  })

  it('drops the settings that had no effect at feature level 1, because they would override the files', () => {
    const configs = { ...backup.image.configs, cluster: new Map([['log.retention.hours', '168']]) }
    const { image } = planRestore({ ...backup, image: { ...backup.image, configs } }, undefined, NOW_MS)
    expect([...image.configs.cluster]).to.deep.equal([['log.cleanup.paused', 'true']])
  })

  it('forgets the file of a lost broker, whose defaults would otherwise apply forever', () => {
    const file = new Map([['unclean.leader.election.enable', 'true']])
    const configs = { ...backup.image.configs, files: new Map([1, 3].map((id) => [id, file])) }
    const survey = { inventories: [broker(1)], lostBrokers: [2, 3] }
    const { image } = planRestore({ ...backup, image: { ...backup.image, configs } }, survey, NOW_MS)
    expect([...image.configs.files.keys()]).to.deep.equal([1])
  })

  it('rejects missing, repeated and foreign inventories', () => {
    expect(() => plan([broker(1)], [3])).to.throw('have no inventory: 2')
    expect(() => plan([broker(1), broker(2)], [2, 3])).to.throw('broker 2 is listed twice')
    expect(() => plan([{ ...broker(1), clusterId: 'x' }], [2, 3])).to.throw('belongs to cluster x')
    expect(() => plan([{ ...broker(1, [NEW, 0, 0]), directoryId: 'x' }], [2, 3])).to.throw('no topic in common')
    expect(() => plan([broker(1, [OLD, 2 ** 30, 0])], [2, 3])).to.throw('a topic has at most')
  })

  it('gives a second restore higher epochs and producer ids than the first has used', () => {
    const first = planRestore(backup, undefined, NOW_MS).recoveryEpoch
    expect(planRestore(backup, undefined, NOW_MS + 60_000).recoveryEpoch).to.equal(first + 600)
    const { image, recoveryEpoch } = plan([broker(1, [OLD, 0, first + 5])], [2, 3])
    expect(recoveryEpoch).to.be.above(first + 10_000_000)
    expect(image.nextProducerId).to.equal(recoveryEpoch * 1000)
  })

  it('elects no leader for a partition whose log is from a later epoch than the restored one', () => {
    const { image, recoveryEpoch } = planRestore(backup, undefined, NOW_MS)
    const brokers = new Map([[3, { ...image.brokers.get(3)!, fenced: false }]])
    const elected = (lastEpoch: number) => {
      const epochs = [{ epoch: lastEpoch, startOffset: 0 }]
      const logs = [{ ...LOG, brokerId: 3, brokerEpoch: 3, leaderEpoch: recoveryEpoch, epochs }]
      const partitions = [{ topicId: OLD, partition: 1, logs }]
      const result = handle({ ...image, brokers }, { kind: 'electNewestLogs', partitions })
      return result.ok && result.value.reply
    }
    expect([elected(7), elected(recoveryEpoch + 1)]).to.deep.equal([1, 0])
  })
})
