// Tests the uploads, retention, sweeps and recovery of remote tiers in a simulated cluster.

import { expect } from 'chai'

import { decodeBackup } from '../../../../../controller/quorum/quorum-restore.ts'
import { fetch } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { currentArchive, tierHeadOf } from '../../../../../src/lib/metadata/remote.ts'
import { BUCKET_URL, bucketScenario, type BucketClusterOptions, type BucketScenario } from './bucket-scenario.ts'
import { drain, numbered } from '../../scenario-records.ts'
import type { SimNode } from '../../sim-node.ts'
import type { StoreRequest } from '../../sim-object-store.ts'
import { replaceQuorum } from '../../swarm/restore.ts'

const topic = 'tiered'
const PARTITION = { topic, partition: 0 }
const CLUSTER = { scope: 'broker', name: '' } as const
const VALUES = numbered('v', 30)
const MORE = numbered('w', 30)
const CONFIGS = { 'remote.storage.enable': 'true', 'internal.segment.bytes': '400', 'local.retention.bytes': '0' }
const ENABLE = { 'remote.storage.enable': 'true' }
const DISABLE = { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' }
const BROKER_CONFIG = { 'remote.upload.interval.ms': '1000', 'remote.backup.retention.ms': '0' }
const NEXT_GENERATION = { set: { 'remote.storage.generation': '1' } }

const isTierPut = ({ operation, url }: StoreRequest) => operation === 'put' && url.includes('/tier/')

async function withTopic(base: BucketScenario) {
  const { cluster, store, until, weir } = base
  const { topicId } = await weir.admin.createTopic({ name: topic, assignment: [[1, 2]], configs: CONFIGS })
  const logOf = (node: SimNode = cluster.leaderOf(topic)) => node.broker!.replicas.partition(topicId, 0)!.log
  const head = () => tierHeadOf(cluster.image!, topicId, 0)
  const send = async (values: readonly string[]) => {
    const producer = weir.producer()
    for (const value of values) await producer.send({ ...PARTITION, value })
    await producer.close()
  }
  const objects = (suffix = '') =>
    store.urls().filter((url) => url.includes(`/tier/${topicId}/`) && url.endsWith(suffix))
  const partBytes = () => objects('.part').reduce((sum, url) => sum + store.objects.get(url)!.length, 0)
  const notices = async () => JSON.stringify(await weir.admin.describeHealth())
  return {
    ...base,
    head,
    logOf,
    objects,
    send,
    /** Sends records, and waits until the leader's disk has none. */
    offload: async (values: readonly string[] = []) => {
      await send(values)
      await until(() => logOf().localLogStartOffset === logOf().logEndOffset)
    },
    /** Sends records, and waits until the sealed segments are in both tiers. */
    upload: async (values: readonly string[]) => {
      await weir.admin.alterConfigs({ scope: 'topic', name: topic }, { set: { 'local.retention.bytes': '-2' } })
      await send(values)
      await until(() => head().endOffset === logOf().segments.all.at(-1)!.baseOffset)
    },
    restart: async () => {
      for (const node of cluster.brokers) node.kill()
      for (const node of cluster.brokers) node.start()
      await until(() => cluster.isFullyUp)
      await weir.admin.offsets(topic, 'end')
    },
    read: () => drain(weir.consumer({ topics: [topic], from: 'start', isolation: 'read_committed' })),
    set: (set: Record<string, string>) => weir.admin.alterConfigs({ scope: 'topic', name: topic }, { set }),
    untilSwept: () => until(() => partBytes() === head().bytes && objects('.node').length <= 1),
    untilNotice: (text: string, isPresent = true) => until(async () => (await notices()).includes(text) === isPresent)
  }
}

function scenario(
  act: (tiered: Awaited<ReturnType<typeof withTopic>>) => Promise<void>,
  options: BucketClusterOptions = {}
) {
  return () => bucketScenario({ brokerConfig: BROKER_CONFIG, ...options }, async (base) => act(await withTopic(base)))
}

describe('uploads of a tiered topic', () => {
  for (const [kind, cause] of [
    ['hang', 'remote.storage.timeout.ms'],
    ['denied', '403'],
    ['late', '503'],
    ['lostResponse', '503']
  ] as const) {
    it(
      `keep local records, name the cause and leave no orphans (${kind}; KAFKA-19425, KAFKA-17062)`,
      scenario(async ({ logOf, offload, read, send, store, untilNotice, untilSwept }) => {
        await offload(VALUES)
        const heal = store.inject({
          kind,
          affects: ({ operation, url }) => operation === 'put' && url.includes('/tier/')
        })
        await send(MORE)
        await untilNotice('failed to update a remote tier')
        await untilNotice(cause)
        expect(logOf().localLogStartOffset).to.equal(VALUES.length)
        heal()
        await offload()
        await untilSwept()
        await untilNotice('bucket-failing', false)
        expect(await read()).to.deep.equal([...VALUES, ...MORE])
      })
    )
  }

  it(
    'stop at an open transaction',
    scenario(async ({ head, offload, weir, world }) => {
      await offload(VALUES)
      await weir.producer({ transactionalId: 't' }).transaction(async (transaction) => {
        for (const value of MORE) await transaction.send({ ...PARTITION, value })
        await world.sleep(5_000)
        expect(head().endOffset).to.equal(VALUES.length)
      })
      await offload()
    })
  )

  it(
    'are not repeated, and delete nothing, while the controller is down (KAFKA-19858)',
    scenario(async ({ cluster, logOf, objects, offload, read, send, store, world }) => {
      await offload(VALUES)
      const heal = store.inject({ kind: 'denied' })
      const log = logOf()
      await send(MORE)
      cluster.node('c1').kill()
      const before = objects('.part')
      heal()
      await world.sleep(5_000)
      const uploaded = objects('.part')
      expect(uploaded.length).to.be.above(before.length)
      await world.sleep(20_000)
      expect(objects('.part')).to.deep.equal(uploaded)
      expect(log.localLogStartOffset).to.equal(VALUES.length)
      cluster.node('c1').start()
      await offload(['last'])
      expect(await read()).to.deep.equal([...VALUES, ...MORE, 'last'])
    })
  )

  it(
    'are not repeated while the manifest cannot be written',
    scenario(async ({ objects, offload, read, send, store, untilNotice, world }) => {
      const heal = store.inject({ kind: 'denied', affects: ({ url }) => url.endsWith('.node') })
      await send(VALUES)
      await untilNotice('failed to update a remote tier')
      const uploaded = objects()
      await world.sleep(10_000)
      expect(objects()).to.deep.equal(uploaded)
      heal()
      await offload()
      expect(await read()).to.deep.equal(VALUES)
    })
  )

  it(
    'complete a segment although its index fails once',
    scenario(async ({ offload, store }) => {
      const failed = new Set<string>()
      store.inject({
        kind: 'denied',
        affects: ({ url }) => /tier.*index$/.test(url) && !failed.has(url) && failed.add(url).size > 0
      })
      await offload(VALUES)
    })
  )

  it(
    'of a deposed leader are swept (KAFKA-16511)',
    scenario(async ({ cluster, objects, offload, read, send, store, until, untilSwept, weir }) => {
      await offload(VALUES)
      const before = objects('.part').length
      store.inject({
        kind: 'slow',
        delayMs: 1_500,
        affects: ({ host, url }) => host === 'b1' && url.includes('/tier/')
      })
      await send(MORE)
      await until(() => objects('.part').length > before)
      await weir.admin.movePartitions([{ ...PARTITION, replicas: [2, 3] }])
      await until(() => cluster.leaderOf(topic).id !== 1)
      await offload(['last'])
      await untilSwept()
      expect(await read()).to.deep.equal([...VALUES, ...MORE, 'last'])
    })
  )

  it(
    'continue after a trim beyond the tier, inside a segment (redpanda#26052)',
    scenario(async ({ head, offload, read, send, set, untilSwept, weir, world }) => {
      await offload(VALUES)
      await set({ 'remote.log.copy.disable': 'true' })
      await send(MORE)
      await world.sleep(3_000)
      expect(head().endOffset).to.equal(VALUES.length)
      await weir.admin.trimPartition(PARTITION, 32)
      await set({ 'remote.log.copy.disable': 'false' })
      await offload()
      await untilSwept()
      expect(await read()).to.deep.equal(MORE.slice(2))
    })
  )
})

describe('retention of a tiered topic', () => {
  it(
    'counts the overlap once, also on a new leader (KAFKA-20732)',
    scenario(async ({ cluster, head, logOf, read, send, set, until, world }) => {
      await set({ 'local.retention.bytes': '-2', 'retention.bytes': '2500' })
      await send(VALUES)
      await until(() => head().bytes + logOf().sizeBytes > 3_500)
      cluster.node('b1').kill()
      await world.sleep(15_000)
      expect(await read()).to.deep.equal(VALUES)
      await send(MORE)
      await until(() => head().startOffset > 0)
    })
  )

  it(
    'waits for log.cleanup.paused, and for the restore points (KAFKA-15352)',
    scenario(async ({ cluster, head, logOf, objects, offload, read, set, until, weir, world }) => {
      await weir.admin.alterConfigs(CLUSTER, {
        set: { 'log.cleanup.paused': 'true', 'remote.backup.retention.ms': '3600000' }
      })
      await set({ 'retention.ms': '1' })
      await offload(VALUES)
      await world.sleep(3_000)
      expect(await read()).to.deep.equal(VALUES)
      const before = objects()
      await weir.admin.alterConfigs(CLUSTER, { unset: ['log.cleanup.paused'] })
      await until(() => head().root === undefined)
      await world.sleep(5_000)
      expect(logOf(cluster.node('b2')).logStartOffset).to.equal(VALUES.length)
      expect(objects()).to.deep.equal(before)
      await weir.admin.alterConfigs(CLUSTER, { unset: ['remote.backup.retention.ms'] })
      await until(() => objects().length === 0)
    })
  )

  it(
    'keeps the tier of a deleted topic until it is purged',
    scenario(async ({ cluster, objects, offload, read, until, weir, world }) => {
      await offload(VALUES)
      await weir.admin.deleteTopic(topic)
      await world.sleep(10_000)
      await weir.admin.undeleteTopic(topic)
      expect(await read()).to.deep.equal(VALUES)
      await weir.admin.deleteTopic(topic)
      await weir.admin.purgeDeletedTopic(topic)
      await until(() => objects().length + cluster.image!.remote.purgedTiers.size === 0)
    })
  )

  it(
    'leaves nothing of a slow upload that ends long after the purge',
    scenario(
      async ({ cluster, objects, offload, send, store, until, weir, world }) => {
        await offload(VALUES)
        let isStarted = false
        store.inject({ kind: 'trickle', delayMs: 30_000, affects: (one) => isTierPut(one) && (isStarted = true) })
        await send(['late'])
        await until(() => isStarted)
        await weir.admin.deleteTopic(topic, { purge: true })
        await until(() => objects().length + cluster.image!.remote.purgedTiers.size === 0, 25_000)
        await world.sleep(35_000)
        expect(objects()).to.deep.equal([])
      },
      { brokerConfig: { ...BROKER_CONFIG, 'remote.storage.timeout.ms': '2000' } }
    )
  )

  it(
    'finds the objects that a crashed broker stored after the last sweep of a purged topic, and its probes',
    scenario(
      async ({ cluster, objects, offload, store, until, weir }) => {
        await offload(VALUES)
        const url = objects('.part')[0]!
        const part = store.objects.get(url)!
        const isSwept = () => objects().length + cluster.image!.remote.purgedTiers.size === 0
        await weir.admin.deleteTopic(topic, { purge: true })
        await until(isSwept)
        const probe = url.replace(/tier.*/, 'probe/0')
        const foreign = url.replace(/tier.*/, 'tier/notes/0')
        for (const one of [url, probe, foreign]) store.objects.set(one, part)
        await until(() => isSwept() && !store.objects.has(probe), 20_000)
        expect(store.objects.has(foreign)).to.equal(true)
      },
      { brokerConfig: { ...BROKER_CONFIG, 'remote.storage.timeout.ms': '2000' } }
    )
  )

  it(
    'empties the tier when tiering is turned off, and can start again',
    scenario(async ({ objects, offload, read, send, set, until }) => {
      await offload(VALUES)
      const tiered = objects()
      await set(DISABLE)
      await send(MORE)
      await until(() => !objects().some((key) => tiered.includes(key)))
      await set(ENABLE)
      await offload()
      expect(await read()).to.deep.equal(MORE)
    })
  )
})

describe('a remote tier', () => {
  it(
    'shares a fetch with other cold partitions (KAFKA-14915)',
    scenario(async ({ cluster, kafka, offload, until, weir }) => {
      const { topicId } = await weir.admin.createTopic({ name: 'other', assignment: [[1, 2]], configs: CONFIGS })
      await weir.producer().send({ topic: 'other', value: 'cold' })
      await offload(VALUES)
      await until(() => cluster.node('b1').broker!.replicas.partition(topicId, 0)!.log.tier.isOnlyRemote)
      const client = await kafka(cluster.node('b1'))
      const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 9_999 }]
      const request = {
        maxWaitMs: 500,
        minBytes: 1,
        topics: [topic, 'other'].map((name) => ({ topic: name, partitions }))
      }
      await until(async () => {
        const { responses } = await client.send(fetch, request, 5_000, 12)
        return responses.filter((one) => one.partitions[0]!.records!.length > 0).length === 2
      }, 2_000)
    })
  )

  it(
    'survives an unclean election',
    scenario(async ({ cluster, logOf, offload, read, send, set, until }) => {
      const first = cluster.node('b1')
      const second = cluster.node('b2')
      await set({ 'unclean.leader.election.enable': 'true' })
      await send(['first'])
      second.kill()
      await offload(VALUES)
      first.kill()
      second.start()
      await offload(MORE)
      expect(await read()).to.deep.equal(['first', ...VALUES, ...MORE])
      first.start()
      await until(() => first.isServing && logOf(first).logEndOffset === 61)
    })
  )

  it(
    'is kept if tiering is turned on again before the tier could be emptied',
    scenario(async ({ offload, read, set, store, untilNotice, world }) => {
      await offload(VALUES)
      const heal = store.inject({ kind: 'denied' })
      await set(DISABLE)
      await untilNotice('failed to update a remote tier')
      await set(ENABLE)
      await world.sleep(1_000)
      heal()
      await offload(MORE)
      expect(await read()).to.deep.equal([...VALUES, ...MORE])
    })
  )

  it(
    'can be given up if a stale leader cannot read it',
    scenario(async ({ cluster, head, logOf, objects, offload, read, send, set, store, until, untilNotice }) => {
      const first = cluster.node('b1')
      const second = cluster.node('b2')
      await set({ 'unclean.leader.election.enable': 'true' })
      await send(['first'])
      second.kill()
      await offload(VALUES)
      first.kill()
      for (const url of objects()) store.objects.delete(url)
      second.start()
      await untilNotice('a partition is unavailable until')
      await set(DISABLE)
      await until(() => head().root === undefined)
      await set(ENABLE)
      await offload(MORE)
      expect(await read()).to.deep.equal(MORE)
      first.start()
      await until(() => first.isServing && logOf(first).logEndOffset === 61)
    })
  )

  it(
    'is rebuilt from the local records after the loss of the bucket',
    scenario(async ({ head, offload, read, send, set, store, until, weir }) => {
      await set({ 'local.retention.bytes': '-2' })
      await send(VALUES)
      await until(() => head().root !== undefined)
      store.objects.clear()
      await set(DISABLE)
      await weir.admin.alterConfigs(CLUSTER, { set: { 'remote.storage.generation': '1' } })
      await until(() => head().root === undefined)
      await set(CONFIGS)
      await offload()
      expect(await read()).to.deep.equal(VALUES)
    })
  )

  it(
    'is not discarded by rolled-back settings',
    scenario(
      async ({ cluster, offload, read, send, set, weir, world }) => {
        await set(DISABLE)
        const backup = decodeBackup((await weir.admin.backupQuorum()).data, 'the backup')
        await set(ENABLE)
        await offload(VALUES)
        await replaceQuorum(cluster, backup)
        await send(['last'])
        await weir.admin.alterConfigs(CLUSTER, { unset: ['log.cleanup.paused'] })
        await world.sleep(10_000)
        expect(await read()).to.deep.equal([...VALUES, 'last'])
      },
      { hasChangingQuorum: true }
    )
  )

  it(
    'is recovered from a bucket that is mounted after the metadata restore',
    scenario(
      async ({ cluster, head, offload, read, store, until, untilSwept, weir, world }) => {
        await offload(['trimmed'])
        await weir.admin.trimPartition(PARTITION, 1)
        await until(() => head().root === undefined)
        const backup = decodeBackup((await weir.admin.backupQuorum()).data, 'the backup')
        await offload(VALUES)
        await offload(MORE)
        await untilSwept()
        for (const name of ['b1', 'b2']) cluster.node(name).loseDisks()
        const unmounted = [...store.objects]
        store.objects.clear()
        await replaceQuorum(cluster, backup)
        await world.sleep(20_000)
        expect(store.urls()).to.deep.equal([])
        for (const [url, bytes] of unmounted) store.objects.set(url, bytes)
        await offload(['last'])
        expect(await read()).to.deep.equal([...VALUES, ...MORE, 'last'])
      },
      // Both replicas lose their disks, which the replication checker reports as a loss of flushed records.
      { isChecked: false, hasChangingQuorum: true }
    )
  )

  for (const source of ['the replicas', 'the bucket']) {
    it(
      `is recovered from ${source} after a metadata restore`,
      scenario(
        async ({ cluster, offload, read, store, untilSwept, weir }) => {
          await offload(VALUES)
          const backup = decodeBackup((await weir.admin.backupQuorum()).data, 'the backup')
          const prefix = `${BUCKET_URL}/${currentArchive(backup.image)!.id}/`
          await offload(MORE)
          await untilSwept()
          if (source === 'the bucket') for (const name of ['b1', 'b2']) cluster.node(name).loseDisks()
          await replaceQuorum(cluster, backup)
          if (source === 'the replicas')
            for (const url of store.urls(prefix)) if (!/\/tier\/|identity$/.test(url)) store.objects.delete(url)
          const before = store.urls(`${prefix}tier/`)
          await offload(['last'])
          expect(await read()).to.deep.equal([...VALUES, ...MORE, 'last'])
          expect(store.urls(`${prefix}tier/`)).to.deep.equal(before)
        },
        // As above, the replication checker rejects the loss of both disks.
        { isChecked: source === 'the replicas', hasChangingQuorum: true }
      )
    )
  }

  it(
    'is not swept if an inventory brings back its purged topic',
    scenario(
      async ({ cluster, head, offload, read, send, set, until, weir, world }) => {
        await set({ 'local.retention.bytes': '-2' })
        await send(VALUES)
        await until(() => head().root !== undefined)
        const replica = { ...PARTITION, topicId: cluster.image!.topicIdByName.get(topic)!, lastEpoch: 0 }
        cluster.node('b2').kill()
        await weir.admin.deleteTopic(topic, { purge: true })
        const backup = decodeBackup((await weir.admin.backupQuorum()).data, 'the backup')
        const inventories = [...backup.image.brokers.values()].map(({ directoryId, id }) => ({
          clusterId: backup.image.clusterId,
          brokerId: id,
          directoryId,
          replicas: id === 2 ? [replica] : []
        }))
        await replaceQuorum(cluster, backup, { inventories, lostBrokers: [] })
        await until(() => cluster.isFullyUp)
        await weir.admin.alterConfigs(CLUSTER, { unset: ['log.cleanup.paused'] })
        await set(CONFIGS)
        await offload(MORE)
        await world.sleep(5_000)
        expect(await read()).to.deep.equal([...VALUES, ...MORE])
      },
      // The metadata checker rejects the return of a purged topic id.
      { isChecked: false, hasChangingQuorum: true }
    )
  )

  it(
    'is not continued at another URL until the generation is raised',
    scenario(async ({ cluster, offload, read, send, store, untilNotice, weir, world }) => {
      await offload(VALUES)
      for (const node of cluster.brokers) {
        node.kill()
        node.reconfigure({ 'remote.storage.url': 's3://other' })
        node.start()
      }
      await send(MORE)
      await untilNotice('remote.storage.url=s3://other lacks archive')
      await world.sleep(3_000)
      expect(store.urls('s3://other')).to.deep.equal([])
      await weir.admin.alterConfigs(CLUSTER, { set: { 'remote.storage.generation': '1' } })
      await offload()
      await untilNotice('bucket-failing', false)
      expect(await read()).to.deep.equal([...VALUES, ...MORE])
    })
  )

  it(
    'is safe from another cluster on the same prefix',
    scenario(async (first) => {
      await first.offload(VALUES)
      const second = await withTopic({ ...first, ...(await first.addCluster('x', { brokerConfig: BROKER_CONFIG })) })
      await second.offload(MORE)
      await second.untilSwept()
      await first.untilNotice('another cluster also writes')
      expect([await first.read(), await second.read()]).to.deep.equal([VALUES, MORE])
    })
  )
})

