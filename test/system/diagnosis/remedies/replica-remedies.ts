// The states of replicas and their disks for which a command is recommended.

import { expect } from 'chai'

import { noop } from '../../../../src/lib/base/async.ts'
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { flipBit } from '../../../tools/sim/disk-corruption.ts'
import { damageFiles, takeSnapshot, type DirectorySnapshot } from '../../../tools/sim/file-faults.ts'
import type { Settings, SimulatedRemedy, SimulatedState } from './simulated-state.ts'

const TARGET = { topic: 't', partition: 0 }
const RESERVE = { brokerConfig: { 'log.min.free.bytes': '1000000' } }
const volumes = new WeakMap<SimulatedState, DirectorySnapshot>()

function saveVolume(sim: SimulatedState): void {
  volumes.set(sim, takeSnapshot(sim.broker(1).disk, sim.broker(1).dir))
}

async function startWithSavedVolume(sim: SimulatedState): Promise<void> {
  const { dir, disk } = sim.broker(1)
  await sim.kill(1)
  damageFiles(disk, dir, { fault: 'rollBackDisk', snapshot: volumes.get(sim)!, random: sim.world.random })
  await sim.start(1)
}

async function unmounted(sim: SimulatedState): Promise<void> {
  await sim.create([1])
  await sim.kill(1)
  saveVolume(sim)
  sim.broker(1).loseDisks()
  await sim.start(1)
}

async function remount(sim: SimulatedState): Promise<void> {
  await startWithSavedVolume(sim)
  expect((await sim.admin.describeHealth()).problems).to.deep.equal([])
  expect((await sim.weir.search({ topic: 't' })).records).to.have.length(3)
}

async function staleSurvivor(sim: SimulatedState): Promise<void> {
  await sim.create([1, 2])
  await sim.kill(2)
  await sim.write(2)
  await sim.world.sleep(6_000)
  await sim.kill(1)
  await sim.start(2)
}

async function lost(sim: SimulatedState): Promise<void> {
  await staleSurvivor(sim)
  await sim.admin.electUncleanLeader(TARGET)
  await sim.start(1)
}

async function lostTransactionState(sim: SimulatedState): Promise<void> {
  const target = { topic: TRANSACTIONS_TOPIC, partition: 0 }
  const producer = sim.weir.producer({ transactionalId: 'x' })
  const commit = () => producer.transaction((open) => open.send({ topic: 't', value: 'v' }))
  await sim.create([3])
  await commit()
  await sim.admin.movePartitions([{ ...target, replicas: [1, 2] }])
  await sim.world.sleep(6_000)
  await sim.kill(2)
  await commit()
  await sim.world.sleep(6_000)
  await sim.kill(1)
  await sim.start(2)
  await sim.admin.electUncleanLeader(target)
  await sim.start(1)
}

async function conflict(sim: SimulatedState): Promise<void> {
  await sim.create([1, 2])
  await sim.world.sleep(6_000)
  saveVolume(sim)
  await sim.write(5)
  await sim.world.sleep(6_000)
  await sim.kill(2)
  await startWithSavedVolume(sim)
  await sim.world.sleep(sim.cluster.recoveryTimeoutMs)
  await sim.write(1)
  await sim.start(2)
}

const corrupt = (topic: string, replicas: number[], configs?: Settings) => async (sim: SimulatedState) => {
  await sim.create(replicas, configs)
  for (const offset of [1, 2, 3]) await sim.commit(offset)
  for (const id of replicas) sim.broker(id).stop()
  await sim.world.until(() => replicas.every((id) => !sim.broker(id).isUp), 60_000)
  for (const id of replicas)
    expect(flipBit(sim.broker(id), { topic, index: 0 }, { endOffset: 1 }, sim.world.random)).to.equal(true)
  await sim.start(...replicas)
  await sim.weir.search({ topic }).catch(noop)
}

const hung = (replicas: number[]) => async (sim: SimulatedState) => {
  await sim.create(replicas)
  sim.broker(1).disk.hang('sync', /./)
  sim.write(1).catch(noop)
}

