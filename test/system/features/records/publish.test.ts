// Tests `Records.Publish` on three brokers: placement, retries, every misuse of a token, and invalid records.

import { randomUUID } from 'node:crypto'

import type { ServiceError } from '@grpc/grpc-js'
import { expect } from 'chai'
import { Partitioners } from 'kafkajs'
import { describe, it } from 'mocha'
import protobuf from 'protobufjs'

import { PRODUCERS_MAX } from '../../../../broker/log/producer/producer-table.ts'
import {
  decodeToken,
  encodeToken,
  EPOCH_MAX,
  type ProducerToken
} from '../../../../broker/features/records/publish/producer-token.ts'
import { valueOf } from '../../../../src/lib/base/error-code.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { crc32c } from '../../../../src/lib/records/crc32c.ts'
import { grpcNetwork } from '../../../../src/lib/rpc/grpc-network.ts'
import type { PublishRequest } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { othersOf } from '../../../support/cluster-fixture.ts'
import { compact, EAGER_COMPACTION, FAST_CLEANER } from '../../../support/compacted-topics.ts'
import { failureOf } from '../../../support/failures.ts'
import { until } from '../../../support/ledger.ts'
import { parseRanges } from '../../../tools/sim/checkers/publish-history.ts'
import { leaderAddress } from '../../compat/stored.ts'
import { useRecordsCluster } from './records-fixture.ts'
import { numbered, record } from './thin-client.ts'

const STALE = /^FAILED_PRECONDITION: producer_token is stale/
const keyed = (count: number) => numbered(count).map((key) => record(key, key))
const edited = (token: Uint8Array, change: Partial<ProducerToken>) =>
  encodeToken({ ...valueOf(decodeToken(token)), ...change })

const STATUS = protobuf
  .parse(`syntax = "proto3";
    message Status { int32 code = 1; string message = 2; repeated Any details = 3; }
    message Any { string type = 1; ErrorInfo value = 2; }
    message ErrorInfo { string reason = 1; string domain = 2; map<string, string> metadata = 3; }`)
  .root.lookupType('Status')

/** Waits for a call to fail, and decodes its status as a client library does. */
async function statusOf(call: Promise<unknown>) {
  const { details, metadata } = (await failureOf(call)) as ServiceError
  const status = STATUS.decode(metadata.get('grpc-status-details-bin')[0] as Buffer).toJSON() as {
    details: { value: { metadata?: Record<string, string> } }[]
  }
  const trailers = Object.values(metadata.getMap()).map((value) => value.toString('base64'))
  const headerBytes = [encodeURI(details), ...trailers].join('').length
  return { text: details, status, outcome: status.details[0]!.value.metadata ?? {}, headerBytes }
}

/** Finds two requests with different records and the same sequence number. */
function collidingRequests(topic: string, producerToken: Uint8Array): readonly [PublishRequest, PublishRequest] {
  const seen = new Map<number, PublishRequest>()
  for (;;) {
    const request = { topic, producerToken, records: [record(randomUUID())] }
    const sequence = crc32c(methods.records.publish.encodeRequest(request)) >>> 1
    if (seen.has(sequence)) return [seen.get(sequence)!, request]
    seen.set(sequence, request)
  }
}

