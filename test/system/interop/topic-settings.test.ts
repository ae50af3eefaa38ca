// Tests common Kafka topic settings and large records with kafkajs and MirrorMaker 2. MirrorMaker copies topics from a
// real Kafka to Weir, while a Java client writes and reads the records.

import { expect } from 'chai'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'

import { startCluster } from '../../../src/testing/cluster.ts'
import { scratch } from '../../support/scratch.ts'
import { Application } from './application.ts'
import { expectSame, ODD, plain } from './client-checks.ts'
import { CLIENTS, isSelected } from './clients.ts'
import { ClusterUnderTest } from './cluster-under-test.ts'
import { skip } from './external-program.ts'
import { findJars } from './jars.ts'
import { LogPosition, type ClientProgram, type ClientRecord } from './program.ts'
import { findRealKafka, startRealKafka } from './real-kafka.ts'
import { within } from './within.ts'

const MIRROR_MS = 180_000

const recordOf = (value: Buffer) => ({ key: null, value: value.toString('base64'), headers: [], time: Date.now() })
const recent = (records: readonly ClientRecord[]) => records.map((record) => ({ ...record, time: Date.now() }))

/**
 * The source topics in Kafka. `plain` and `ODD` provide records with old timestamps. Only the `archive` topic retains
 * records of that age.
 */
const TOPICS = {
  archive: {
    records: () => [...ODD, ...plain(100)],
    settings: {
      'retention.ms': '-1',
      'retention.bytes': '-1',
      'segment.jitter.ms': '60000',
      'flush.ms': '1000',
      'flush.messages': '1',
      preallocate: 'true',
      'segment.bytes': '16777216'
    }
  },
  documents: {
    records: () => [recordOf(randomBytes(9_000_000))],
    settings: {
      'max.message.bytes': '10485760',
      'retention.ms': '2592000000',
      'index.interval.bytes': '8192'
    }
  },
  changelog: {
    records: () => recent(ODD.filter(({ key }) => key !== null)),
    settings: {
      'cleanup.policy': 'compact',
      'min.cleanable.dirty.ratio': '0.0001',
      'delete.retention.ms': '3600000',
      'min.compaction.lag.ms': '600000',
      'max.compaction.lag.ms': '86400000',
      'segment.ms': '600000'
    }
  },
  sessions: {
    records: () => recent(plain(20)),
    settings: {
      'cleanup.policy': 'compact,delete',
      'retention.ms': '86400000',
      'compression.type': 'lz4',
      'segment.index.bytes': '1048576',
      'file.delete.delay.ms': '1000'
    }
  },
  logs: {
    records: () => recent(plain(500)),
    settings: {
      'compression.type': 'zstd',
      'compression.zstd.level': '6',
      'retention.bytes': '1073741824',
      'message.timestamp.after.max.ms': '600000'
    }
  }
} as const

async function startClient(context: Mocha.Context, name: string, bootstrap: string): Promise<ClientProgram> {
  const found = await CLIENTS.find((one) => one.name === name)!.find()
  return 'missing' in found ? skip(context, found.missing) : found.start(bootstrap)
}

describe('interop: topic settings', function () {
  if (!isSelected('topic-settings')) return
  this.timeout(3 * MIRROR_MS)

  it('kafkajs sends 1.3 MB that gzip shrinks to a few kB', async function () {
    await using cluster = await ClusterUnderTest.open()
    const kafkajs = await startClient(this, 'kafkajs', cluster.bootstrap)
    try {
      const topic = `compressible-${Date.now()}`
      const record = recordOf(Buffer.alloc(1_300_000, 'weir '))
      await cluster.createTopic(topic)
      await kafkajs.produce({ topic, codec: 'gzip', records: [record] })
      const records = await kafkajs.read({ topic, from: LogPosition.START, count: 1 })
      expect(
        records.map(({ value }) => value === record.value),
        'whether each consumed record matches the one sent'
      ).to.deep.equal([true])
    } finally {
      await kafkajs.close()
    }
  })
})

