// The steps of one migration, from the first copy to the applications' first writes. Each step needs the previous ones.

import { expect } from 'chai'
import { readFileSync } from 'node:fs'

import type { LocalNode } from '../../../../src/cli/local/local-cluster.ts'
import type { MirrorPlan, MirrorStatus, MirrorVerification } from '../../../../src/client/admin/mirror-types.ts'
import { failureOf } from '../../../support/failures.ts'
import { LogPosition, type ClientProgram } from '../program.ts'
import { within } from '../within.ts'
import { GROUP_CLIENTS, numbered, record, WAIT, WAIT_MS, type Migration } from './migration.ts'
import { PASSWORD } from './source-security.ts'

const MIRROR = 'main'
const BACKLOG = ['codecs', 'compacted', 'events', 'live', 'producers', 'stamped', 'trimmed']
const TOPICS = [...BACKLOG, 'later']
const HOUR_MS = 3_600_000
const PRODUCERS = 8

async function writeBacklog(migration: Migration): Promise<void> {
  const java = migration.client('kafka')
  const settings: Record<string, Record<string, string>> = {
    compacted: { 'cleanup.policy': 'compact', 'segment.ms': String(HOUR_MS), 'min.cleanable.dirty.ratio': '0' },
    stamped: { 'message.timestamp.type': 'LogAppendTime' }
  }
  const partitions: Record<string, number> = { live: 6, trimmed: 2 }
  for (const topic of BACKLOG) await migration.createTopic(topic, partitions[topic], settings[topic])
  await writeWithNewProducers(java, 'old')
  // Weir's default retention would delete these records.
  const longAgo = Date.now() - 2_000 * HOUR_MS
  for (const codec of ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const) {
    await java.produce({ topic: 'codecs', codec, records: numbered(codec, 300, longAgo) })
  }
  await java.produce({ topic: 'stamped', records: numbered('k', 5, longAgo) })
  for (const [partition, offset] of [17, 40].entries()) {
    await java.produce({ topic: 'trimmed', partition, records: numbered('k', 40) })
    await migration.probe.run({ op: 'trim', topic: 'trimmed', partition, offset })
  }
  // The last record is so much newer that it rolls the segment. Compaction then removes a batch and parts of others.
  const earlier = Date.now() - 2 * HOUR_MS
  const versions = [20, 10, 10].map((count) => numbered('k', count, earlier))
  for (const records of [...versions, [record('k5', null, earlier)], [record('last', '')]]) {
    await java.produce({ topic: 'compacted', codec: 'gzip', records })
  }
  await within(WAIT_MS, async () => {
    const { length } = (await migration.read('kafka', 'compacted'))[0]!.records
    return length === 21 ? undefined : `Kafka's compaction has left ${length} records`
  })
}

/** Both clusters hand out producer ids from 0. Returns the offset of each producer's first record. */
async function writeWithNewProducers(java: ClientProgram, prefix: string): Promise<(number | null)[]> {
  const offsets = []
  for (let index = 0; index < PRODUCERS; index++) {
    offsets.push(await java.produce({ topic: 'producers', idempotent: true, records: numbered(prefix, 3) }))
  }
  return offsets
}

export async function copyBacklog(migration: Migration): Promise<void> {
  const { kafka, weir } = migration
  await writeBacklog(migration)
  const create = ['create', MIRROR, ...migration.from(), ...(kafka.kind.isSecure ? ['--acls'] : [])]
  const plan = await migration.mirror<MirrorPlan>(...create, '--dry-run')
  expect(plan.topics.map(({ name }) => name)).to.have.members(BACKLOG)
  expect(plan.topics.find(({ name }) => name === 'trimmed')).to.include({ partitions: 2, offsets: 23 })
  expect(plan.acls).to.equal(kafka.kind.isSecure ? 3 : 0)
  expect(plan.problems).to.deep.equal([])

  await migration.mirror(...create)
  await migration.mirror('status', MIRROR, ...WAIT)
  await migration.expectIdentical(BACKLOG)
  expect((await migration.read('weir', 'trimmed'))[1]).to.deep.equal({ start: 40, end: 40, records: [] })
  expect((await weir.admin.describeTopic('codecs')).partitions[0]!.replicas).to.have.length(3)

  const java = migration.client('weir')
  expect(await java.configs('codecs')).to.include({ 'retention.ms': String(24_000 * HOUR_MS) })
  const write = { topic: 'codecs', records: numbered('k', 1) }
  expect(String(await failureOf(java.produce(write)))).to.include(`mirror ${MIRROR}`)
  await failureOf(java.transact({ ...write, transactionalId: 'early', group: 'early', offset: 0, committed: true }))
}

async function crash(node: LocalNode, whileDown: () => Promise<unknown>): Promise<void> {
  node.expectExit()
  node.kill('SIGKILL')
  await node.exited
  await whileDown()
  await node.start()
  await node.ready()
}