describe('losses in a remote tier', () => {
  it(
    'stop local retention until the next generation has the local records',
    scenario(async ({ cluster, head, logOf, offload, read, send, set, store, until, untilNotice, weir, world }) => {
      await set({ 'local.retention.bytes': '-2' })
      await send(VALUES)
      await until(() => head().root !== undefined)
      await world.sleep(3_000)
      store.objects.clear()
      await untilNotice('lacks archive')
      await world.sleep(2_000)
      await set(CONFIGS)
      await world.sleep(3_000)
      for (const name of ['b1', 'b2']) expect(logOf(cluster.node(name)).localLogStartOffset).to.equal(0)
      await weir.admin.alterConfigs(CLUSTER, NEXT_GENERATION)
      await offload(MORE)
      await until(async () => (await weir.admin.describeBackup()).current)
      expect(await read()).to.deep.equal([...VALUES, ...MORE])
    })
  )

  it(
    'fail the backup check in the next generation if no replica has the records',
    scenario(async ({ offload, read, send, set, store, until, untilNotice, weir, world }) => {
      await offload(VALUES)
      store.objects.clear()
      await untilNotice('lacks archive')
      await weir.admin.alterConfigs(CLUSTER, NEXT_GENERATION)
      await send(MORE)
      await world.sleep(10_000)
      expect((await weir.admin.describeBackup()).problems.map((one) => one.topic)).to.include(topic)
      await set(DISABLE)
      await until(async () => (await weir.admin.describeBackup()).current)
      expect((await read()).slice(-MORE.length)).to.deep.equal(MORE)
    })
  )

  for (const fault of ['is emptied', 'hangs']) {
    it(
      `stop local retention at once, and no other retention, if the bucket ${fault}`,
      scenario(
        async ({ cluster, head, logOf, offload, read, send, set, store, until, weir, world }) => {
          await set({ 'local.retention.bytes': '-2' })
          await send(VALUES)
          await until(() => head().endOffset === logOf().segments.all.at(-1)!.baseOffset)
          const objects = [...store.objects]
          const heal = store.inject({ kind: 'hang', affects: () => fault === 'hangs' })
          store.objects.clear()
          await set(CONFIGS)
          await world.sleep(2_000)
          await weir.admin.createTopic({ name: 'plain', assignment: [[1]], configs: { 'retention.ms': '1' } })
          await weir.producer().send({ topic: 'plain', value: 'expired' })
          await until(async () => (await weir.admin.offsets('plain', 'start'))[0]!.offset === 1, 3_000)
          for (const name of ['b1', 'b2']) expect(logOf(cluster.node(name)).localLogStartOffset).to.equal(0)
          expect(await read()).to.deep.equal(VALUES)
          for (const [url, bytes] of objects) store.objects.set(url, bytes)
          heal()
          await offload()
        },
        { brokerConfig: { 'remote.upload.interval.ms': '30000', 'remote.storage.timeout.ms': '20000' } }
      )
    )
  }

  it(
    'cannot come from deleting an archive that the status calls unused',
    scenario(async ({ objects, offload, read, store, until, weir, world }) => {
      const earlier = async () => (await weir.admin.describeBackup()).earlierArchives
      await offload(VALUES)
      const { archiveId } = await weir.admin.describeBackup()
      // This keeps one segment from being copied.
      const uncopied = objects('.part')[1]
      const heal = store.inject({ kind: 'corrupt', affects: ({ url }) => url === uncopied })
      await weir.admin.alterConfigs(CLUSTER, NEXT_GENERATION)
      await world.sleep(3_000)
      await offload(MORE)
      await world.sleep(5_000)
      await weir.admin.alterConfigs(CLUSTER, { set: { 'remote.backup.retention.ms': '3600000' } })
      expect(await earlier()).to.deep.equal([{ archiveId, url: BUCKET_URL, needed: true }])
      heal()
      await world.sleep(20_000)
      expect(await earlier()).to.deep.equal([{ archiveId, url: BUCKET_URL, needed: true }])
      await weir.admin.alterConfigs(CLUSTER, { unset: ['remote.backup.retention.ms'] })
      await until(async () => !(await earlier())[0]!.needed)
      for (const url of store.urls(`${BUCKET_URL}/${archiveId}/`)) store.objects.delete(url)
      await until(async () => (await earlier()).length === 0)
      await offload(['last'])
      expect(await read()).to.deep.equal([...VALUES, ...MORE, 'last'])
    })
  )

  for (const suffix of ['.part', '.index']) {
    it(
      `name the offset to trim to (${suffix})`,
      scenario(async ({ logOf, objects, offload, read, store, untilNotice, weir }) => {
        await offload(['lost'])
        for (const url of objects(suffix)) store.lose(url)
        await offload(VALUES)
        await logOf().tier.readForRepair(0, 1).catch(String)
        await untilNotice('--before 1`')
        await weir.admin.trimPartition(PARTITION, 1)
        expect(await read()).to.deep.equal(VALUES)
      })
    )
  }

  it(
    'cannot come from a full disk, a crash and a rollback',
    scenario(
      async ({ cluster, head, offload, read, send, store, until, weir, world }) => {
        await offload(VALUES)
        const backup = decodeBackup((await weir.admin.backupQuorum()).data, 'the backup')
        const heal = store.inject({ kind: 'denied', affects: ({ url }) => !/\/tier\/|identity$/.test(url) })
        for (const { disk } of cluster.brokers) disk.failNext('write', /replica-state/, 'ENOSPC', false)
        await send(MORE)
        await until(() => head().endOffset > VALUES.length)
        await world.sleep(2_000)
        for (const node of cluster.brokers) {
          node.losePower()
          node.disk.heal()
        }
        heal()
        await replaceQuorum(cluster, backup)
        await until(() => cluster.brokers.every(({ isServing }) => isServing))
        await offload(['last'])
        expect(await read()).to.deep.equal([...VALUES, ...MORE, 'last'])
      },
      { hasChangingQuorum: true }
    )
  )
})

