// Tests that every reader and replica sees one log when most of it is in the bucket, in a simulated cluster.

import { expect } from 'chai'

import type { PreparationRun } from '../../../../../broker/replica/leader-preparations.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { fetch, listOffsets, offsetForLeaderEpoch } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { baseOffset } from '../../../../../src/lib/records/batch.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { bucketScenario, type BucketScenario } from './bucket-scenario.ts'
import { drain, numbered, produce, valuesOf } from '../../scenario-records.ts'
import type { SimNode } from '../../sim-node.ts'

const topic = 'tiered'
const PARTITION = { topic, partition: 0 }
const RESOURCE = { scope: 'topic', name: topic } as const
const VALUES = numbered('v', 40)
const TIMEOUT_MS = 10_000
const CONFIGS = { 'remote.storage.enable': 'true', 'internal.segment.bytes': '400', 'local.retention.bytes': '400' }

async function withTopic(base: BucketScenario) {
  const { cluster, kafka, until, weir } = base
  const assignment = [0, 1].map(() => [1, 2])
  const { topicId } = await weir.admin.createTopic({ name: topic, assignment, configs: CONFIGS })
  const logOf = (node: SimNode = cluster.leaderOf(topic)) => node.broker!.replicas.partition(topicId, 0)!.log
  const send = async (values: readonly string[], timestamp?: (index: number) => number) => {
    const producer = weir.producer()
    for (const [index, value] of values.entries()) {
      await producer.send({ ...PARTITION, value, ...(timestamp && { timestamp: timestamp(index) }) })
    }
    await producer.close()
  }
  return {
    ...base,
    logOf,
    send,
    /** Waits until all sealed segments are uploaded, and at most two are left on the leader's disk. */
    offload: () =>
      until(
        () => logOf().segments.all.length <= 3 && logOf().tier.endOffset === logOf().segments.all.at(-1)!.baseOffset
      ),
    move: async (replicas: readonly number[]) => {
      await weir.admin.movePartitions([{ ...PARTITION, replicas }])
      await until(async () => (await weir.admin.listMoves()).length === 0)
      await weir.admin.offsets(topic, 'end')
    },
    list: async (timestamp: number, partitionIndex = 0) => {
      const topics = [{ name: topic, partitions: [{ partitionIndex, timestamp }] }]
      const client = await kafka(cluster.leaderOf(topic))
      return (await client.send(listOffsets, { replicaId: -1, timeoutMs: 500, topics }, TIMEOUT_MS)).topics[0]!
        .partitions[0]!
    },
    /** Streams the committed records in the form that the broker decodes, which the SDK does not use. */
    streamDecoded: async () => {
      const peer = cluster.clientPorts('plain').network.dial(cluster.leaderOf(topic).address)
      const stream = peer.open(methods.data.fetchStream)
      const values = [] as string[]
      let offset = 0
      stream.handle({
        message: ({ partitions }) => {
          for (const { nextOffset, records } of partitions) {
            values.push(...records.map(({ value }) => Buffer.from(value!).toString()))
            offset = nextOffset
          }
        },
        end: noop,
        close: noop
      })
      stream.send({ open: { form: 0, creditBytes: 2 ** 20, isolation: 1 } })
      stream.send({ subscribe: { subscription: 1, partition: { ...PARTITION, offset, maxBytes: 0 } } })
      await until(() => offset === logOf().logEndOffset)
      return values
    },
    /** Fetches each partition from its entry in `offsets`, with read_committed. */
    fetchAt: async (offsets: readonly number[], maxWaitMs = 0, node = cluster.leaderOf(topic)) => {
      const partitions = offsets.map((fetchOffset, partition) => ({ partition, fetchOffset, partitionMaxBytes: 9_999 }))
      const request = { maxWaitMs, minBytes: 1, isolationLevel: 1, topics: [{ topic, partitions }] }
      return (await (await kafka(node)).send(fetch, request, TIMEOUT_MS, 12)).responses[0]!.partitions
    }
  }
}

function scenario(act: (tiered: Awaited<ReturnType<typeof withTopic>>) => Promise<void>): () => Promise<void> {
  const brokerConfig = { 'remote.upload.interval.ms': '1000' }
  return () => bucketScenario({ brokerConfig }, async (base) => act(await withTopic(base)))
}