export const REPLICA_REMEDIES: readonly SimulatedRemedy[] = [
  { state: 'a missing topic', ask: 'explain t', code: 'not-found', inspect: ['topic: topic list'] },
  {
    state: 'a stale survivor',
    stage: staleSurvivor,
    ask: 'explain t',
    code: 'no-leader',
    fix: ['replication: partition elect']
  },
  ...['cluster health', 'doctor', 'explain broker 1'].map(
    (ask): SimulatedRemedy => ({
      state: 'an unmounted volume',
      stage: unmounted,
      ask,
      code: 'volume-missing',
      fix: [],
      finish: remount
    })
  ),
  {
    state: 'a volume that is gone',
    stage: unmounted,
    ask: 'cluster health',
    code: 'volume-missing',
    fix: ['health-catalog: partition elect']
  },
  ...['doctor', 'explain broker 1'].map(
    (ask): SimulatedRemedy => ({
      state: 'a volume that is gone',
      stage: unmounted,
      ask,
      code: 'volume-missing',
      fix: ['partition elect']
    })
  ),
  {
    state: 'a lost volume',
    stage: unmounted,
    ask: 'explain t',
    code: 'no-leader',
    says: /Stop broker 1, mount the volume.*Only if/,
    fix: ['partition elect']
  },
  {
    state: 'a replaced disk at feature level 3',
    cluster: { controllerConfig: { 'initial.feature.level': '3' } },
    stage: async (sim) => {
      await unmounted(sim)
      // The old disk is attached to a machine whose broker is stopped.
      const { dir, disk } = sim.broker(3)
      await sim.kill(3)
      damageFiles(disk, dir, { fault: 'rollBackDisk', snapshot: volumes.get(sim)!, random: sim.world.random })
    },
    files: [3, /t-0$/],
    ask: 'explain t',
    code: 'no-leader',
    inspect: ['replication: log export'],
    fix: ['partition elect']
  },
  {
    state: 'an unclean election',
    stage: lost,
    ask: 'cluster health',
    code: 'data-loss',
    inspect: ['health-catalog: loss list']
  },
  {
    state: 'an unclean election',
    stage: lost,
    files: [1, /quarantine\/.*t-0/],
    ask: 'explain t',
    code: 'data-loss',
    inspect: ['loss: log quarantine', 'loss: log export'],
    fix: ['loss: loss acknowledge']
  },
  {
    state: 'lost transaction state',
    cluster: { brokerConfig: { 'transaction.state.log.replication.factor': '2', 'min.insync.replicas': '1' } },
    stage: lostTransactionState,
    files: [1, /quarantine\/.*__transaction_state-0/],
    ask: `explain ${TRANSACTIONS_TOPIC}`,
    code: 'data-loss',
    says: /Restart the transactional producers/,
    inspect: ['log quarantine', 'log export', 'loss: explain'],
    fix: ['loss acknowledge'],
    values: { TOPIC: 't' }
  },
  {
    state: 'diverged logs',
    stage: conflict,
    ask: 'cluster health',
    code: 'log-conflict',
    inspect: ['health-catalog: explain'],
    values: { TOPIC: 't' }
  },
  {
    state: "keeping the leader's log",
    stage: conflict,
    ask: 'explain t',
    code: 'log-conflict',
    fix: ['loss: partition elect … --broker 1']
  },
  {
    state: "keeping the follower's log",
    stage: conflict,
    ask: 'explain t',
    code: 'log-conflict',
    fix: ['partition elect … --broker 2']
  },
  {
    state: 'a stray directory',
    stage: async (sim) => {
      await sim.create([1])
      const { dir, disk } = sim.broker(1)
      sim.broker(1).stop()
      await sim.world.until(() => !sim.broker(1).isUp, 60_000)
      const files = takeSnapshot(disk, dir)
      volumes.set(sim, new Map([...files, [`t-0.${'0'.repeat(32)}-stray`, files.get('t-0')!]]))
      await startWithSavedVolume(sim)
    },
    files: [1, /-stray$/],
    ask: 'cluster health',
    code: 'stray-replicas',
    inspect: ['health-catalog: log export'],
    finish: (_, output) => expect(output.trim().split('\n')).to.have.length(3)
  },
  {
    state: 'a sole replica',
    stage: corrupt('t', [1]),
    ask: 'explain t',
    code: 'records-corrupt',
    fix: ['health-catalog: loss accept']
  },
  {
    state: 'a sole replica',
    stage: corrupt('t', [1]),
    ask: 'cluster health',
    code: 'records-corrupt',
    says: /no replica has/,
    fix: ['loss accept']
  },
  {
    state: 'both replicas',
    stage: corrupt('t', [1, 2]),
    ask: 'explain t',
    code: 'records-corrupt',
    fix: ['loss accept']
  },
  {
    state: 'a compacted topic',
    stage: corrupt('t', [1], { 'cleanup.policy': 'compact' }),
    ask: 'explain t',
    code: 'records-corrupt',
    fix: ['loss accept']
  },
  {
    state: 'the offsets topic',
    cluster: { brokers: 1 },
    stage: corrupt(OFFSETS_TOPIC, [1]),
    ask: `explain ${OFFSETS_TOPIC}`,
    code: 'records-corrupt',
    fix: ['loss accept'],
    finish: (sim) => sim.commit(2)
  },
  {
    state: 'a dead follower',
    stage: (sim) => sim.create([1, 2], { 'min.insync.replicas': '2' }).then(() => sim.kill(2)),
    ask: 'explain t',
    code: 'under-min-isr',
    fix: ['replication: topic alter']
  },
  {
    state: 'two dead followers',
    cluster: { brokerConfig: { 'min.insync.replicas': '2' } },
    stage: async (sim) => {
      await sim.create([1])
      await sim.commit(1)
      await sim.kill(2, 3)
    },
    ask: `explain ${OFFSETS_TOPIC}`,
    code: 'under-min-isr',
    fix: ['topic alter']
  },
  {
    state: 'a full leader',
    cluster: RESERVE,
    stage: (sim) => sim.create([1]).then(() => sim.broker(1).disk.fill(0)),
    ask: 'explain t',
    code: 'disk-full',
    inspect: ['replication: explain broker']
  },
  {
    state: 'a full follower',
    cluster: RESERVE,
    stage: async (sim) => {
      await sim.create([1, 2])
      sim.broker(2).disk.fill(0)
      await sim.write(20, { value: 'v'.repeat(200_000) })
    },
    ask: 'explain t',
    code: 'replica-disk-full',
    inspect: ['replication: explain broker']
  },
  {
    state: 'a follower that is cut off',
    stage: (sim) => sim.create([1, 2]).then(() => sim.cluster.split(['b2'], ['c1', 'b1', 'b3'])),
    ask: 'explain t',
    code: 'replica-fenced',
    inspect: ['replication: explain broker']
  },
  {
    state: "a leader's hung disk",
    stage: hung([1, 2, 3]),
    ask: 'explain t',
    code: 'disk-holds-high-watermark',
    fix: ['replication: node drain'],
    // The finding would also clear after log.io.timeout.ms.
    finish: ({ cluster }) => expect(cluster.leaderOf('t').id).not.to.equal(1)
  },
  {
    state: "a sole replica's hung disk",
    stage: hung([1]),
    ask: 'explain t:0',
    code: 'disk-holds-high-watermark',
    says: /Check the disk of broker 1\.$/,
    fix: [],
    finish: (sim) => sim.broker(1).disk.heal()
  },
  {
    state: 'a move to a dead broker',
    stage: async (sim) => {
      await sim.create([1])
      await sim.kill(2)
      await sim.admin.movePartitions([{ ...TARGET, replicas: [2] }])
    },
    ask: 'explain t',
    code: 'move-stalled',
    inspect: ['replication: partition moves']
  }
]