describe('repair of a remote tier', () => {
  const DAMAGE = {
    removed: () => undefined,
    flipped: (bytes: Uint8Array) => bytes.map((byte, at) => (at === 20 ? byte ^ 1 : byte)),
    truncated: (bytes: Uint8Array) => bytes.slice(0, -1)
  }

  for (const [suffix, how] of [
    ['.part', 'removed'],
    ['.part', 'flipped'],
    ['.part', 'truncated'],
    ['.index', 'removed'],
    ['.index', 'flipped'],
    ['.node', 'removed']
  ] as const) {
    it(
      `keeps the local copy until a ${how} ${suffix} is uploaded again`,
      scenario(async (tiered) => {
        const { logOf, objects, offload, read, restart, set, store, untilNotice, untilSwept, upload, world } = tiered
        await upload(VALUES)
        await untilSwept()
        const url = objects(suffix).slice(0, 2).at(-1)!
        const intact = store.objects.get(url)!
        const start = Number(url.split('-').at(-2))
        const heal = store.inject({ kind: 'denied', affects: isTierPut })
        const damaged = DAMAGE[how](intact)
        store.lose(url)
        if (damaged !== undefined) store.objects.set(url, damaged)
        // No broker may have the node in its cache.
        if (suffix === '.node') await restart()
        await set(CONFIGS)
        await world.sleep(3_000)
        expect(logOf().localLogStartOffset).to.equal(start)
        await untilNotice('local segments are kept')
        heal()
        await offload(['last'])
        expect(await read()).to.deep.equal([...VALUES, 'last'])
        if (suffix === '.part') expect(store.objects.get(url)).to.deep.equal(intact)
        await untilNotice('local segments are kept', false)
        await untilSwept()
      })
    )
  }

  it(
    'follows the background verification, long before local retention',
    scenario(async ({ objects, store, until, upload }) => {
      await upload(VALUES)
      const url = objects('.part')[1]!
      store.objects.delete(url)
      await until(() => store.objects.has(url))
    })
  )

  it(
    'rebuilds the root from the cache if no replica has the records',
    scenario(async ({ objects, offload, store, until, untilSwept }) => {
      await offload(VALUES)
      await untilSwept()
      const url = objects('.node')[0]!
      store.lose(url)
      await until(() => store.objects.has(url))
    })
  )

  it(
    'uses a follower if the leader has deleted its copy',
    scenario(async ({ cluster, objects, offload, read, set, store, until, upload }) => {
      await upload(VALUES)
      const heal = store.inject({ kind: 'denied', affects: ({ host, url }) => host === 'b2' && url.includes('/tier/') })
      await set(CONFIGS)
      await offload()
      expect(cluster.leaderOf(topic).id).to.equal(1)
      const url = objects('.part')[1]!
      store.objects.delete(url)
      heal()
      await until(() => store.objects.has(url))
      expect(await read()).to.deep.equal(VALUES)
    })
  )

  it(
    'confirms a backlog within one retention interval',
    scenario(
      async ({ head, logOf, set, until, upload }) => {
        await set({ 'internal.segment.bytes': '100' })
        await upload([...VALUES, ...MORE])
        await set(CONFIGS)
        await until(() => logOf().localLogStartOffset > 0)
        await until(() => logOf().localLogStartOffset === head().endOffset, 3_000)
      },
      { brokerConfig: { ...BROKER_CONFIG, 'log.retention.check.interval.ms': '10000' } }
    )
  )

  it(
    'replaces a trimmed first segment',
    scenario(async ({ objects, offload, read, set, store, upload, weir }) => {
      await upload(VALUES)
      await weir.admin.trimPartition(PARTITION, 2)
      store.objects.delete(objects('.part')[0]!)
      await set(CONFIGS)
      await offload()
      expect(await read()).to.deep.equal(VALUES.slice(2))
    })
  )
})

