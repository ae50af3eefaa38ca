// Kafka's everyday topic settings and large records with real clients: Java, kafkajs and MirrorMaker 2.
// With BOOTSTRAP, that cluster is the one that is mirrored.

import { expect } from 'chai'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { startCluster } from '../../src/testing/cluster.ts'
import { scratch } from '../support/scratch.ts'
import { Application } from './application.ts'
import { CLIENTS, isSelected } from './clients.ts'
import { ClusterUnderTest } from './cluster-under-test.ts'
import { skip } from './external-program.ts'
import { findJars } from './jars.ts'
import { Place, type Program } from './program.ts'
import { within } from './within.ts'

const MIRROR_MS = 180_000
const SETTINGS = {
  'retention.ms': '-1', 'segment.jitter.ms': '60000', 'flush.ms': '1000', 'flush.messages': '1',
  'compression.zstd.level': '6', 'preallocate': 'true', 'max.message.bytes': '10485760',
  'min.cleanable.dirty.ratio': '0.0001' }

const recordOf = (value: Buffer) => ({ key: null, value: value.toString('base64'), headers: [], time: Date.now() })

describe('interop: topic settings', function () {
  if (!isSelected('topic-settings')) return
  this.timeout(3 * MIRROR_MS)
  const newDir = scratch('mirror-maker')
  const programs: Program[] = []
  let cluster: ClusterUnderTest

  before(async () => { cluster = await ClusterUnderTest.open() })
  afterEach(() => Promise.all(programs.splice(0).map((program) => program.close())))
  after(() => cluster[Symbol.asyncDispose]())

  async function client(context: Mocha.Context, name: string, bootstrap = cluster.bootstrap): Promise<Program> {
    const found = await CLIENTS.find((one) => one.name === name)!.find()
    if ('missing' in found) return skip(context, found.missing)
    programs.push(found.start(bootstrap))
    return programs.at(-1)!
  }

  async function expectFirstRecord(reader: Program, topic: string, { value }: { readonly value: string }) {
    const records = await reader.read({ topic, from: Place.START, count: 1, waitMs: 60_000 })
    expect(records.map((record) => record.value === value), 'the record that was sent').to.deep.equal([true])
  }

  it('kafkajs sends 1.3 MB that gzip shrinks to a few kB', async function () {
    const kafkajs = await client(this, 'kafkajs')
    const topic = `compressible-${Date.now()}`
    const record = recordOf(Buffer.alloc(1_300_000, 'weir '))
    await cluster.createTopic(topic)
    await kafkajs.produce({ topic, codec: 'gzip', records: [record] })
    await expectFirstRecord(kafkajs, topic, record)
  })

  it('MirrorMaker 2 copies the settings of a topic, and a 9 MB record that Java writes and reads', async function () {
    const jars = await findJars('test/clients/java-mirror/pom.xml')
    if ('missing' in jars) return skip(this, jars.missing)
    const topic = `mirrored-${Date.now()}`
    const record = recordOf(randomBytes(9_000_000))
    const writer = await client(this, 'java')
    await writer.create(topic, 1, cluster.replicas, SETTINGS)
    await writer.produce({ topic, records: [record] })

    await using target = await startCluster({ controllers: 1, brokers: 1 })
    const properties = join(newDir(), 'mirror.properties')
    writeFileSync(properties, [
      'clusters=a,b', `a.bootstrap.servers=${cluster.bootstrap}`, `b.bootstrap.servers=${target.kafkaBootstrap.join()}`,
      'a->b.enabled=true', `a->b.topics=${topic}`, 'b.producer.max.request.size=10485760',
      'emit.heartbeats.enabled=false', 'emit.checkpoints.enabled=false', 'plugin.discovery=service_load',
      'replication.factor=1', ...['offset-syncs', 'heartbeats', 'checkpoints'].map(
        (kind) => `${kind}.topic.replication.factor=1`),
      ...['config', 'offset', 'status'].map((kind) => `${kind}.storage.replication.factor=1`)].join('\n'))
    const mirror = Application.java(jars.classpath, 'org.apache.kafka.connect.mirror.MirrorMaker', [properties])
    try {
      const reader = await client(this, 'java', target.kafkaBootstrap.join())
      const copy = `a.${topic}`
      await within(MIRROR_MS, async () => (
        copy in (await reader.metadata()).topics ? undefined : `no topic ${copy}; MirrorMaker is ${mirror.state}`))
      const copied = await reader.configs(copy)
      expect(copied, mirror.state).to.include(SETTINGS)
      await expectFirstRecord(reader, copy, record)
      await reader.close()
    } finally {
      await mirror.end()
    }
  })
})
