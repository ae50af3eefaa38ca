// The states of retention, compaction, buckets and mirrors for which a command is recommended.

import { valueOf } from '../../../../src/lib/base/error-code.ts'
import { expect } from 'chai'

import { noop } from '../../../../src/lib/base/async.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { BUCKET_URL } from '../../../tools/sim/features/bucket/bucket-scenario.ts'
import { contents, localStart, TIERED } from '../../../tools/sim/features/bucket/restore-scenario.ts'
import { HOUR_MS, type SimulatedRemedy, type SimulatedState } from './simulated-state.ts'

const ask = 'explain t'
const COMPACT = { 'cleanup.policy': 'compact' }
const BUCKET = { brokerConfig: { 'remote.storage.url': BUCKET_URL, 'remote.upload.interval.ms': '1000' } }
const ENFORCED = { 'super.users': 'User:ANONYMOUS' }
const WITH_ACLS = { brokers: 1, brokerConfig: ENFORCED, controllerConfig: ENFORCED }

async function mixedAges(sim: SimulatedState): Promise<void> {
  await sim.create([1], { 'retention.ms': String(HOUR_MS) }, 0)
  await sim.write(1, { ageMs: HOUR_MS - 5_000 })
  await sim.write(1)
}

async function offlineBackup(sim: SimulatedState): Promise<void> {
  await sim.create([3])
  await sim.world.sleep(3_000)
  await sim.kill(3)
}

async function loseTierObject(sim: SimulatedState): Promise<void> {
  await sim.create([1], TIERED, 10)
  expect(await sim.world.until(() => localStart(sim, 't') > 0, 60_000)).to.equal(true)
  const { objects } = sim.cluster.network.objectStore
  const first =
    [...objects.keys()].find((url) => /tier.*part$/.test(url)) ?? expect.fail([...objects.keys()].join('\n'))
  objects.delete(first)
}

async function damagedBackup(sim: SimulatedState): Promise<void> {
  await loseTierObject(sim)
  await sim.world.sleep(3_000)
  await sim.admin.verifyBackup()
}

async function mirrored(sim: SimulatedState): Promise<SimulatedState> {
  const source = await sim.startOther({ brokers: 1 })
  await source.create([1])
  await sim.admin.createMirror({ name: 'm', source: { bootstrap: [source.broker(1).kafkaAddress] } })
  await sim.admin.waitForMirror('m', { timeoutMs: 60_000 })
  return source
}

async function stoppedMirror(sim: SimulatedState): Promise<void> {
  const source = await mirrored(sim)
  await source.admin.deleteTopic('t')
  await source.create([1])
}

/** Leaves the copy as it would be if the source had skipped offset 4. */
async function copyWithHole(sim: SimulatedState): Promise<void> {
  const source = await mirrored(sim)
  await sim.admin.pauseMirror('m')
  await sim.world.sleep(1_000)
  await source.write(3)
  const [original, copy] = [source.cluster, sim.cluster].map(
    (one) => one.leaderOf('t', 0).broker!.replicas.partition(one.image!.topicIdByName.get('t')!, 0)!
  )
  for (const offset of [3, 5]) {
    const { bytes } = await original!.log.read({ offset, endOffset: offset + 1, maxBytes: 0, atLeastOneBatch: true })
    valueOf(copy!.leader!.copies!.append(Buffer.from(bytes)))
  }
  await sim.admin.resumeMirror('m')
  await sim.admin.waitForMirror('m', { timeoutMs: 60_000 })
}

