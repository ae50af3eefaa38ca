// The checks that every Kafka client must pass. A check is skipped if the client lacks a capability that it requires.

import { expect } from 'chai'
import { randomBytes } from 'node:crypto'

import type { ErrorName } from '../../../src/lib/base/error-code.ts'
import { failureOf } from '../../support/failures.ts'
import { until } from '../../support/ledger.ts'
import type { Capability } from './clients.ts'
import { ClientError, LogPosition, type Codec, type ClientProgram, type ClientRecord } from './program.ts'
import type { ClusterUnderTest } from './cluster-under-test.ts'

export interface CheckContext {
  readonly cluster: ClusterUnderTest
  readonly program: ClientProgram
  /** Starts another instance of the same client. */
  readonly second: () => ClientProgram
  /** A topic name that is unique to this check. */
  readonly topic: string
  readonly lacks: readonly Capability[]
}

export interface ClientCheck {
  readonly name: string
  readonly needs: readonly Capability[]
  readonly run: (context: CheckContext) => Promise<void>
}

export const CODECS: readonly Codec[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd']
/** Compressible text. Clients send a batch uncompressed if compression would not make it smaller. */
const REPEATED = 'text'.repeat(25)
const TIME = 1_700_000_000_000
const KILOBYTE = 1_000
const EVERY_BYTE = Uint8Array.from({ length: 256 }, (_, byte) => byte)

const base64 = (content: string | Uint8Array) => Buffer.from(content).toString('base64')

/** Returns records with text keys and values, and timestamps one second apart. */
export function plain(count: number, label = 'v'): ClientRecord[] {
  return Array.from({ length: count }, (_, number) => ({
    key: base64(`k${number}`),
    value: base64(`${label}-${number}`),
    headers: [],
    time: TIME + number * 1_000
  }))
}

/** Edge-case records: null and empty keys and values, every byte value, and duplicate header names. */
export const ODD: readonly ClientRecord[] = [
  { key: null, value: base64('no key'), headers: [], time: TIME },
  { key: base64(''), value: base64('an empty key'), headers: [], time: TIME + 1 },
  { key: base64('empty'), value: base64(''), headers: [], time: TIME + 2 },
  { key: base64('gone'), value: null, headers: [], time: TIME + 3 },
  {
    key: base64(Uint8Array.of(0, 255, 10, 13)),
    value: base64(EVERY_BYTE),
    time: TIME + 4,
    headers: [
      { key: 'trace', value: base64('a') },
      { key: 'trace', value: base64('b') },
      { key: 'empty', value: '' },
      { key: 'text', value: base64('grüße') }
    ]
  }
]

/** Compares records, except for fields that the client cannot set or distinguish. */
export function expectSame(
  got: readonly ClientRecord[],
  sent: readonly ClientRecord[],
  lacks: readonly Capability[]
): void {
  const content = (text: string | null) => (text === '' && lacks.includes('distinguish null from empty') ? null : text)
  const bare = ({ key, value, headers, time }: ClientRecord) => ({
    key: content(key),
    value: content(value),
    time: lacks.includes('set timestamps') ? 0 : time,
    headers: headers.map((header) => [header.key, content(header.value)])
  })
  expect(got.map(bare)).to.deep.equal(sent.map(bare))
}

/** Produces records to a new topic, consumes them from the start, and checks their contents and offsets. */
async function roundTrip(
  { cluster, program, topic, lacks }: CheckContext,
  sent: readonly ClientRecord[],
  how: {
    readonly codec?: Codec
    readonly acks?: -1 | 0 | 1
    readonly idempotent?: boolean
  } = {}
): Promise<void> {
  await cluster.createTopic(topic)
  const first = await program.produce({ topic, records: sent, ...how })
  expect(first).to.equal(how.acks === 0 ? null : 0)
  const got = await program.read({ topic, from: LogPosition.START, count: sent.length })
  expect(got.map(({ offset }) => offset)).to.deep.equal(sent.map((_, index) => index))
  expectSame(got, sent, lacks)
  // Check the stored codec, because librdkafka silently skips compression unless the broker advertises the API versions
  // that it expects.
  if (how.codec !== undefined) expect(CODECS[await cluster.codecOf(topic)]).to.equal(how.codec)
}

async function expectError(call: Promise<unknown>, code: ErrorName): Promise<void> {
  const failure = await failureOf(call)
  if (!(failure instanceof ClientError)) throw failure
  expect(failure.code, failure.message).to.equal(code)
}

async function administer({ cluster, program, topic }: CheckContext): Promise<void> {
  await program.create(topic, 2, cluster.replicas, { 'retention.ms': '86400000' })
  await until(async () =>
    (await program.metadata()).topics[topic] === 2 ? undefined : 'the topic does not have 2 partitions'
  )
  expect(await program.configs(topic)).to.include({ 'retention.ms': '86400000', 'cleanup.policy': 'delete' })
  await program.alter(topic, { 'retention.ms': '90000000' })
  await until(async () =>
    (await program.configs(topic))['retention.ms'] === '90000000' ? undefined : 'retention.ms has not changed'
  )
  await program.grow(topic, 5)
  await until(async () =>
    (await program.metadata()).topics[topic] === 5 ? undefined : 'the topic does not have 5 partitions'
  )
  await program.delete(topic)
  await until(async () => (topic in (await program.metadata()).topics ? 'the topic still exists' : undefined))
}

async function adminErrors({ cluster: { replicas }, program, topic }: CheckContext): Promise<void> {
  await program.create(topic, 3, replicas)
  await expectError(program.create(topic, 3, replicas), 'TOPIC_ALREADY_EXISTS')
  await expectError(program.create('not a name', 1, replicas), 'INVALID_TOPIC_EXCEPTION')
  await expectError(program.create(`${topic}-many`, 1, 99), 'INVALID_REPLICATION_FACTOR')
  await expectError(program.create(`${topic}-odd`, 1, replicas, { 'retention.ms': 'soon' }), 'INVALID_CONFIG')
  await expectError(program.grow(topic, 2), 'INVALID_PARTITIONS')
  await expectError(program.delete(`${topic}-none`), 'UNKNOWN_TOPIC_OR_PARTITION')
}

async function byTime({ cluster, program, topic }: CheckContext): Promise<void> {
  await cluster.createTopic(topic)
  await program.produce({ topic, records: plain(3) })
  const offsets = []
  for (const at of [LogPosition.START, LogPosition.END, TIME - 5, TIME, TIME + 1, TIME + 2_000]) {
    offsets.push(await program.offset(topic, at))
  }
  expect(offsets).to.deep.equal([0, 3, 0, 0, 1, 2])
  // For a timestamp after the last record, some clients return null and others return the log end offset.
  expect(await program.offset(topic, TIME + 2_001)).to.be.oneOf([null, 3])
}

/**
 * Checks that a consumer that starts at `from` receives only new records, while a second client process keeps
 * producing.
 */
async function readNew({ program, second, topic }: CheckContext, from: number): Promise<void> {
  const writer = second()
  try {
    await writer.produce({ topic, records: plain(1, 'old') })
    const reading = program.read({ topic, from, reset: 'latest', count: 1 })
    const isRead = reading.then(() => true)
    for (let count = 0; count < 500; count++) {
      const writing = writer.produce({ topic, records: plain(1, 'new') })
      if (await Promise.race([isRead, writing.then(() => false)])) break
    }
    expect((await reading).map(({ value }) => value)).to.deep.equal([base64('new-0')])
  } finally {
    await writer.close()
  }
}

async function startOffsets(context: CheckContext): Promise<void> {
  const { cluster, program, topic } = context
  await cluster.createTopic(topic)
  await program.produce({ topic, records: plain(5) })
  const values = async (from: number, count: number) =>
    (await program.read({ topic, from, count })).map(({ value }) => value)
  expect(await values(LogPosition.START, 2)).to.deep.equal(plain(2).map(({ value }) => value))
  expect(await values(3, 2)).to.deep.equal(
    plain(5)
      .slice(3)
      .map(({ value }) => value)
  )
  await readNew(context, LogPosition.END)
}

async function resets(context: CheckContext): Promise<void> {
  const { cluster, program, topic } = context
  await cluster.createTopic(topic)
  await program.produce({ topic, records: plain(2) })
  const got = await program.read({ topic, from: 1_000, reset: 'earliest', count: 2 })
  expect(got.map(({ offset }) => offset)).to.deep.equal([0, 1])
  await readNew(context, 100_000)
}

async function outOfRange({ cluster, program, topic }: CheckContext): Promise<void> {
  await cluster.createTopic(topic)
  await program.produce({ topic, records: plain(1) })
  await expectError(program.read({ topic, from: 1_000, count: 1 }), 'OFFSET_OUT_OF_RANGE')
}

async function tooLarge({ cluster, program, topic }: CheckContext): Promise<void> {
  await cluster.createTopic(topic)
  const [record] = plain(1)
  const value = randomBytes(1_500 * KILOBYTE).toString('base64')
  await expectError(program.produce({ topic, records: [{ ...record!, value }] }), 'MESSAGE_TOO_LARGE')
}

async function sequences({ cluster, program, topic, lacks }: CheckContext): Promise<void> {
  await cluster.createTopic(topic)
  const sent = plain(500)
  expect(await program.produce({ topic, records: sent, idempotent: true })).to.equal(0)
  expect(await program.produce({ topic, records: sent, idempotent: true })).to.equal(500)
  expectSame(await program.read({ topic, from: LogPosition.START, count: 1_000 }), [...sent, ...sent], lacks)
}

/**
 * Runs three transactions: one committed, one aborted and another committed. Each uses a new producer with the same
 * transactional id.
 */
async function transactions({ cluster, program, topic }: CheckContext): Promise<void> {
  await cluster.createTopic(topic)
  const records = plain(8)
  const part = { transactionalId: topic, topic, group: topic }
  await program.transact({ ...part, records: records.slice(0, 3), offset: 3, committed: true })
  await program.transact({ ...part, records: records.slice(3, 5), offset: 5, committed: false })
  const before = await cluster.committedRecords(topic)
  expect(before.map(({ value }) => value)).to.deep.equal(records.slice(0, 3).map(({ value }) => value))
  await program.transact({ ...part, records: records.slice(5), offset: 8, committed: true })
  const after = await cluster.committedRecords(topic)
  expect(after.map(({ value }) => value)).to.deep.equal(
    [...records.slice(0, 3), ...records.slice(5)].map(({ value }) => value)
  )
  expect(await cluster.committed(topic, topic)).to.equal(8)
}

export const CHECKS: readonly ClientCheck[] = [
  {
    name: 'metadata',
    needs: [],
    run: async ({ cluster, program, topic }) => {
      await cluster.createTopic(topic, 3)
      const { brokers, topics } = await program.metadata()
      expect({ brokers, partitions: topics[topic] }).to.deep.equal({ brokers: cluster.replicas, partitions: 3 })
    }
  },
  { name: 'admin', needs: ['administer'], run: administer },
  { name: 'admin errors', needs: ['administer'], run: adminErrors },
  ...CODECS.map((codec) => ({
    name: codec,
    needs: [],
    run: (context: CheckContext) => roundTrip(context, plain(100, REPEATED), { codec })
  })),
  { name: 'acks=0', needs: [], run: (context) => roundTrip(context, plain(10), { acks: 0 }) },
  { name: 'acks=1', needs: [], run: (context) => roundTrip(context, plain(10), { acks: 1 }) },
  { name: 'idempotent', needs: ['write idempotently'], run: sequences },
  { name: 'transactions', needs: ['transactions'], run: transactions },
  { name: 'nulls', needs: [], run: (context) => roundTrip(context, ODD) },
  {
    name: 'null header',
    needs: ['write null headers'],
    run: (context) => roundTrip(context, [{ ...plain(1)[0]!, headers: [{ key: 'none', value: null }] }])
  },
  {
    name: '900 KB',
    needs: [],
    run: (context) => roundTrip(context, [{ ...plain(1)[0]!, value: randomBytes(900 * KILOBYTE).toString('base64') }])
  },
  { name: 'too large', needs: [], run: tooLarge },
  { name: 'by time', needs: ['set timestamps'], run: byTime },
  { name: 'start offsets', needs: [], run: startOffsets },
  { name: 'reset', needs: ['reset'], run: resets },
  { name: 'out of range', needs: [], run: outOfRange }
]
