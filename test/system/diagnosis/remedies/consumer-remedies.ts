// The states of groups, transactions and queues for which a command is recommended.

import { noop } from '../../../../src/lib/base/async.ts'
import type { ActiveJob, JobHandler, WorkerOptions } from '../../../../src/client/types.ts'
import { joinGroup, offsetCommit, syncGroup } from '../../../../src/lib/kafka/messages/group-messages.ts'
import { writeTxnMarkers } from '../../../../src/lib/kafka/messages/transaction-messages.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { hang } from '../../../tools/sim/features/queue/job-scenario.ts'
import { KafkaClient } from '../../../tools/sim/kafka-client.ts'
import { ProcessLifetime } from '../../../tools/sim/process-lifetime.ts'
import { HOUR_MS, type Settings, type SimulatedRemedy, type SimulatedState } from './simulated-state.ts'

const GROUP = 'explain group g'
const QUEUE = 'explain queue q'
const DEAD_LETTERS = { 'errors.deadletterqueue.topic.name': 'dlq.q' }
const TIMEOUT_MS = 10_000

function kafka({ cluster }: SimulatedState, topic: string): Promise<KafkaClient> {
  const client = { host: 'kafka', lifetime: new ProcessLifetime('kafka') }
  return KafkaClient.connect(cluster.network, client, cluster.leaderOf(topic).kafkaAddress)
}

const group = (then: (sim: SimulatedState) => Promise<unknown>) => async (sim: SimulatedState) => {
  await sim.create([1])
  await sim.commit(1)
  await then(sim)
}

async function openTransaction(sim: SimulatedState): Promise<void> {
  await sim.create([1, 2])
  const producer = sim.weir.producer({ transactionalId: 'my id', transactionTimeoutMs: 600_000 })
  producer.transaction((open) => open.send({ topic: 't', value: 'v' }).then(hang)).catch(noop)
  await sim.world.sleep(3_000)
}

function work(sim: SimulatedState, handler: JobHandler<ActiveJob>, options: Partial<WorkerOptions> = {}) {
  return sim.weir.worker({ group: 'q', topics: ['t'], onWarning: noop, onSettled: noop, ...options }, handler)
}

/** Runs a worker on 120 jobs with the same key. */
const queue =
  (set: Settings, handler: JobHandler<ActiveJob>, options?: Partial<WorkerOptions>) => async (sim: SimulatedState) => {
    await sim.create([1], {}, 120)
    if (Object.keys(set).length > 0) await sim.admin.alterConfigs({ scope: 'group', name: 'q' }, { set })
    const worker = work(sim, handler, options)
    await sim.world.sleep(3_000)
    return worker
  }

async function idleQueue(sim: SimulatedState): Promise<void> {
  await sim.create([1], { 'retention.ms': String(10 * HOUR_MS) }, 0)
  await sim.write(3, { ageMs: 9.5 * HOUR_MS })
  await sim.admin.resetQueue('q', 'start', { partitions: [{ topic: 't' }], execute: true })
}

const reject: JobHandler<ActiveJob> = (job) => job.reject()