describe('segments in an earlier archive', () => {
  it(
    'are copied, so that a rescued topic outlives its original',
    scenario(async ({ addCluster, objects, offload, until, weir, world }) => {
      await offload(VALUES)
      await world.sleep(3_000)
      const originals = objects()
      await weir.admin.alterConfigs(CLUSTER, { set: { 'remote.backup.retention.ms': '20000' } })
      const side = await addCluster('x', { brokerConfig: { 'remote.storage.url': 's3://side' } })
      await side.weir.admin.restoreCluster({ from: BUCKET_URL })
      await side.weir.admin.waitForRestore()
      await weir.admin.deleteTopic(topic, { purge: true })
      await until(() => !objects().some((url) => originals.includes(url)))
      expect(objects('.part')).to.have.length(originals.filter((url) => url.endsWith('.part')).length)
      expect(await drain(side.weir.consumer({ topics: [topic], from: 'start' }))).to.deep.equal(VALUES)
    })
  )

  it(
    'are copied only at feature level 4, also after a long run of lost ones',
    scenario(
      async ({ objects, offload, read, set, store, untilNotice, weir, world }) => {
        await set({ 'internal.segment.bytes': '100' })
        await offload([...VALUES, ...MORE])
        const originals = objects()
        await weir.admin.alterConfigs(CLUSTER, NEXT_GENERATION)
        await world.sleep(3_000)
        expect(originals).to.include.members(objects())
        for (const url of objects('.index').slice(0, 40)) store.lose(url)
        await weir.admin.finalizeUpgrade()
        await untilNotice('cannot be copied')
        for (const url of originals) store.objects.delete(url)
        await weir.admin.trimPartition(PARTITION, 40)
        expect(await read()).to.deep.equal(MORE.slice(10))
        await untilNotice('cannot be copied', false)
      },
      { controllerConfig: { 'initial.feature.level': '3' } }
    )
  )

  it(
    'keep their archive needed while their topic is deleted, and are copied after an undelete',
    scenario(async ({ objects, offload, read, store, until, weir, world }) => {
      const isNeeded = async () => (await weir.admin.describeBackup()).earlierArchives[0]!.needed
      await offload(VALUES)
      const originals = objects()
      await weir.admin.deleteTopic(topic)
      await weir.admin.alterConfigs(CLUSTER, NEXT_GENERATION)
      await world.sleep(10_000)
      expect(await isNeeded()).to.equal(true)
      await weir.admin.undeleteTopic(topic)
      await until(async () => !(await isNeeded()), 30_000)
      for (const url of originals) store.objects.delete(url)
      expect(await read()).to.deep.equal(VALUES)
    })
  )

  it(
    'are copied around a missing part',
    scenario(async ({ objects, offload, read, send, set, store, untilNotice, weir }) => {
      const values = numbered('v', 20).map((value) => value.padEnd(900_000))
      await set({
        'internal.segment.bytes': '30000000',
        'local.retention.bytes': '-2',
        'remote.backup.enable': 'false'
      })
      await send(values)
      await set({ 'local.retention.bytes': '0' })
      await offload()
      const originals = objects()
      const parts = objects('.part')
      expect(parts).to.have.length(3)
      const bytes = store.objects.get(parts[1]!)!
      store.objects.delete(parts[1]!)
      await weir.admin.alterConfigs(CLUSTER, NEXT_GENERATION)
      await untilNotice('cannot be copied')
      for (const url of parts) store.objects.delete(url)
      store.objects.set(parts[1]!, bytes)
      await untilNotice('cannot be copied', false)
      for (const url of originals) store.objects.delete(url)
      expect((await read()).map((value) => value.trimEnd())).to.deep.equal(numbered('v', 20))
    })
  )

  it(
    'are copied around a missing one, which is reported until it returns',
    scenario(async ({ objects, offload, read, store, untilNotice, weir }) => {
      await offload(VALUES)
      const originals = objects()
      const parts = objects('.part')
      const bytes = store.objects.get(parts[1]!)!
      store.objects.delete(parts[1]!)
      await weir.admin.alterConfigs(CLUSTER, NEXT_GENERATION)
      await untilNotice('cannot be copied')
      await offload(['last'])
      expect(objects('.part').filter((url) => !parts.includes(url))).to.have.length(parts.length)
      store.objects.set(parts[1]!, bytes)
      await untilNotice('cannot be copied', false)
      for (const url of originals) store.objects.delete(url)
      expect(await read()).to.deep.equal([...VALUES, 'last'])
    })
  )
})

describe('a timestamp in the future', () => {
  for (const isRestarted of [false, true]) {
    it(
      `delays neither the upload nor local retention${isRestarted ? ' after a restart' : ''}`,
      scenario(async ({ offload, read, restart, send, set, weir }) => {
        await set({
          'local.retention.bytes': '-2',
          'local.retention.ms': '10000',
          'remote.copy.lag.ms': '5000',
          'message.timestamp.after.max.ms': String(Number.MAX_SAFE_INTEGER)
        })
        await weir.producer().send({ ...PARTITION, value: 'future', timestamp: Date.UTC(2200, 0) })
        if (isRestarted) await restart()
        else await send(VALUES)
        await offload()
        expect(await read()).to.deep.equal(['future', ...(isRestarted ? [] : VALUES)])
      })
    )
  }
})
