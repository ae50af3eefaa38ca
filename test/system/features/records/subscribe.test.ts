// Tests `Records.Subscribe` on three brokers: positions, acks, rebalances, deleted records and stalled clients.

import { expect } from 'chai'
import { Kafka, logLevel } from 'kafkajs'
import { describe, it } from 'mocha'

import { methods } from '../../../../src/lib/rpc/protos.ts'
import { othersOf } from '../../../support/cluster-fixture.ts'
import { failureOf } from '../../../support/failures.ts'
import { until } from '../../../support/ledger.ts'
import { useRecordsCluster } from './records-fixture.ts'
import { numbered, record } from './thin-client.ts'

const OK = 'OK: OK'

describe('Records.Subscribe', () => {
  const { fixture, newTopic, through } = useRecordsCluster()
  const write = (topic: string, values: readonly string[], broker = 1) =>
    through(broker).publish({ topic, records: values.map((value) => record(value, value.trim())) })
  const filledTopic = async (count: number, partitions = 1, valueBytes = 0) => {
    const topic = await newTopic({ partitions })
    await write(
      topic,
      numbered(count).map((value) => value.padEnd(valueBytes))
    )
    return topic
  }
  const committed = async (group: string) => (await fixture.weir.admin.describeGroup(group)).partitions[0]?.offset
  const untilAssigned = (group: string, counts: string) =>
    until(async () => {
      const { members } = await fixture.weir.admin.describeGroup(group).catch(() => ({ members: [] }))
      const found = members
        .map(({ partitions }) => partitions.length)
        .sort((a, b) => a - b)
        .join()
      return found === counts ? undefined : `the members have ${found} partitions`
    })

  it('reads a backlog of 6 MB in responses of at most 1 MiB, without acks or an open request stream', async () => {
    const stream = through(2).subscribe({ topics: [await filledTopic(600, 3, 10_000)], untilEnd: true })
    stream.call.end()
    expect(await stream.ended).to.equal(OK)
    expect(stream.values.map((value) => value.trim())).to.have.members(numbered(600))
    for (const one of stream.responses)
      expect(methods.records.subscribe.encodeResponse(one).length).to.be.at.most(2 ** 20)
  })

  it('keeps the responses intact that wait for a slow reader while later ones are prepared', async () => {
    const topic = await filledTopic(600, 3, 10_000)
    const stream = through(2).subscribe({ topics: [topic], maxRecords: 7, untilEnd: true })
    stream.call.on('data', () => {
      stream.call.pause()
      setTimeout(() => stream.call.resume(), 5)
    })
    expect(await stream.received(600)).to.have.members(numbered(600).map((value) => value.padEnd(10_000)))
    expect(await stream.ended).to.equal(OK)
  })

  it('starts at an offset or a time, and ends at a time', async () => {
    const topic = await newTopic({ partitions: 2, configs: { 'compression.type': 'lz4', 'retention.ms': '-1' } })
    const client = through(1)
    const records = numbered(10).map((value) => ({ ...record(value), timestamp: 1_000 + Number(value) }))
    await client.publish({ topic, records, partition: 0 })
    await client.publish({ topic, records: [record('other')], partition: 1 })
    const offsets = [{ topic, partition: 0, offset: 7, topicId: '' }]
    for (const [open, expected] of [
      [{ offsets, untilEnd: true }, ['7', '8', '9']],
      [{ offsets, topics: [topic], untilEnd: true }, ['7', '8', '9', 'other']],
      [{ topics: [topic], fromTimeMs: 1_002, untilTimeMs: 1_005, maxRecords: 2 }, ['2', '3', '4']]
    ] as const) {
      const stream = client.subscribe(open)
      expect(await stream.ended).to.equal(OK)
      expect(stream.values).to.have.members([...expected])
    }
  })

  it('reports where from_end starts, and follows added partitions', async () => {
    const topic = await filledTopic(5)
    const stream = through(1).subscribe({ topics: [topic], fromEnd: true })
    await until(() => (stream.responses.length > 0 ? undefined : 'no start offset'))
    expect(stream.responses[0]).to.deep.include({ nextOffset: 5, records: [], notice: null })
    await fixture.weir.admin.addPartitions(topic, 2, { force: true })
    await through(2).publish({ topic, partition: 1, records: [record('new')] })
    expect(await stream.received(1)).to.deep.equal(['new'])
  })

  it('tells a group what from_end skips, and skips nothing in added partitions', async () => {
    const topic = await filledTopic(5)
    const open = { topics: [topic], group: topic, fromEnd: true }
    const stream = through(1).subscribe(open).ackAll()
    await until(() => (stream.responses.length > 0 ? undefined : 'no notice'))
    expect(stream.responses[0]!.notice).to.include({ reason: 'STARTED_AT_END' })
    await fixture.weir.admin.addPartitions(topic, 2, { force: true })
    await through(2).publish({ topic, partition: 1, records: [record('new')] })
    expect(await stream.received(1)).to.deep.equal(['new'])
  })

  it('accepts a start offset after the start of an open transaction', async () => {
    const topic = await filledTopic(1)
    await fixture.weir.producer({ transactionalId: topic }).transaction(async (transaction) => {
      await transaction.send({ topic, value: 'open' })
      const offsets = [{ topic, partition: 0, offset: 2, topicId: '' }]
      expect(await through(1).subscribe({ offsets, untilEnd: true }).ended).to.equal(OK)
    })
  })

  it('rejects a stream without sending headers, so that a retry policy applies', async () => {
    const stream = through(1).subscribe({ topics: ['missing'] })
    let hasHeaders = false
    stream.call.on('metadata', () => {
      hasHeaders = true
    })
    await stream.ended
    expect(hasHeaders).to.equal(false)
  })

  it('omits aborted records by default, and commits past their markers', async () => {
    const topic = await filledTopic(1)
    const producer = fixture.weir.producer({ transactionalId: topic })
    await failureOf(
      producer.transaction(async (transaction) => {
        await transaction.send({ topic, value: 'aborted' })
        throw new Error('abort')
      })
    )
    const stream = through(1)
      .subscribe({ topics: [topic], group: topic })
      .ackAll()
    await stream.received(1)
    await until(async () => ((await committed(topic)) === 3 ? undefined : 'the marker is not committed'))
    expect(stream.values).to.deep.equal(['0'])
    expect(
      await through(1)
        .subscribe({ topics: [topic], readUncommitted: true })
        .received(2)
    ).to.include('aborted')
  })

  it('commits only acknowledged responses, and redelivers the others', async () => {
    const topic = await filledTopic(10)
    const open = { topics: [topic], group: topic, maxRecords: 2 }
    const first = through(1).subscribe(open)
    await first.received(10)
    first.call.end({ ack: 2 })
    expect(await first.ended).to.equal(OK)
    expect(await committed(topic)).to.equal(4)
    const second = through(2)
      .subscribe({ ...open, untilEnd: true })
      .ackAll()
    expect(await second.ended).to.equal(OK)
    expect(second.values).to.deep.equal(numbered(6, 4))
    expect(await committed(topic)).to.equal(10)
  })

  it('commits a part of a response, and rejects a position or a discard that contradicts the responses', async () => {
    const topic = await filledTopic(10)
    const open = { topics: [topic], group: topic, maxRecords: 4 }
    for (const [request, status, offset] of [
      [{ ack: 1, ackOffset: 6 }, /^OK/, 6],
      [{ ackOffset: 11 }, /^INVALID_ARGUMENT: invalid ack_offset 11: response 1 has next_offset 10/, 6],
      [{ discard: 1 }, /^INVALID_ARGUMENT: invalid discard 1/, 6],
      [{ ackOffset: 2 }, /^OK/, 6]
    ] as const) {
      const stream = through(1).subscribe(open)
      await until(() => (stream.values.includes('9') ? undefined : 'records are missing'))
      stream.call.end(request)
      expect(await stream.ended).to.match(status)
      expect(await committed(topic)).to.equal(offset)
    }
  })

  it('names a member by its client id, and ignores a previous member that no longer exists', async () => {
    const topic = await filledTopic(1)
    const open = { topics: [topic], group: topic, clientId: 'billing-7', previousMemberId: 'gone' }
    await through(1).subscribe(open).ackAll().received(1)
    const { members } = await fixture.weir.admin.describeGroup(topic)
    expect(members.map(({ clientId }) => clientId)).to.deep.equal(['weir~subscribe-billing-7'])
  })

  it('hands a partition over only after its acks, without redelivery', async () => {
    const topic = await filledTopic(200, 2)
    const open = { topics: [topic], group: topic, maxRecords: 1 }
    const first = through(1).subscribe(open)
    await first.received(8)
    const second = through(2).subscribe(open).ackAll()
    await until(async () =>
      (await fixture.weir.admin.describeGroup(topic)).members.length === 2 ? undefined : 'not joined'
    )
    expect([first.values.length, second.values.length]).to.deep.equal([8, 0])
    first.ackAll()
    await untilAssigned(topic, '1,1')
    await write(topic, numbered(20, 200))
    await until(() => (new Set([...first.values, ...second.values]).size === 220 ? undefined : 'records are missing'))
    expect([...first.values, ...second.values]).to.have.members(numbered(220))
    expect(second.values).to.not.have.length(0)
  })

  it('shares a group with an SDK member and a Kafka member', async () => {
    const topic = await newTopic({ partitions: 3 })
    const stream = through(1)
      .subscribe({ topics: [topic], group: topic })
      .ackAll()
    const sdk = fixture.weir.consumer({ topics: [topic], group: topic })
    await untilAssigned(topic, '1,2')
    const brokers = [...fixture.cluster.kafkaBootstrap]
    const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING }).consumer({
      groupId: topic,
      heartbeatInterval: 100,
      maxWaitTimeInMs: 100
    })
    const others: string[] = []
    try {
      await kafka.subscribe({ topic, fromBeginning: true })
      await kafka.run({ eachMessage: ({ message }) => Promise.resolve(void others.push(String(message.value))) })
      await untilAssigned(topic, '1,1,1')
      await write(topic, numbered(30))
      await until(async () => {
        for (const { value } of await sdk.poll(20)) others.push(Buffer.from(value!).toString())
        return others.length + stream.values.length >= 30 ? undefined : 'records are missing'
      })
      expect([...others, ...stream.values]).to.have.members(numbered(30))
    } finally {
      await Promise.all([kafka.disconnect(), sdk.close()])
    }
  })

  it('sends a notice if records after the committed offset were deleted', async () => {
    const topic = await filledTopic(10)
    const open = { topics: [topic], group: topic, maxRecords: 2, untilEnd: true }
    const first = through(1).subscribe(open)
    await first.received(2)
    first.call.end({ ack: 1 })
    await first.ended
    for (const start of [7, 10]) {
      await fixture.weir.admin.trimPartition({ topic, partition: 0 }, start)
      const stream = through(2).subscribe(open)
      await until(() => (stream.responses.length > 0 ? undefined : 'no notice'))
      expect(stream.responses[0]!.nextOffset).to.equal(start)
      expect(stream.responses[0]!.notice).to.include({ reason: 'RECORDS_DELETED', previousOffset: 2 })
      expect(await stream.received(10 - start)).to.deep.equal(numbered(10 - start, start))
      stream.call.end()
      expect(await stream.ended).to.equal(OK)
    }
  })

  it('fails for an offset that the partition does not have, and for a deleted topic', async () => {
    const topic = await filledTopic(10)
    await fixture.weir.admin.trimPartition({ topic, partition: 0 }, 5)
    const from = (offset: number, untilEnd = false, topicId = '') =>
      through(1).subscribe({ offsets: [{ topic, partition: 0, offset, topicId }], untilEnd })
    for (const { ended } of [from(4), from(11), from(11, true)]) expect(await ended).to.match(/^OUT_OF_RANGE: offset/)
    const stream = from(5)
    await stream.received(5)
    await fixture.weir.admin.deleteTopic(topic)
    expect(await stream.ended).to.match(/^NOT_FOUND/)
    await newTopic({ name: topic })
    expect(await from(0, false, stream.responses[0]!.topicId).ended).to.match(/^NOT_FOUND: .* re-created/)
  })

  it('limits and then ends a subscriber that never acknowledges', async () => {
    const topic = await filledTopic(1_000)
    const stream = through(1).subscribe({ topics: [topic], group: topic, maxRecords: 10, ackTimeoutMs: 1_000 })
    expect(await stream.ended).to.match(/^FAILED_PRECONDITION: .* acknowledge response 1 within ack_timeout_ms=1000/)
    expect(stream.values).to.deep.equal(numbered(80))
    expect(
      await through(2)
        .subscribe({ topics: [topic], group: topic })
        .received(1_000)
    ).to.deep.equal(numbered(1_000))
  })

  it('ends a subscriber that never reads', async () => {
    const topic = await filledTopic(1_500, 1, 10_000)
    // The broker's timeout is not visible to a client that does not read, so try again if it had not expired yet.
    await until(async () => {
      const stream = through(1).subscribe({ topics: [topic], maxRecords: 10, ackTimeoutMs: 1_000, untilEnd: true })
      stream.call.pause()
      setTimeout(() => stream.call.resume(), 2_500)
      const status = await stream.ended
      return /^FAILED_PRECONDITION: .* read its responses/.test(status) && stream.values.length < 500
        ? undefined
        : status
    })
  })

  it('rejects malformed streams', async () => {
    const topic = await newTopic()
    const topics = [topic]
    const start = { topic, partition: 0, offset: 0, topicId: '' }
    for (const open of [
      undefined,
      {},
      { topics: ['a b'] },
      { topics, maxRecords: 10_001 },
      { topics, ackTimeoutMs: 1 },
      { topics, fromTimeMs: -1 },
      { topics, clientId: 'x'.repeat(256) },
      { topics, previousMemberId: 'x'.repeat(256) },
      { topics, fromTimeMs: Date.now() * 1_000 },
      { topics, group: 'g', offsets: [start] },
      { offsets: [start, start] },
      { offsets: [{ ...start, offset: -1 }] }
    ]) {
      expect(await through(1).subscribe(open).ended, JSON.stringify(open)).to.match(/^INVALID_ARGUMENT/)
    }
    for (const second of [{ ack: 1 }, { ack: -1 }, { discard: 1 }, { open: { topics } }]) {
      const stream = through(1).subscribe({ topics, group: topic })
      stream.call.write(second)
      expect(await stream.ended).to.match(/^INVALID_ARGUMENT/)
    }
    expect(await through(1).subscribe({ topics: ['missing'] }).ended).to.match(/^NOT_FOUND: topic missing/)
  })

  it('survives the loss of the other brokers in turn, and ends with UNAVAILABLE when its own stops', async () => {
    const topic = await filledTopic(10, 3)
    const stream = through(1)
      .subscribe({ topics: [topic], group: topic })
      .ackAll()
    await stream.received(10)
    for (const id of othersOf(1)) {
      await fixture.cluster.broker(id).kill()
      await write(topic, numbered(10, (id - 1) * 10))
      await until(() => (new Set(stream.values).size === id * 10 ? undefined : 'records are missing'))
      await fixture.cluster.broker(id).start()
      await fixture.cluster.ready()
    }
    await fixture.cluster.broker(1).stop()
    expect(await stream.ended).to.match(/^UNAVAILABLE: broker 1 is shutting down/)
  })
})