export const STORAGE_REMEDIES: readonly SimulatedRemedy[] = [
  {
    state: 'no limit',
    stage: (sim) => sim.create([1], { 'retention.ms': '-1' }),
    ask,
    code: 'retention-unlimited',
    fix: ['storage: topic alter'],
    values: { VALUE: '60000' }
  },
  {
    state: 'no policy',
    stage: (sim) => sim.create([1], { 'cleanup.policy': '' }),
    ask,
    code: 'retention-unlimited',
    fix: ['topic alter'],
    values: { VALUE: 'delete' }
  },
  {
    state: 'a record from the future',
    stage: (sim) => sim.create([1]).then(() => sim.write(1, { ageMs: -HOUR_MS / 2 })),
    ask,
    code: 'retention-future-timestamp',
    fix: ['topic trim'],
    values: { OFFSET: '4' }
  },
  {
    state: 'a large segment',
    stage: (sim) => sim.create([1], { 'retention.bytes': '2048' }, 20),
    ask,
    code: 'retention-whole-segments',
    says: /offsets 0 to/,
    fix: ['storage: topic alter … segment.bytes'],
    values: { VALUE: '1024' },
    finish: (sim) => sim.write(10)
  },
  {
    state: 'a long segment',
    stage: mixedAges,
    ask,
    code: 'retention-whole-segments',
    says: /each write postpones/,
    fix: ['storage: topic alter … segment.ms'],
    values: { VALUE: '1000' },
    finish: (sim) => sim.world.sleep(2_000).then(() => sim.write(1))
  },
  {
    state: 'expired records',
    stage: mixedAges,
    ask,
    code: 'retention-whole-segments',
    fix: ['storage: topic trim'],
    values: { OFFSET: '1' }
  },
  {
    state: 'one segment',
    stage: (sim) => sim.create([1], COMPACT),
    ask,
    code: 'compaction-active-segment',
    fix: ['storage: topic alter'],
    values: { VALUE: '1000' }
  },
  {
    state: 'one segment',
    stage: (sim) => sim.create([1]).then(() => sim.commit(1)),
    ask: `explain ${OFFSETS_TOPIC}`,
    code: 'compaction-active-segment',
    fix: ['topic alter'],
    values: { VALUE: '1000' }
  },
  {
    state: 'a high threshold',
    stage: (sim) => sim.create([1], { ...COMPACT, 'segment.bytes': '1024', 'min.cleanable.dirty.ratio': '1' }, 10),
    ask,
    code: 'compaction-dirty-ratio',
    fix: ['storage: topic alter'],
    values: { VALUE: '1000' }
  },
  {
    state: 'uploaded segments',
    cluster: BUCKET,
    stage: (sim) => sim.create([1], { ...TIERED, 'local.retention.bytes': '-2' }, 10),
    ask,
    code: 'tiered',
    says: /The bucket has.*from offset 0 on/,
    fix: ['storage: topic alter'],
    values: { VALUE: '1000' }
  },
  {
    state: 'jobs in an unavailable bucket',
    cluster: BUCKET,
    stage: async (sim) => {
      await sim.create([1], TIERED, 10)
      expect(await sim.world.until(() => localStart(sim, 't') > 0, 60_000)).to.equal(true)
      sim.cluster.network.objectStore.inject({ kind: 'unavailable' })
      sim.weir.worker({ group: 'q', topics: ['t'], onWarning: noop }, noop)
      await sim.world.sleep(5_000)
    },
    ask: 'explain queue q',
    code: 'jobs-unreadable',
    inspect: ['queue: doctor'],
    finish: (_sim, output) => expect(output).to.include('bucket')
  },
  {
    state: 'a missing object',
    cluster: BUCKET,
    stage: async (sim) => {
      await loseTierObject(sim)
      await sim.weir.search({ topic: 't', order: 'oldest' }).catch(noop)
    },
    ask: 'cluster health',
    code: 'bucket-failing',
    says: /topic trim/,
    fix: ['trim-advice: topic trim'],
    // The warning would also expire by itself.
    finish: async ({ weir }) => expect(await contents(weir, 't')).to.have.length(8),
    values: { TOPIC: 't' }
  },
  {
    state: 'an offline partition',
    cluster: BUCKET,
    stage: offlineBackup,
    ask: 'doctor',
    code: 'backup-behind',
    inspect: ['bucket: cluster backup status']
  },
  {
    state: 'an offline partition',
    cluster: BUCKET,
    stage: offlineBackup,
    ask: 'cluster health',
    code: 'bucket-failing',
    inspect: ['coordinator: cluster backup status']
  },
  {
    state: 'a lost tier object',
    cluster: BUCKET,
    stage: damagedBackup,
    ask: 'doctor',
    code: 'backup-damaged',
    inspect: ['cluster backup status'],
    finish: (_sim, output) => expect(output).to.match(/damaged[^]*t +0 +0 to 1 +missing/)
  },
  {
    state: 'a lost tier object',
    cluster: BUCKET,
    stage: damagedBackup,
    ask: 'cluster health',
    code: 'bucket-failing',
    says: /missing or corrupt objects/,
    inspect: ['maintenance: cluster backup status']
  },
  {
    state: 'a slow restore',
    cluster: { brokerConfig: { 'remote.storage.url': BUCKET_URL } },
    stage: async (sim) => {
      const old = await sim.startOther(BUCKET)
      await old.create([1], COMPACT)
      await sim.world.sleep(5_000)
      for (const node of old.cluster.nodes) node.kill()
      sim.cluster.network.objectStore.latencyMs = 500
      await sim.admin.restoreCluster({ from: BUCKET_URL })
    },
    ask: 'cluster health',
    code: 'restore-running',
    fix: ['health-catalog: cluster restore'],
    values: { URL: BUCKET_URL }
  },
  { state: 'a missing mirror', ask: 'explain mirror m', code: 'not-found', inspect: ['mirror: mirror list'] },
  { state: 'a copy', stage: mirrored, ask, code: 'topic-mirrored', fix: ['mirror: mirror promote'] },
  {
    state: 'a paused mirror',
    stage: (sim) => mirrored(sim).then(() => sim.admin.pauseMirror('m')),
    ask: 'explain mirror m',
    code: 'mirror-paused',
    fix: ['measurement: mirror resume']
  },
  {
    state: 'a hole in a copy',
    stage: copyWithHole,
    ask: 'explain mirror m',
    code: 'mirror-difference',
    says: /skips offsets 4 to 4/,
    fix: ['measurement: topic delete']
  },
  {
    state: 'a re-created source',
    stage: stoppedMirror,
    ask: 'explain mirror m',
    code: 'mirror-stopped',
    inspect: ['mirror: mirror status']
  },
  {
    state: 'a re-created source',
    stage: stoppedMirror,
    ask: 'cluster health',
    code: 'mirror-stopped',
    inspect: ['health-catalog: mirror list', 'health-catalog: mirror status'],
    values: { NAME: 'm' }
  },
  {
    state: 'a throttled mirror',
    stage: async (sim) => {
      const source = await sim.startOther({ brokers: 1 })
      await source.create([1])
      await source.write(30, { value: 'v'.repeat(200_000) })
      await sim.admin.createMirror({
        name: 'm',
        source: { bootstrap: [source.broker(1).kafkaAddress] },
        bytesPerSecond: 10_000
      })
    },
    ask: 'explain mirror m',
    code: 'mirror-behind',
    says: /left to copy/,
    fix: ['mirror: mirror update']
  },
  {
    state: 'an ACL on the source cluster',
    cluster: WITH_ACLS,
    stage: async (sim) => {
      const source = await sim.startOther(WITH_ACLS)
      await source.create([1])
      await source.admin.addAcls([
        { principal: 'User:a', operation: 'ALTER', resourceType: 'CLUSTER', resourceName: 'kafka-cluster' }
      ])
      await sim.admin.createMirror({
        name: 'm',
        source: { bootstrap: [source.broker(1).kafkaAddress] },
        topics: { exclude: ['local'] },
        copyAcls: true
      })
    },
    ask: 'explain mirror m',
    code: 'mirror-difference',
    says: /an ACL/i,
    fix: ['acl-advice: acl add']
  }
]