describe('Records.Publish', () => {
  const { fixture, newTopic, stored, through } = useRecordsCluster(FAST_CLEANER)
  const storedValues = async (topic: string) => (await stored(topic)).map(({ value }) => value)

  it("places 60 keys in 6 partitions as Kafka's clients do, and returns their positions", async () => {
    const topic = await newTopic({ partitions: 6 })
    const { positions, producerToken } = await through(1).publish({ topic, records: keyed(60) })
    const partitionMetadata = numbered(6).map((id) => ({ partitionId: Number(id), leader: 1 })) as never
    const kafka = Partitioners.DefaultPartitioner()
    const expected = numbered(60).map((key) => kafka({ topic, partitionMetadata, message: { key, value: '' } }))
    expect(positions.map(({ partition }) => partition)).to.deep.equal(expected)
    expect(await stored(topic)).to.have.deep.members(positions.map((at, index) => ({ ...at, value: String(index) })))
    expect(producerToken).to.have.length(0)
  })

  it('rotates records without a key, and honors an explicit partition', async () => {
    const topic = await newTopic({ partitions: 4 })
    const client = through(1)
    let response = await client.publish({ topic })
    for (const value of numbered(4)) {
      response = await client.publish({ topic, producerToken: response.producerToken })
      response = await client.publish({ topic, producerToken: response.producerToken, records: [record(value)] })
    }
    expect((await stored(topic)).map(({ partition }) => partition)).to.have.members([0, 1, 2, 3])
    const { positions } = await client.publish({ topic, partition: 0, records: keyed(9) })
    expect(positions.filter(({ partition }) => partition !== 0)).to.deep.equal([])
  })

  for (const configs of [{}, { 'compression.type': 'zstd', 'message.timestamp.type': 'LogAppendTime' }]) {
    it(`stores a call of 12 MB once if each broker receives it, with ${JSON.stringify(configs)}`, async () => {
      const topic = await newTopic({ configs })
      const records = numbered(120).map((value) => record(value.padEnd(100_000)))
      const request = { topic, records, producerToken: await through(1).token(topic) }
      const responses = await Promise.all([1, 2].map((broker) => through(broker).publish(request)))
      for (const { positions } of [...responses, await through(3).publish(request)]) {
        expect(positions.map(({ offset }) => String(offset))).to.deep.equal(numbered(120))
      }
      expect((await storedValues(topic)).map((value) => value.trim())).to.deep.equal(numbered(120))
    })
  }

  it('stores equal records again with the next token, also when the epochs run out', async () => {
    const topic = await newTopic()
    const client = through(2)
    let producerToken = edited(await client.token(topic), { epoch: EPOCH_MAX - 1 })
    for (let call = 0; call < 4; call++) {
      producerToken = (await client.publish({ topic, producerToken, records: [record('a')] })).producerToken
    }
    expect(await storedValues(topic)).to.have.length(4)
  })

  for (const [when, epochs] of [
    ['in an early epoch', [0]],
    ['in the last epoch', [EPOCH_MAX]],
    ['shortly before the last epoch', [EPOCH_MAX - 9, EPOCH_MAX]],
    ['three generations of producer ids ago', [EPOCH_MAX, EPOCH_MAX, EPOCH_MAX]]
  ] as const) {
    it(`rejects a delayed call that was abandoned ${when}, also on a new leader`, async () => {
      const topic = await newTopic()
      const leader = fixture.cluster.broker(await fixture.cluster.leaderOf(topic, 0))
      const client = through(othersOf(leader.id)[0]!)
      const send = async (producerToken: Uint8Array, ...values: readonly string[]) =>
        (await client.publish({ topic, producerToken, records: values.map((one) => record(one, 'k')) })).producerToken
      let token = await send(await client.token(topic), 'created')
      const delayed = { topic, producerToken: edited(token, { epoch: epochs[0] || 1 }), records: [record('paid', 'k')] }
      for (const epoch of epochs) token = await send(edited(token, { epoch: epoch || 1 }))
      await send(token, 'refunded')
      await client.refusal(delayed)
      expect(await storedValues(topic)).to.deep.equal(['created', 'refunded'])
      await leader.kill()
      expect(await client.refusal(delayed)).to.match(STALE)
      await leader.start()
    })
  }

  it('recommends a renewal after every failure, and never a new token', async () => {
    const topic = await newTopic({ configs: { 'max.message.bytes': '2000' } })
    const client = through(1)
    const used = await client.token(topic)
    const { producerToken } = await client.publish({ topic, producerToken: used, records: [record('a')] })
    for (const request of [
      { producerToken: used },
      { producerToken: edited(producerToken, { issuedMs: 0 }) },
      { producerToken, partition: 1 },
      { producerToken, records: [record('x'.repeat(2_000))] }
    ]) {
      const refusal = await client.refusal({ topic, records: [record('b')], ...request })
      expect(refusal)
        .to.match(/renew the token by sending it without records$/)
        .and.not.include('new token')
    }
  })

  it('renews a token that is many calls behind in one step, through any broker', async () => {
    const topic = await newTopic({ partitions: 3, replicationFactor: 1 })
    const stale = await through(1).token(topic)
    for (const broker of [1, 2, 3]) {
      const client = through(broker)
      let { producerToken } = await client.publish({ topic, producerToken: stale })
      expect(await client.refusal({ topic, producerToken, records: keyed(9) })).to.equal('OK')
      for (const epoch of [EPOCH_MAX, 100, 200]) {
        const request = { topic, producerToken: edited(producerToken, { epoch }), partition: 0, records: keyed(1) }
        producerToken = (await client.publish(request)).producerToken
      }
    }
  })

  it('says which records a reused token has stored', async () => {
    const topic = await newTopic({ partitions: 3 })
    const client = through(1)
    const producerToken = await client.token(topic)
    await client.publish({ topic, producerToken, partition: 0, records: [record('first')] })
    const { outcome, text } = await statusOf(client.publish({ topic, producerToken, records: keyed(8) }))
    const values = (await storedValues(topic)).filter((value) => value !== 'first')
    expect(values).to.have.length(5)
    expect(text).to.include('; of 8 records: 5 stored, 3 not stored unless by an earlier attempt;')
    expect(outcome).to.include({ storedCount: '5', possiblyStoredCount: '0', notStoredCount: '3' })
    expect(parseRanges(outcome['storedIndices']!).map(String)).to.have.members(values)
    expect([...parseRanges(outcome['notStoredIndices']!).map(String), ...values]).to.have.members(numbered(8))
  })

  it('keeps the outcome of a large call within 4 KiB of headers, whatever the topic name', async () => {
    const topic = await newTopic({ name: 'n'.repeat(249), partitions: 2 })
    const client = through(1)
    const producerToken = await client.token(topic)
    await client.publish({ topic, producerToken, partition: 0, records: [record('first')] })
    const records = keyed(5_000)
    const large = await statusOf(client.publish({ topic, producerToken, records }))
    const values = (await storedValues(topic)).filter((value) => value !== 'first')
    expect(large.outcome['storedCount']).to.equal(String(values.length))
    const listed = parseRanges(large.outcome['storedIndices']!).map(String)
    expect(listed).to.have.length.above(50).and.deep.equal(values.slice(0, listed.length))
    const invalid = await statusOf(client.publish({ topic: 'é'.repeat(249), producerToken, records }))
    expect(invalid.outcome).to.include({ notStoredCount: '5000', notStoredIndices: '0-4999', storedIndices: '' })
    for (const { headerBytes, text } of [large, invalid]) {
      expect(text).to.match(/; of 5000 records: .* without records$/)
      expect(headerBytes).to.be.below(3_700)
    }
  })

  it('rejects a used token with other records, and continues after a renewal', async () => {
    const topic = await newTopic()
    const client = through(1)
    const producerToken = await client.token(topic)
    await client.publish({ topic, producerToken, records: [record('a')] })
    for (const records of [[record('b')], [record('a'), record('b')], [{ ...record('a'), timestamp: 1 }]]) {
      expect(await client.refusal({ topic, producerToken, records })).to.match(STALE)
    }
    const renewed = await client.publish({ topic, producerToken })
    await client.publish({ topic, producerToken: renewed.producerToken, records: [record('b')] })
    expect(await client.refusal({ topic, producerToken, records: [record('a')] })).to.match(STALE)
    expect(await storedValues(topic)).to.deep.equal(['a', 'b'])
  })

  it('rejects a used token if the call differs only in other partitions', async () => {
    const topic = await newTopic({ partitions: 30 })
    const client = through(1)
    const producerToken = await client.token(topic)
    await client.publish({ topic, producerToken, records: keyed(1) })
    expect(await client.refusal({ topic, producerToken, records: keyed(2) })).to.match(STALE)
  })

  it('rejects other records even if their request has the same checksum', async () => {
    const topic = await newTopic({ configs: { 'compression.type': 'gzip' } })
    const [first, second] = collidingRequests(topic, await through(1).token(topic))
    await through(1).publish(first)
    expect(await through(2).refusal(second)).to.match(STALE)
    expect(await through(2).refusal(first)).to.equal('OK')
  })

  it('tells a retry from other records after compaction and trimming', async () => {
    const topic = await newTopic({ configs: { ...EAGER_COMPACTION, 'cleanup.policy': 'compact,delete' } })
    const client = through(1)
    const request = { topic, producerToken: await client.token(topic), records: [record('a', 'k'), record('b', 'k')] }
    const { positions } = await client.publish(request)
    for (const remove of [
      () => compact(fixture.cluster, fixture.weir, topic),
      () => fixture.weir.admin.trimPartition({ topic, partition: 0 }, 'end')
    ]) {
      await remove()
      expect(await storedValues(topic)).to.not.include('a')
      expect((await client.publish(request)).positions).to.deep.equal(positions)
      expect(await client.refusal({ ...request, records: [record('x', 'k'), record('b', 'k')] })).to.match(STALE)
    }
  })

  it('rejects damaged, foreign and expired tokens, and stores nothing', async () => {
    const topic = await newTopic()
    const client = through(1)
    const token = await client.token(topic)
    const refusal = (producerToken: Uint8Array) => client.refusal({ topic, producerToken, records: [record('a')] })
    for (const damaged of [token.subarray(1), ...[...token].map((byte, at) => token.with(at, byte ^ 1))]) {
      expect(await refusal(damaged)).to.match(/^INVALID_ARGUMENT: producer_token is damaged/)
    }
    expect(await refusal(await client.token(await newTopic()))).to.match(/^FAILED_PRECONDITION: .* another topic/)
    expect(await refusal(edited(token, { cluster: 1 }))).to.match(/^FAILED_PRECONDITION: .* another cluster/)
    const expired = edited(token, { issuedMs: Date.now() - 86_400_000 })
    expect(await refusal(expired)).to.match(/^FAILED_PRECONDITION: .* expired.* producer.id.expiration.ms=86400000/)
    expect(await stored(topic)).to.deep.equal([])
    expect(await refusal((await client.publish({ topic, producerToken: expired })).producerToken)).to.equal('OK')
  })

  it('rejects a repeat that a partition has forgotten because of too many other producers @slow', async () => {
    const topic = await newTopic()
    const client = through(1)
    const request = { topic, producerToken: await client.token(topic), records: [record('once')] }
    await client.publish(request)
    const leader = grpcNetwork().dial(await leaderAddress(fixture.weir, topic, 0))
    const empty = [{ key: null, value: null, headers: [], timestamp: Date.now() }]
    try {
      for (let first = 0; first < PRODUCERS_MAX; first += 500) {
        const partitions = numbered(500, 1_000_000 + first).map((id) => ({
          topic,
          partition: 0,
          batch: buildBatch(empty, { producerId: Number(id), producerEpoch: 0, baseSequence: 0 })
        }))
        await leader.call(methods.data.produce, { acks: -1, timeoutMs: 0, partitions }, 60_000)
      }
    } finally {
      leader.close()
    }
    expect(await client.refusal(request)).to.match(/^FAILED_PRECONDITION: .* too many other producers/)
    const { producerToken } = await client.publish({ ...request, records: [] })
    await client.publish({ topic, producerToken, records: [record('next')] })
    expect((await storedValues(topic)).filter((value) => value !== '')).to.deep.equal(['once', 'next'])
  }).timeout(180_000)

  it('repeats a call unchanged after partitions were added, and uses them from the next token on', async () => {
    const topic = await newTopic({ partitions: 2 })
    const client = through(3)
    const request = { topic, producerToken: await client.token(topic), records: keyed(40) }
    const { positions } = await client.publish(request)
    await fixture.weir.admin.addPartitions(topic, 5, { force: true })
    await client.publish({ topic, partition: 4 })
    const repeated = await client.publish(request)
    expect(repeated.positions).to.deep.equal(positions)
    const next = await client.publish({ ...request, producerToken: repeated.producerToken })
    expect(new Set(next.positions.map(({ partition }) => partition)).size).to.equal(5)
    expect(await stored(topic)).to.have.length(80)
  })

  it('rejects a retry after the topic was re-created', async () => {
    const topic = await newTopic()
    const client = through(1)
    const request = { topic, producerToken: await client.token(topic), records: keyed(1) }
    await client.publish(request)
    await fixture.weir.admin.deleteTopic(topic)
    await newTopic({ name: topic, partitions: 2 })
    await client.publish({ topic, partition: 1 })
    expect(await client.refusal(request)).to.match(/^FAILED_PRECONDITION: .* re-created/)
  })

  it('names an invalid record, and stores none of the call', async () => {
    const topic = await newTopic({
      partitions: 3,
      configs: { 'cleanup.policy': 'compact', 'max.message.bytes': '2000' }
    })
    const client = through(1)
    const large = record('x'.repeat(1_500), 'k')
    for (const [records, expected] of [
      [[...keyed(9), record('no key')], /^INVALID_ARGUMENT: records\[9\] is invalid: .* no key/],
      [[...keyed(9), record('x'.repeat(2_000), 'k')], /^INVALID_ARGUMENT: records\[9\] .* max.message.bytes=2000/],
      [[...keyed(9), { ...large, timestamp: -5 }], /^INVALID_ARGUMENT: invalid timestamp -5/],
      [numbered(41).map(() => large), /^INVALID_ARGUMENT: .* more than 40 batches/],
      [keyed(100_001), /^INVALID_ARGUMENT: the call has 100001 records/]
    ] as const) {
      expect(await client.refusal({ topic, records })).to.match(expected)
    }
    expect(await client.refusal({ topic, partition: 3 })).to.match(/^NOT_FOUND: .* partitions 0 to 2, not 3/)
    expect(await client.refusal({})).to.match(/^INVALID_ARGUMENT: invalid topic name/)
    expect(await client.refusal({ topic: '__consumer_offsets' })).to.match(/^INVALID_ARGUMENT: .* internal/)
    expect(await stored(topic)).to.deep.equal([])
  })

  it('fails with standard status details', async () => {
    const { status, text } = await statusOf(through(1).publish({ topic: 'missing' }))
    const value = { reason: 'UNKNOWN_TOPIC_OR_PARTITION', domain: 'weir' }
    expect(status).to.deep.equal({
      code: 5,
      message: text,
      details: [{ type: 'type.googleapis.com/google.rpc.ErrorInfo', value }]
    })
  })

  for (const failure of ['kill', 'isolate'] as const) {
    it(`completes a call across a leader change after ${failure}`, async () => {
      const topic = await newTopic()
      const leader = await fixture.cluster.leaderOf(topic, 0)
      const client = through(othersOf(leader)[0]!)
      const first = { topic, producerToken: await client.token(topic), records: [record('a')] }
      const { producerToken } = await client.publish(first)
      await Promise.resolve(fixture.cluster.broker(leader)[failure]())
      await client.publish(first)
      await client.publish({ topic, producerToken, records: [record('b')] })
      expect(await storedValues(topic)).to.deep.equal(['a', 'b'])
    })
  }

  it('fails with UNAVAILABLE while a partition is offline, and a repeat completes the call', async () => {
    const topic = await newTopic({ partitions: 3, replicationFactor: 1 })
    const down = fixture.cluster.broker(await fixture.cluster.leaderOf(topic, 0))
    const client = through(othersOf(down.id)[0]!)
    const request = { topic, producerToken: await client.token(topic), records: keyed(30) }
    await down.kill()
    await until(async () => {
      const refusal = await client.refusal(request, 1_500)
      return /^UNAVAILABLE: .* has no leader; .* repeat the same request/.test(refusal) ? undefined : refusal
    })
    await down.start()
    await client.publish(request)
    expect(await storedValues(topic)).to.have.members(numbered(30))
  })
})
