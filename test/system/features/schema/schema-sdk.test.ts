// Tests both registry clients, the serializers and decoded searches on a real cluster.

import { expect } from 'chai'

import { connect } from '../../../../src/client/index.ts'
import {
  createDecoder,
  createDeserializer,
  createSerializer,
  Decimal,
  externalRegistry,
  type SchemaRegistry
} from '../../../../src/client/schema/index.ts'
import type { SearchOptions, SearchResult } from '../../../../src/client/types.ts'
import { SCHEMAS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { systemClock, systemRandom, systemTimers } from '../../../../src/lib/os/system.ts'
import { NetworkError } from '../../../../src/lib/ports.ts'
import { grpcNetwork } from '../../../../src/lib/rpc/grpc-network.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { useCluster } from '../../../support/cluster-fixture.ts'
import { failureOf, throwing } from '../../../support/failures.ts'

const BIG = 2n ** 62n
const ID = { name: 'id', type: 'long' }
const PRICE = { name: 'price', type: { type: 'bytes', logicalType: 'decimal', precision: 30, scale: 2 } }
const avro = (name: string, ...fields: readonly object[]) => ({
  schema: JSON.stringify({ name, type: 'record', fields })
})

describe('schemas in the SDK @slow', () => {
  const fixture = useCluster({ brokers: 3, controllers: 1 })

  async function write(
    topic: string,
    records: readonly { key?: Uint8Array | null; value: Uint8Array | string | null }[]
  ) {
    await fixture.weir.admin.createTopic({ name: topic, partitions: 1, replicationFactor: 1 })
    await using producer = fixture.weir.producer({ batchBytes: 1_000_000, compression: 'gzip' })
    await Promise.all(records.map((record) => producer.send({ topic, ...record })))
  }

  async function pages(options: SearchOptions): Promise<SearchResult[]> {
    const results = [await fixture.weir.search(options)]
    for (let { cursor } = results[0]!; cursor !== undefined; cursor = results.at(-1)!.cursor) {
      results.push(await fixture.weir.search({ ...options, cursor }))
    }
    return results
  }

  const clients: Readonly<Record<string, () => SchemaRegistry>> = {
    grpc: () => fixture.weir.schemas,
    rest: () => externalRegistry({ url: fixture.cluster.schemaRegistry })
  }
  for (const [name, open] of Object.entries(clients)) {
    it(`performs every operation over ${name}`, async () => {
      const registry = open()
      const subject = `${name}/a é`
      const outer = `${name}/outer`
      const first = avro(name, ID)
      const second = avro(name)
      const bad = avro(name, PRICE)
      const { id } = await registry.register(subject, first)
      expect(await registry.register(subject, second)).to.include({ subject, version: 2, type: 'AVRO' })
      expect(await registry.register(subject, first)).to.include({ id, version: 1 })
      expect(await registry.lookup(subject, first)).to.deep.equal(await registry.getVersion(subject, 1))
      expect(JSON.parse((await registry.getSchema(id)).schema)).to.deep.equal(JSON.parse(first.schema))
      expect((await registry.checkCompatibility(subject, bad)).messages.join()).to.include('price')
      expect(await registry.checkCompatibility(subject, first, { version: 1 })).to.include({ isCompatible: true })
      expect(await failureOf(registry.register(subject, bad))).to.include({ status: 409, retriable: false })

      const references = [{ name, subject, version: 1 }]
      const referrer = await registry.register(outer, { ...avro('Outer', { name: 'a', type: name }), references })
      expect(await registry.listReferrers(subject, 1)).to.deep.equal([referrer.id])
      expect(await registry.listUsages(id)).to.deep.equal([{ subject, version: 1 }])
      expect(await registry.listSubjects({ subjectPrefix: name, limit: 1 })).to.deep.equal([subject])
      expect(await registry.listSchemas({ subjectPrefix: name, offset: 2 })).to.deep.equal([referrer])

      expect(await failureOf(registry.getConfig({ subject }))).to.include({
        errorCode: 40408,
        name: 'RESOURCE_NOT_FOUND'
      })
      await registry.setConfig({ compatibility: 'FULL' }, { subject })
      expect(await registry.getConfig()).to.include({ compatibility: 'BACKWARD' })
      expect(await registry.deleteConfig({ subject })).to.include({ compatibility: 'FULL' })
      await registry.setMode('READONLY', { subject })
      expect([await registry.getMode(), await registry.deleteMode({ subject })]).to.deep.equal([
        'READWRITE',
        'READONLY'
      ])

      expect(await registry.deleteVersion(subject, 'latest')).to.equal(2)
      expect(await registry.listVersions(subject, { deletedOnly: true })).to.deep.equal([2])
      for (const permanent of [false, true])
        expect(await registry.deleteSubject(outer, { permanent })).to.deep.equal([1])
      expect(await failureOf(registry.getSchema(referrer.id))).to.include({ errorCode: 40403 })
    })
  }

  it('carries all formats, references and null from a producer to a consumer', async () => {
    const { schemas } = fixture.weir
    const proto = 'syntax = "proto3"; package shop;'
    await schemas.register('id.proto', { type: 'PROTOBUF', schema: `${proto} message Id { int64 id = 1; }` })
    const common = { topic: 'all', subjectStrategy: 'topic-record' } as const
    const serializers = await Promise.all([
      createSerializer(schemas, { ...common, ...avro('shop.A', ID, PRICE) }),
      createSerializer(schemas, { ...common, type: 'JSON', schema: { title: 'J', type: 'object', required: ['id'] } }),
      createSerializer(schemas, {
        ...common,
        type: 'PROTOBUF',
        schema: `${proto} import "id.proto"; message First {} message P { Id of = 1; }`,
        references: [{ name: 'id.proto', subject: 'id.proto', version: 1 }],
        messageName: 'P'
      })
    ])
    expect(await schemas.listSubjects({ subjectPrefix: 'all' })).to.deep.equal(['all-J', 'all-shop.A', 'all-shop.P'])
    const values = [{ id: BIG, price: new Decimal('19.90') }, { id: BIG }, { of: { id: BIG } }, null]
    await write(
      'all',
      values.map((value, index) => ({ value: serializers[index % 3]!.serialize(value) }))
    )
    const deserializer = createDeserializer(schemas)
    const read: unknown[] = []
    for await (const record of fixture.weir.consumer({ topics: ['all'], from: 'start', until: 'end' })) {
      read.push(await deserializer.value(record))
    }
    expect(read).to.deep.equal(values)
    for (const { serialize } of serializers) {
      for (const bad of [undefined, { of: 1 }])
        expect(throwing(() => serialize(bad))).to.include({ name: 'INVALID_RECORD' })
    }
  })

  it('selects a schema without registering it, and converts a job to the reader schema', async () => {
    const { schemas } = fixture.weir
    const topic = 'jobs'
    const old = avro('Job', ID)
    const next = avro('Job', ID, { name: 'n', type: 'int', default: 7 })
    expect(await failureOf(createSerializer(schemas, { topic, ...old, autoRegister: false }))).to.include({
      status: 404
    })
    const {
      schemaId: id,
      serialize,
      serializeCells,
      serializeJson
    } = await createSerializer(schemas, { topic, ...old })
    const latest = await schemas.register('jobs-value', next)
    const selections = [{ id }, { topic, version: 1 }, { topic, ...old, autoRegister: false }, { topic }]
    const selected = await Promise.all(selections.map((options) => createSerializer(schemas, options)))
    expect(selected.map(({ schemaId }) => schemaId)).to.deep.equal([id, id, id, latest.id])
    const value = serialize({ id: BIG + 1n })
    expect([serializeJson(`{"id":${BIG + 1n}}`), serializeCells({ id: `${BIG + 1n}` })]).to.deep.equal([value, value])
    await write(topic, [{ value }])
    const deserializer = createDeserializer(schemas, { readerSchema: next.schema })
    let onJob: (job: unknown) => void
    const handled = new Promise((resolve) => {
      onJob = resolve
    })
    const worker = fixture.weir.worker({ group: topic, topics: [topic] }, (job) => onJob(deserializer.value(job)))
    expect(await handled).to.deep.equal({ id: BIG + 1n, n: 7 })
    await worker.close()
  })

  it('searches decoded keys and values exactly, and says what it could not decode', async () => {
    const { schemas } = fixture.weir
    const topic = 'orders'
    const decoder = createDecoder(schemas)
    const keys = await createSerializer(schemas, { topic, part: 'key', schema: '"long"' })
    const { serialize } = await createSerializer(schemas, { topic, ...avro('Order', ID) })
    await write(topic, [
      ...[0n, 1n, 2n].map((n) => ({ key: keys.serialize(77_700n + n), value: serialize({ id: BIG + n }) })),
      { value: Buffer.from('000000ffff02', 'hex') }
    ])
    const where = [`id=${BIG + 1n}`]
    for (const filter of [{ where }, { text: ['77701'] }, { key: '77701' }]) {
      const { records, warnings = [] } = await fixture.weir.search({ topic, decoder, filter, truncateBytes: 8 })
      expect(records.map(({ offset }) => offset)).to.deep.equal([1])
      expect(records[0]!.decodedValue).to.include({ json: '{"id":46', jsonBytes: 26 })
      expect(warnings.some(({ message }) => message.includes('schema 65535'))).to.equal(!('key' in filter))
    }
    const { records } = await fixture.weir.search({ topic, decoder, from: 3 })
    expect(records[0]!.decodedValue).to.include({ problem: 'unknown-schema' })
    const { warnings } = await fixture.weir.search({ topic, filter: { where } })
    expect(warnings?.map(({ code }) => code)).to.deep.equal(['undecoded-records'])
  })

  it('finds each decoded match of a large batch once, whichever limit stops the search', async () => {
    const { schemas } = fixture.weir
    const { serialize } = await createSerializer(schemas, { topic: 'large', ...avro('Order', ID) })
    await write(
      'large',
      Array.from({ length: 45_000 }, (_, n) => ({ value: serialize({ id: n % 5_000 }) }))
    )
    const expected = Array.from({ length: 9 }, (_, n) => 5_000 * n)
    const decoder = createDecoder(schemas)
    const search = { topic: 'large', decoder, filter: { where: ['id=0'] } }
    const offsetsOf = (results: readonly SearchResult[]) =>
      results.flatMap(({ records }) => records.map(({ offset }) => offset))
    for (const order of ['oldest', 'newest'] as const) {
      const found = offsetsOf(await pages({ ...search, order, maxRecords: 5 }))
      expect(found).to.deep.equal(order === 'oldest' ? expected : expected.toReversed())
      const timed = await pages({ ...search, order, from: 4_998, until: 5_002, maxDurationMs: 1, pace: () => 2 })
      expect([timed.map(({ scannedOffsets }) => scannedOffsets), offsetsOf(timed)]).to.deep.equal([
        [1, 1, 1, 1],
        [5_000]
      ])
    }
  })

  it('deletes one version if the response to deleting the latest is lost', async () => {
    const network = grpcNetwork({})
    const dial = network.dial.bind(network)
    let deletions = 0
    network.dial = (address) => {
      const peer = dial(address)
      const call = peer.call.bind(peer)
      peer.call = async (method, ...rest) => {
        const response = await call(method, ...rest)
        if (method.path === methods.schemas.deleteSchemaVersion.path && ++deletions === 1)
          throw new NetworkError('UNAVAILABLE', 'lost')
        return response
      }
      return peer
    }
    const ports = { clock: systemClock(), timers: systemTimers(), random: systemRandom(), network }
    await using weir = await connect({ bootstrap: fixture.cluster.bootstrap, ports })
    for (const schema of ['"int"', '"long"']) await weir.schemas.register('lost', { schema })
    expect(await weir.schemas.deleteVersion('lost', 'latest')).to.equal(2)
    expect([deletions, await weir.schemas.listVersions('lost')]).to.deep.equal([2, [1]])
  })

  it('continues when the broker that it uses, which is also the coordinator, is killed', async () => {
    const { cluster, weir } = fixture
    const { id } = await weir.schemas.register('kill', avro('Before'))
    const coordinator = cluster.broker(await cluster.leaderOf(SCHEMAS_TOPIC, 0))
    const rest = externalRegistry({
      url: [coordinator, ...cluster.brokers].map(({ schemaRegistry }) => schemaRegistry)
    })
    await using client = await connect({ bootstrap: [coordinator.address] })
    await coordinator.kill()
    const ids = await Promise.all(
      [client.schemas, rest].map(async (one) => (await one.register('killed', avro('After'))).id)
    )
    expect(ids[0]).to.equal(ids[1]).and.be.above(id)
  })
})