export const CONSUMER_REMEDIES: readonly SimulatedRemedy[] = [
  {
    state: 'trimmed jobs',
    stage: async (sim) => {
      await idleQueue(sim)
      await sim.admin.trimPartition({ topic: 't', partition: 0 }, 2)
      await sim.world.sleep(11_000)
    },
    ask: 'cluster health',
    code: 'job-loss',
    inspect: ['health-catalog: loss list']
  },
  { state: 'a missing group', ask: GROUP, code: 'not-found', inspect: ['group: group list', 'group: queue list'] },
  {
    state: 'a dead coordinator',
    cluster: { brokerConfig: { 'offsets.topic.replication.factor': '1' } },
    stage: group((sim) => sim.kill(sim.cluster.leaderOf(OFFSETS_TOPIC).id)),
    ask: GROUP,
    code: 'coordinator-unavailable',
    inspect: ['group: explain']
  },
  {
    state: 'an offline partition',
    stage: group((sim) => sim.kill(1)),
    ask: GROUP,
    code: 'lag-unknown',
    inspect: ['group: explain']
  },
  {
    state: 'trimmed records',
    stage: group(({ admin }) => admin.trimPartition({ topic: 't', partition: 0 }, 2)),
    ask: GROUP,
    code: 'offset-out-of-range',
    fix: ['group: group reset']
  },
  {
    state: 'an offset beyond the end',
    stage: group(async (sim) => {
      const topics = [{ name: 't', partitions: [{ partitionIndex: 0, committedOffset: 9 }] }]
      await (await kafka(sim, OFFSETS_TOPIC)).send(offsetCommit, { groupId: 'g', memberId: '', topics }, TIMEOUT_MS, 2)
    }),
    ask: GROUP,
    code: 'offset-out-of-range',
    fix: ['group reset']
  },
  {
    state: 'a member that does not commit',
    stage: group(({ weir }) => weir.consumer({ group: 'g', topics: ['t'], autoCommit: false }).poll(TIMEOUT_MS)),
    ask: GROUP,
    code: 'consumer-stuck',
    inspect: ['group: consume']
  },
  {
    state: 'a misspelled topic',
    stage: group(async (sim) => {
      const client = await kafka(sim, OFFSETS_TOPIC)
      // A subscription in version 0: the topic "typo", and no user data.
      const protocols = [{ name: 'range', metadata: Buffer.from('00000000000100047479706fffffffff', 'hex') }]
      const request = {
        groupId: 'g',
        memberId: '',
        protocolType: 'consumer',
        protocols,
        sessionTimeoutMs: 60_000,
        rebalanceTimeoutMs: 60_000
      }
      const { generationId, memberId } = await client.send(joinGroup, request, TIMEOUT_MS, 2)
      await client.send(syncGroup, { groupId: 'g', generationId, memberId, assignments: [] }, TIMEOUT_MS, 1)
    }),
    ask: GROUP,
    code: 'topic-unassigned',
    inspect: ['group: explain topic']
  },
  {
    state: 'a stuck producer',
    stage: openTransaction,
    ask: 'explain t',
    code: 'open-transaction',
    fix: ['topic: transaction abort']
  },
  {
    state: 'an offline coordinator',
    cluster: { brokerConfig: { 'transaction.state.log.replication.factor': '1' } },
    stage: async (sim) => {
      await openTransaction(sim)
      await sim.kill(sim.cluster.leaderOf('__transaction_state').id)
    },
    ask: 'explain t',
    code: 'open-transaction',
    inspect: ['topic: partition producers']
  },
  {
    state: 'a marker that cannot be written',
    stage: async (sim) => {
      await sim.create([1, 2], { 'min.insync.replicas': '2' })
      const producer = sim.weir.producer({ transactionalId: 'x' })
      producer.transaction((open) => open.send({ topic: 't', value: 'v' }).then(() => sim.kill(2))).catch(noop)
    },
    ask: 'explain t',
    code: 'open-transaction',
    says: /writing the markers/,
    inspect: ['topic: transaction describe']
  },
  {
    state: 'a hanging transaction',
    stage: async (sim) => {
      await sim.create([1])
      const producer = sim.weir.producer({ transactionalId: 'x' })
      const commit = () =>
        producer.transaction((open) => open.send({ topic: 't', value: 'v' })).then(() => sim.world.sleep(1_000))
      await commit()
      const { producerEpoch, producerId } = await sim.admin.describeTransaction('x')
      // After a marker with this coordinator epoch, the partition ignores the markers of the real coordinator.
      const marker = { producerId, producerEpoch, transactionResult: false, coordinatorEpoch: 2 ** 30 }
      const markers = [{ ...marker, topics: [{ name: 't', partitionIndexes: [0] }] }]
      await (await kafka(sim, 't')).send(writeTxnMarkers, { markers }, TIMEOUT_MS, 1)
      await commit()
    },
    ask: 'explain t',
    code: 'untracked-transaction',
    fix: ['topic: transaction abort']
  },
  { state: 'a missing queue', ask: QUEUE, code: 'not-found', inspect: ['queue: queue list'] },
  {
    state: 'an offline partition',
    stage: (sim) => idleQueue(sim).then(() => sim.kill(1)),
    ask: QUEUE,
    code: 'no-leader',
    inspect: ['queue: explain']
  },
  {
    state: 'old jobs without a hold',
    stage: (sim) =>
      idleQueue(sim).then(() =>
        sim.admin.alterConfigs({ scope: 'group', name: 'q' }, { set: { 'share.hold.enable': 'false' } })
      ),
    ask: QUEUE,
    code: 'records-expiring',
    fix: ['queue: config alter topic'],
    values: { N: String(100 * HOUR_MS) }
  },
  {
    state: 'a queue that discards dead jobs',
    stage: (sim) =>
      idleQueue(sim).then(() =>
        sim.admin.alterConfigs({ scope: 'group', name: 'q' }, { set: { 'share.dead.jobs.keep': 'false' } })
      ),
    ask: QUEUE,
    code: 'no-dead-letter-topic',
    fix: ['queue: config alter group'],
    values: { NAME: 'q' }
  },
  {
    state: 'a pause',
    stage: (sim) => idleQueue(sim).then(() => sim.admin.pauseQueue('q')),
    ask: QUEUE,
    code: 'queue-paused',
    fix: ['delivery: queue resume']
  },
  {
    state: 'many running jobs',
    stage: queue({ 'share.partition.max.record.locks': '100' }, hang, { concurrency: 200 }),
    ask: QUEUE,
    code: 'unfinished-limit-reached',
    fix: ['queue: config alter group'],
    values: { N: '1000' }
  },
  {
    state: 'many blocked jobs',
    stage: queue({ 'share.partition.max.waiting.records': '5' }, hang, { ordering: 'key', concurrency: 2 }),
    ask: QUEUE,
    code: 'waiting-limit-reached',
    inspect: ['queue: queue jobs'],
    fix: ['queue: config alter group'],
    values: { N: '1000' }
  },
  {
    state: 'little memory for blocked jobs',
    cluster: { brokerConfig: { 'group.share.waiting.max.bytes': '1' } },
    stage: (sim) => queue({}, hang, { ordering: 'key', concurrency: 2 })(sim).then(() => sim.write(200)),
    ask: QUEUE,
    code: 'waiting-limit-reached',
    fix: ['queue: config alter broker'],
    values: { N: '100000000' }
  },
  {
    state: 'a hung job',
    stage: queue({}, hang, { ordering: 'key', concurrency: 2 }),
    ask: QUEUE,
    code: 'keys-blocked',
    inspect: ['delivery: queue jobs']
  },
  {
    state: 'a hung job',
    stage: queue({}, hang),
    ask: QUEUE,
    code: 'workers-stalled',
    inspect: ['delivery: queue jobs']
  },
  {
    state: 'a paused worker',
    stage: async (sim) => {
      const worker = await queue({}, noop)(sim)
      worker.pause()
      await sim.world.sleep(1_000)
      await sim.write(3)
    },
    ask: QUEUE,
    code: 'workers-stalled',
    inspect: ['delivery: queue describe']
  },
  {
    state: 'a low rate',
    stage: queue({ 'share.rate.limit.max': '1' }, noop),
    ask: QUEUE,
    code: 'rate-limited',
    fix: ['delivery: config alter group'],
    values: { N: '1000' }
  },
  {
    state: 'a dead job that blocks its key',
    stage: async (sim) => (await queue({}, reject, { ordering: 'key', blockKeyOnDead: true })(sim)).close(),
    ask: QUEUE,
    code: 'keys-blocked-by-dead-jobs',
    inspect: ['delivery: queue jobs … --state dead'],
    fix: ['delivery: queue redrive']
  },
  {
    state: 'a dead job that blocks its key for good',
    stage: async (sim) => (await queue({}, reject, { ordering: 'key', blockKeyOnDead: true })(sim)).close(),
    ask: QUEUE,
    code: 'keys-blocked-by-dead-jobs',
    fix: ['delivery: queue jobs … --cancel'],
    values: { JOB: 't:0:0' }
  },
  {
    state: 'rejected jobs',
    stage: async (sim) => (await queue({}, reject)(sim)).close(),
    ask: QUEUE,
    code: 'dead-letters',
    fix: ['queue: queue redrive']
  },
  {
    state: 'a deleted topic',
    stage: async (sim) => {
      await sim.admin.createTopic({ name: 'dlq.q' })
      await queue(DEAD_LETTERS, noop)(sim)
      await sim.admin.deleteTopic('dlq.q')
    },
    ask: QUEUE,
    code: 'dead-letter-topic-missing',
    fix: ['queue: topic create']
  },
  {
    state: 'a compacted dead-letter topic',
    stage: async (sim) => {
      await sim.admin.createTopics([{ name: 'dlq.q', configs: { 'cleanup.policy': 'compact' } }, { name: 'dlq.other' }])
      await queue(DEAD_LETTERS, reject)(sim)
    },
    ask: QUEUE,
    code: 'dead-letters-blocked',
    fix: ['config alter group'],
    values: { NAME: 'other' }
  },
  {
    state: 'dead jobs at feature level 2',
    cluster: { controllerConfig: { 'initial.feature.level': '2' } },
    stage: queue({}, reject),
    ask: QUEUE,
    code: 'dead-letters-blocked',
    fix: ['dead-records: cluster upgrade finalize']
  }
]