function mirrorProperties(source: string, target: string): string {
  return [
    'clusters=a,b',
    `a.bootstrap.servers=${source}`,
    `b.bootstrap.servers=${target}`,
    'a->b.enabled=true',
    'b.producer.max.request.size=10485760',
    'plugin.discovery=service_load',
    'emit.heartbeats.enabled=false',
    'sync.group.offsets.enabled=true',
    'offset.lag.max=0',
    'replication.factor=1',
    ...['refresh.topics', 'refresh.groups', 'sync.topic.configs', 'sync.group.offsets', 'emit.checkpoints'].map(
      (task) => `${task}.interval.seconds=2`
    ),
    ...['offset-syncs', 'heartbeats', 'checkpoints'].map((kind) => `${kind}.topic.replication.factor=1`),
    ...['config', 'offset', 'status'].map((kind) => `${kind}.storage.replication.factor=1`)
  ].join('\n')
}

describe('interop: MirrorMaker 2 from a real Kafka', function () {
  if (!isSelected('topic-settings')) return
  this.timeout(3 * MIRROR_MS)
  const closers: (() => Promise<unknown>)[] = []
  after(async () => {
    for (const close of closers.toReversed()) await close()
  })
  const newDir = scratch('mirror-maker')
  const written = new Map<string, readonly ClientRecord[]>()
  let source: ClientProgram
  let target: ClientProgram
  let mirror: Application

  before(async function () {
    const kafkaJars = await findRealKafka()
    const mirrorJars = await findJars('test/system/interop/clients/java-mirror/pom.xml')
    if ('missing' in kafkaJars) return skip(this, kafkaJars.missing)
    if ('missing' in mirrorJars) return skip(this, mirrorJars.missing)
    const kafka = await startRealKafka(kafkaJars.classpath, newDir())
    closers.push(() => kafka.close())
    const weir = await startCluster({ controllers: 1, brokers: 1 })
    closers.push(() => weir.close())
    source = await startClient(this, 'java', kafka.bootstrap)
    target = await startClient(this, 'java', weir.kafkaBootstrap.join())
    closers.push(
      () => source.close(),
      () => target.close()
    )
    for (const [topic, { settings, records }] of Object.entries(TOPICS)) {
      written.set(topic, records())
      await source.create(topic, 1, 1, settings)
      await source.produce({ topic, records: written.get(topic)!, idempotent: true })
    }
    await source.join({ group: 'readers', topics: ['logs'] })
    const { records } = await source.poll(written.get('logs')!.length, 60_000)
    await source.commit('readers', 'logs', 0, records.length, '')
    await source.leave()
    const properties = join(newDir(), 'mirror.properties')
    writeFileSync(properties, mirrorProperties(kafka.bootstrap, weir.kafkaBootstrap.join()))
    mirror = Application.java(mirrorJars.classpath, 'org.apache.kafka.connect.mirror.MirrorMaker', [properties])
    closers.push(() => mirror.stop())
  })

  function becomes(expected: unknown, read: () => Promise<unknown>): Promise<void> {
    return within(MIRROR_MS, async () => {
      const found = await read()
      return isDeepStrictEqual(found, expected)
        ? undefined
        : `got ${JSON.stringify(found)}, expected ${JSON.stringify(expected)}; MirrorMaker is ${mirror.state}`
    })
  }

  const hasPartitions = (topic: string, count: number) =>
    becomes(count, async () => (await target.metadata()).topics[topic])

  for (const [topic, { settings }] of Object.entries(TOPICS)) {
    it(`copies the settings and records of "${topic}"`, async () => {
      const sent = written.get(topic)!
      await hasPartitions(`a.${topic}`, 1)
      expect(await target.configs(`a.${topic}`), mirror.state).to.include(settings)
      const copies = await target.read({
        topic: `a.${topic}`,
        from: LogPosition.START,
        count: sent.length,
        waitMs: 60_000
      })
      expectSame(copies, sent, [])
    })
  }

  it('translates the committed offset of a group', () =>
    becomes(written.get('logs')!.length, async () => (await target.committed('readers', 'a.logs', 0)).offset))

  it('replicates a configuration change and an added partition', async () => {
    await source.alter('logs', { 'retention.ms': '-1' })
    await source.grow('logs', 2)
    await becomes('-1', async () => (await target.configs('a.logs'))['retention.ms'])
    await hasPartitions('a.logs', 2)
  })
})