export async function followThroughKills(migration: Migration): Promise<void> {
  const { cluster, kafka, probe, weir } = migration
  const java = migration.client('kafka')
  const load = () => probe.run({ op: 'awaitLoad', count: 6 })
  await probe.run({ op: 'startLoad', topic: 'live' })
  await load()
  const { managerId } = await migration.mirror<MirrorStatus>('status', MIRROR, ...WAIT)
  await crash(cluster.brokers[managerId - 1]!, async () => {
    await load()
    await migration.createTopic('later')
    await java.produce({ topic: 'later', records: numbered('k', 5) })
    await weir.admin.waitForMirror(MIRROR, { timeoutMs: WAIT_MS })
  })
  await kafka.crash(() =>
    crash(cluster.brokers[managerId % 3]!, async () => {
      if (kafka.kind.brokers > 1) await load()
      else expect(await migration.failure('status', MIRROR, '--wait', '1s')).to.include('connection refused')
    })
  )
  await crash(cluster.controllers[0]!, load)
  await java.grow('later', 2)
  await java.produce({ topic: 'later', partition: 1, records: numbered('k', 5) })
  // Kafka forgets a deletion if it is killed before its next checkpoint.
  await probe.run({ op: 'trim', topic: 'trimmed', partition: 1, offset: 40 })
  await probe.run({ op: 'trim', topic: 'trimmed', partition: 0, offset: 25 })
  await probe.run({ op: 'stopLoad' })
  // Kafka writes the markers after it has confirmed the end of a transaction.
  await within(WAIT_MS, async () => {
    const ends = async (isolation?: 'read_uncommitted') =>
      (await migration.read('kafka', 'live', isolation)).map(({ end }) => end).join()
    return (await ends()) === (await ends('read_uncommitted')) ? undefined : 'a transaction is open at the source'
  })
  await within(WAIT_MS, async () => {
    const start = await migration.client('weir').offset('trimmed', LogPosition.START)
    return start === 25 ? undefined : `the copy starts at ${start}`
  })

  await probe.run({ op: 'begin', topic: 'live' })
  await migration.mirror('status', MIRROR, ...WAIT)
  await migration.expectIdentical(TOPICS)
  const values = async (isolation?: 'read_uncommitted') =>
    (await migration.read('weir', 'live', isolation)).flatMap(({ records }) => records.map(({ value }) => value))
  expect(await values('read_uncommitted')).to.include.members(['t0', 't1', 'open'])
  expect(await values())
    .to.include('t1')
    .and.not.include('t0')
    .and.not.include('open')
  expect(await migration.mirror<MirrorVerification>('verify', MIRROR)).to.include({ identical: true, partitions: 15 })
}

/** Lets each client's group consume `count` records and commit. Expects them to start at offset `from`. */
async function consume(migration: Migration, side: 'kafka' | 'weir', from: number, count: number): Promise<void> {
  const expected = Array.from({ length: count }, (_, index) => from + index)
  const runGroup = async (group: string) => {
    const client = migration.client(side, group)
    await client.join({ group, topics: ['events'], sessionMs: 30_000 })
    const offsets = (await client.poll(count, 80_000)).records.map(({ offset }) => offset)
    expect(offsets, `${group} on ${side}`).to.deep.equal(expected)
    await client.commit(group, 'events', 0, from + count, '')
    await client.leave()
  }
  // Unlike the Java client, kafkajs reports a crash if the coordinator is still loading.
  for (const group of GROUP_CLIENTS) await migration.client(side).committed(group, 'events', 0)
  await Promise.all(GROUP_CLIENTS.map(runGroup))
}

export async function promoteAndResume(migration: Migration): Promise<void> {
  const { cluster, probe } = migration
  const write = (side: 'kafka' | 'weir', count: number) =>
    migration.client(side).produce({ topic: 'events', records: numbered(side, count) })
  expect(await migration.failure('promote', MIRROR, '--yes', '--wait', '1s')).to.include('transaction')
  await probe.run({ op: 'commit' })
  await write('kafka', 30)
  await consume(migration, 'kafka', 0, 30)
  // A source that has run for years has leader epochs far above those of the copy.
  for (const group of GROUP_CLIENTS) await probe.run({ op: 'setEpoch', group, epoch: 500 })
  await write('kafka', 20)

  await migration.mirror('promote', MIRROR, '--yes', ...WAIT)
  await migration.expectIdentical(TOPICS)
  expect(await write('weir', 10)).to.equal(50)
  await consume(migration, 'weir', 30, 30)
  const java = migration.client('weir')
  const expected = Array.from({ length: PRODUCERS }, (_, index) => 3 * (PRODUCERS + index))
  expect(await writeWithNewProducers(java, 'new')).to.deep.equal(expected)
  expect((await migration.read('weir', 'producers'))[0]!.records).to.have.length(6 * PRODUCERS)
  expect(await java.produce({ topic: 'trimmed', partition: 1, records: numbered('k', 1) })).to.equal(40)
  for (const { logFile } of [...cluster.brokers, ...cluster.controllers]) {
    expect(readFileSync(logFile, 'utf8')).not.to.include(PASSWORD).and.not.include('internal error')
  }
}