describe('reads of a tiered topic', function () {
  this.timeout(60_000)
  it(
    'hide aborted records in the bucket and at the seam (redpanda#7819)',
    scenario(async ({ fetchAt, logOf, offload, streamDecoded, weir }) => {
      const producer = weir.producer({ transactionalId: 't' })
      for (const name of ['a', 'kept', 'b']) {
        await producer
          .transaction(async (transaction) => {
            for (const value of numbered(name, 24)) await transaction.send({ ...PARTITION, value })
            if (name !== 'kept') throw new Error('abort')
          })
          .catch(noop)
      }
      await offload()
      expect(logOf().localLogStartOffset).to.be.within(51, 73)
      const isolation = 'read_committed'
      const kept = numbered('kept', 24)
      expect(await streamDecoded()).to.deep.equal(kept)
      expect(await drain(weir.consumer({ topics: [topic], from: 'start', isolation }))).to.deep.equal(kept)
      expect(valuesOf((await weir.search({ topic, isolation, order: 'oldest' })).records)).to.deep.equal(kept)
      for (const offset of [0, 12, logOf().localLogStartOffset - 1]) {
        expect((await fetchAt([offset]))[0]!.abortedTransactions, `offset ${offset}`).to.have.length(1)
      }
      const set = { 'share.isolation.level': isolation, 'share.auto.offset.reset': 'earliest' }
      await weir.admin.alterConfigs({ scope: 'group', name: 'q' }, { set })
      const jobs: string[] = []
      await new Promise((resolve) => {
        weir.worker({ group: 'q', topics: [topic] }, (job) => {
          if (jobs.push(job.text()) === kept.length) resolve(undefined)
        })
      })
      expect(jobs).to.deep.equal(kept)
    })
  )

  it(
    'search a cold partition together with a local one',
    scenario(async ({ offload, send, store, weir }) => {
      await send(VALUES)
      await produce(weir, topic, ['hot'], 1)
      await offload()
      store.inject({ kind: 'slow', delayMs: 100 })
      expect(valuesOf((await weir.search({ topic, order: 'oldest' })).records)).to.deep.equal([...VALUES, 'hot'])
    })
  )

  it(
    'report the lag of many cold positions promptly while the bucket hangs',
    scenario(async ({ cluster, offload, send, store, world }) => {
      await send(VALUES)
      await offload()
      store.inject({ kind: 'hang' })
      const peer = cluster.clientPorts('plain').network.dial(cluster.leaderOf(topic).address)
      const partitions = Array.from({ length: 320 }, (_, index) => ({ ...PARTITION, offset: index >> 5 }))
      const startMs = world.nowMs
      const lags = await peer.call(methods.data.describeLag, { partitions }, 60_000)
      expect(lags.partitions.at(-1)).to.include({ records: VALUES.length - 9, timestamp: -1 })
      expect(world.nowMs - startMs).to.be.below(2_000)
    })
  )

  it(
    'repair the only replica from the bucket, after an outage',
    scenario(async ({ cluster, logOf, move, send, store, until, weir, world }) => {
      await weir.admin.alterConfigs(RESOURCE, { unset: ['local.retention.bytes'] })
      await move([1])
      await send(VALUES)
      await until(() => logOf().tier.endOffset > 20)
      const heal = store.inject({ kind: 'unavailable' })
      cluster.node('b1').disk.peek(logOf().segments.all[0]!.files()[0]!)!.rot.set(65, 1)
      const request = { offset: 0, endOffset: 1, maxBytes: 1, atLeastOneBatch: true, skipsCache: true }
      await Promise.resolve(logOf().read(request)).catch(noop)
      await world.sleep(3_000)
      expect(logOf().corruptRanges.map(({ hasNoIntactReplica }) => hasNoIntactReplica === true)).to.deep.equal([false])
      heal()
      await until(() => logOf().corruptRanges.length === 0)
      expect((await logOf().read(request)).nextOffset).to.equal(1)
    })
  )

  it(
    'delay only the cold partition of a mirror while the bucket hangs',
    scenario(async ({ addCluster, cluster, send, store, until, weir }) => {
      await send(VALUES)
      const brokerConfig = { 'remote.storage.timeout.ms': '30000' }
      const target = await addCluster('m', { brokers: 1, brokerConfig })
      const { admin } = target.weir
      await admin.createMirror({ name: 'm', source: { bootstrap: [cluster.node('b1').kafkaAddress] } })
      await admin.waitForMirror('m', { timeoutMs: 60_000 })
      await admin.pauseMirror('m')
      await admin.alterConfigs(RESOURCE, { set: { 'remote.storage.enable': 'true', 'local.retention.bytes': '0' } })
      const { replicas } = target.cluster.leaderOf(topic).broker!
      const copyOf = (index: number) =>
        replicas.partitions().find((one) => one.topic === topic && one.index === index)!.log
      await until(() => copyOf(0).tier.isOnlyRemote, 200_000)
      const heal = store.inject({ kind: 'hang' })
      await admin.resumeMirror('m')
      for (const end of [1, 2, 3]) {
        await produce(weir, topic, ['hot'], 1)
        await until(() => copyOf(1).logEndOffset === end, 5_000)
      }
      heal()
      await send(['next'])
      await until(() => copyOf(0).logEndOffset === VALUES.length + 1)
    })
  )

  it(
    'find offsets by time and by tier',
    scenario(async ({ cluster, list, logOf, offload, send, weir }) => {
      const baseMs = cluster.node('b1').clock.wallMs - 1_000
      await send(VALUES, (index) => baseMs + (index === 7 ? 900 : index))
      await offload()
      const offsetsAt = (...times: number[]) => Promise.all(times.map(async (time) => (await list(time)).offset))
      const { endOffset } = logOf().tier
      expect(await offsetsAt(-2, -3, -5, -6, baseMs + 3, baseMs + 39, baseMs + 901)).to.deep.equal([
        0,
        7,
        endOffset - 1,
        endOffset,
        3,
        7,
        -1
      ])
      expect((await list(-4)).offset)
        .to.equal(logOf().localLogStartOffset)
        .and.be.above(20)
      expect((await list(-6, 1)).offset).to.equal(-1)
      await produce(weir, topic, ['pending'], 1)
      expect([(await list(-5, 1)).offset, (await list(-6, 1)).offset]).to.deep.equal([-1, 0])
      await weir.admin.trimPartition(PARTITION, 8)
      expect(await offsetsAt(-2, -3, baseMs + 3, baseMs + 39)).to.deep.equal([8, 39, 8, 39])
    })
  )

  for (const kind of ['hang', 'unavailable', 'corrupt'] as const) {
    it(
      `delay only the cold partition, and skip nothing (bucket fault: ${kind})`,
      scenario(async ({ fetchAt, list, offload, send, store, until, weir, world }) => {
        await send(VALUES)
        await offload()
        await weir.admin.resetGroup('g', 'start', { partitions: [PARTITION], execute: true })
        await weir.admin.alterConfigs({ scope: 'group', name: 'q' }, { set: { 'share.auto.offset.reset': 'earliest' } })
        const heal = store.inject({ kind })
        const jobs: string[] = []
        const warnings: string[] = []
        weir.worker(
          { group: 'q', topics: [topic], onWarning: ({ message }) => void warnings.push(message) },
          (job) => void jobs.push(job.text())
        )
        const consumer = weir.consumer({ topics: [topic], from: 'start' })
        expect(await consumer.poll(5_000)).to.deep.equal([])
        for (const [offset, value] of numbered('hot', 4).entries()) {
          const startMs = world.nowMs
          await produce(weir, topic, [value], 1)
          expect(valuesOf(await consumer.poll(5_000))).to.deep.equal([value])
          expect(baseOffset((await fetchAt([0, offset], 5_000))[1]!.records!)).to.equal(offset)
          await until(() => jobs.includes(value))
          expect(world.nowMs - startMs).to.be.below(500)
        }
        expect((await fetchAt([0]))[0]!.errorCode).to.equal(ErrorCode.KAFKA_STORAGE_ERROR)
        expect((await list(1)).errorCode).to.be.oneOf([ErrorCode.KAFKA_STORAGE_ERROR, ErrorCode.REQUEST_TIMED_OUT])
        expect((await weir.admin.describeGroup('g')).partitions[0]).to.include({ records: VALUES.length, behindMs: -1 })
        await until(() => warnings.length > 0)
        expect(warnings[0]).to.include('from the bucket').and.not.include('s3://')
        heal()
        expect(await drain(consumer)).to.deep.equal(VALUES)
        await until(() => jobs.length >= VALUES.length + 4)
        expect(jobs).to.have.members([...VALUES, ...numbered('hot', 4)])
      })
    )
  }

  it(
    'finish a download that takes longer than any fetch (tiered-storage#404)',
    scenario(async ({ fetchAt, offload, send, store, until }) => {
      await send(VALUES)
      await offload()
      store.inject({ kind: 'slow', delayMs: 1_500 })
      const sizes: number[] = []
      await until(async () => sizes.push((await fetchAt([0], 100))[0]!.records!.length) > 0 && sizes.at(-1)! > 0)
      expect(sizes.length).to.be.above(2)
    })
  )

  it(
    'are served by a replica that joined without the bucket (KAFKA-15351, redpanda#14402)',
    scenario(async ({ cluster, fetchAt, kafka, logOf, move, offload, send, store, until, weir }) => {
      await send(VALUES.slice(0, 5))
      const { latestEpoch: leaderEpoch } = logOf().epochs
      await move([2])
      await send(VALUES.slice(5))
      await offload()
      const heal = store.inject({ kind: 'hang' })
      await move([2, 3])
      const node = cluster.node('b3')
      expect(logOf(node).segments.all[0]!.baseOffset).to.be.above(20)
      expect(logOf(node).producers.active).to.have.length(2)
      heal()
      await until(async () => (await fetchAt([1], 0, node))[0]!.records!.length > 0)
      await move([3])
      node.losePower()
      node.start()
      expect(await drain(weir.consumer({ topics: [topic], from: 'start' }))).to.deep.equal(VALUES)
      const request = { topics: [{ topic, partitions: [{ partition: 0, leaderEpoch }] }] }
      const { topics } = await (await kafka(node)).send(offsetForLeaderEpoch, request, TIMEOUT_MS)
      expect(topics[0]!.partitions[0]).to.include({ leaderEpoch, endOffset: 5 })
    })
  )

  it(
    'preview what a shorter retention deletes from the bucket',
    scenario(async ({ logOf, offload, send, until, weir }) => {
      await send(VALUES)
      await offload()
      const change = { set: { 'retention.bytes': '2000' } }
      const { records } = (await weir.admin.previewRetention(RESOURCE, change)).topics[0]!
      await weir.admin.alterConfigs(RESOURCE, change)
      await until(() => logOf().logStartOffset > 0)
      expect(records).to.equal(logOf().logStartOffset).and.be.below(logOf().localLogStartOffset)
    })
  )

  it(
    'keep a delayed job in the bucket until a queue has read it, even if the disk fills',
    scenario(async ({ cluster, logOf, move, offload, send, until, weir, world }) => {
      await move([1])
      await send(VALUES.slice(0, 12))
      await weir.producer().send({ ...PARTITION, value: 'job', delayMs: 3_600_000 })
      await send(VALUES)
      await offload()
      await weir.admin.alterConfigs(RESOURCE, { set: { 'retention.bytes': '2000' } })
      await until(() => logOf().logStartOffset > 0)
      const { disk } = cluster.leaderOf(topic)
      disk.fill(4_096)
      await until(() => logOf().health.isDiskFull)
      await world.sleep(3_000)
      disk.heal()
      await world.sleep(5_000)
      expect(logOf().logStartOffset).to.be.at.most(12)
    })
  )

  it(
    'start at the local log on a replica that missed the end of tiering',
    scenario(async ({ cluster, logOf, move, offload, send, until, weir }) => {
      await send(VALUES)
      await offload()
      const node = cluster.node('b2')
      await until(() => logOf(node).localLogStartOffset > 0)
      node.kill()
      const set = { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' }
      await weir.admin.alterConfigs(RESOURCE, { set, unset: ['local.retention.bytes'] })
      await until(() => !logOf().retention.isTiered)
      node.start()
      await move([2])
      const { localLogStartOffset, logStartOffset, retention } = logOf(node)
      expect([logStartOffset, retention.isTiered]).to.deep.equal([localLogStartOffset, false])
      expect(await drain(weir.consumer({ topics: [topic], from: 'start' }))).to.deep.equal(VALUES.slice(logStartOffset))
    })
  )
})

describe('a leader whose log needs preparation', function () {
  this.timeout(60_000)
  it(
    'serves only once that has succeeded, and gives up when it is replaced',
    scenario(async ({ cluster, fetchAt, send, until, weir }) => {
      await send(['a'])
      const node = cluster.node('b2')
      const { preparations } = node.broker!.replicas
      const runs: PreparationRun[] = []
      let isReady = false
      preparations.all.push({
        isNeeded: (partition) => partition.topic === topic && partition.index === 0,
        prepare: (run) => (runs.push(run) > 0 && isReady ? Promise.resolve() : Promise.reject(new Error('not yet')))
      })
      const elect = async (replicas: number[]) => {
        const partitions = [0, 1].map((partition) => ({ topic, partition }))
        await weir.admin.movePartitions(partitions.map((one) => ({ ...one, replicas })))
        await weir.admin.electLeaders(partitions)
      }
      await elect([2, 1])
      await until(() => runs.length > 2)
      await produce(weir, topic, ['b'], 1)
      expect((await fetchAt([0], 0, node))[0]!.errorCode).to.equal(ErrorCode.NOT_LEADER_OR_FOLLOWER)
      expect([...preparations.failures.values()]).to.deep.equal(['not yet'])
      await elect([1, 2])
      await until(() => runs[0]!.signal.aborted)
      expect([await runs[0]!.change(() => expect.fail()), preparations.failures.size]).to.deep.equal([false, 0])
      await elect([2, 1])
      await until(() => preparations.failures.size > 0)
      isReady = true
      await send(['c'])
      expect(cluster.leaderOf(topic)).to.equal(node)
    })
  )
})
